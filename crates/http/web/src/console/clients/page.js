// @ts-check
// One client: its state and figures, and tabs for its access, denials and credentials.
import { to } from '../address.js';
import { ask, noneIf, path } from '../api.js';
import { usageWarning } from '../apis/grants.js';
import { historyLink } from '../audit/history.js';
import { deleting } from '../delete.js';
import { attempt, button, facts, fill, h, link, span, tags } from '../dom.js';
import { badge, card, figures } from '../page.js';
import { restrictButton } from '../restrictions/form.js';
import { mayChange, mayList } from '../rights.js';
import { shownOnce } from '../secret.js';
import { pageTabs } from '../tabs.js';
import { holdsOf } from '../teams/holds.js';
import { ownerLinks } from '../teams/owners.js';
import { accessFigures, callableApis, rulesOf } from './access.js';
import { commands } from './commands.js';
import { connection } from './connection.js';
import { credentialList } from './credentials.js';
import { denialList, denialsOf } from './denials.js';
import { secretRotation } from './rotation.js';
import { CLIENTS, grantNames, state, summary, typeName } from './settings.js';
import { tokens } from './tokens.js';
import { workloadBindings } from './workloads.js';

/** How a client proves who it is. @type {Record<string, string>} */
const PROOFS = {
  client_secret_basic: 'Secret in the header',
  client_secret_post: 'Secret in the body',
  private_key_jwt: 'A signed assertion',
  none: 'None: it is public',
};

/** @param {import('./settings.js').Client} client @param {import('../teams/owners.js').Owner[]} [owners] */
function settings(client, owners) {
  const consent = client.isConsentImplied ? 'Nobody is asked, if the realm lets clients skip it' : 'Users are asked';

  return card('Settings', facts([
    ['Type', typeName(client)],
    ['Owners', ownerLinks(owners)],
    ['Used for', grantNames(client)],
    ['Authentication', PROOFS[client.isPublic ? 'none' : client.method] ?? client.method],
    ['Scopes', client.scopes.length > 0 && tags(client.scopes, 20)],
    ['Redirect URIs', client.redirects.map((uri) => h('div.id', uri))],
    ['Redirect URI prefixes', client.prefixes.length > 0 && client.prefixes.map((prefix) => h('div.id', prefix))],
    ['Browser origins', client.origins.map((origin) => h('div.id', origin))],
    ['Token lifetime', client.lifetime > 0 ? span(client.lifetime) : 'Default of the realm'],
    ['Consent', client.grants.includes('authorization_code') && consent],
  ]));
}

/** @param {string} id @returns {Promise<import('./access.js').ClientAccess | undefined>} */
const readAccess = async (id) => (mayList('apis') ? (await ask(path('client-access', id)).catch(noneIf(403)))?.data : undefined);

/** @param {string} id @returns {Promise<import('../main.js').Screen>} */
export async function clientPage(id) {
  const { data } = await ask(path(CLIENTS, id));
  const [access, holds] = await Promise.all([readAccess(id), holdsOf(CLIENTS, id, data)]);
  const client = summary(data);
  const mayEdit = mayChange('clients', id);

  const said = h('div.stack');
  const example = h('div', commands(client));
  const held = h('div', tokens(id));
  const credentials = h('div', credentialList(client));
  const rotation = secretRotation(id, () => fill(credentials, credentialList(client)));

  const renew = attempt(said, async () => {
    const secret = await rotation.rotate();
    fill(held, tokens(id));
    fill(said, shownOnce(`The secret of ${id}`, secret));
    fill(example, commands(client, secret));
  });
  const remove = () => deleting(CLIENTS, id, data, { above: to(['clients']), hasSecret: !client.isPublic, around: said });

  const overview = () => h('div.two',
    h('div.stack', card('Connection', connection(client)), held),
    h('div.stack', settings(client, data.owners), credentials, holds.element));
  const tabs = pageTabs([
    { id: 'overview', title: 'Overview', content: overview },
    access !== undefined && { id: 'access', title: 'Access', count: rulesOf(access).length, content: () => callableApis(access) },
    access !== undefined && { id: 'denials', title: 'Denials', count: denialsOf(access).length, content: () => denialList(access) },
    { id: 'workloads', title: 'Workloads', content: () => workloadBindings(id, data.workloads) },
    { id: 'token', title: 'Get a token', content: () => card('Get a token', example) },
  ]);

  return {
    title: id,
    isName: true,
    icon: 'client',
    above: link('Clients', to(['clients'])),
    hint: client.name,
    badges: [state(client), client.isPublic && badge('off', 'Public')],
    actions: [
      mayEdit && !client.isPublic && button('New secret', renew),
      historyLink(CLIENTS, id),
      link(mayEdit ? 'Edit' : 'All settings', to(['edit', ...CLIENTS.split('/'), id]), 'button'),
      restrictButton('Restrict', { client: id }),
      mayEdit && !holds.binds && button('Delete', remove, { class: 'danger' }),
    ],
    content: [said, holds.banner, rotation.element, access && usageWarning(access), access && figures(accessFigures(access)), tabs.element],
  };
}
