// @ts-check
// One API: its state and figures, and tabs for its rules, routes, denials and tests.
import { refresh, to } from '../address.js';
import { ask, noneIf, path } from '../api.js';
import { historyLink } from '../audit/history.js';
import { endpoints } from '../clients/snippets.js';
import { deleting } from '../delete.js';
import { attempt, button, facts, h, link, message, span } from '../dom.js';
import { clientLink, joined } from '../links.js';
import { notice } from '../notice.js';
import { checkFigures, checksCard, readChecks } from '../overview/checks.js';
import { card, counted, figures } from '../page.js';
import { restrictButton } from '../restrictions/form.js';
import { isStopped } from '../restrictions/marks.js';
import { administers, mayChange } from '../rights.js';
import { pageTabs, sampleTabs } from '../tabs.js';
import { forbidsReportMode, holdsOf } from '../teams/holds.js';
import { ownerLinks } from '../teams/owners.js';
import { accessTab } from './access.js';
import { mode } from './apis.js';
import { calls, deniedCallers, deniedChecks, foreignCalls } from './checks.js';
import { denials } from './denials.js';
import { isUnchecked, readUsage, usageWarning } from './grants.js';
import { addresses } from './hosts.js';
import { routeList } from './routes.js';
import { changeApi, expiresSoon, hasExpired, SOON_DAYS } from './rules.js';
import { snippets } from './snippets.js';
import { testList } from './tests.js';
import { why } from './why.js';

/** @typedef {import('./rules.js').Api} Api */

/** @param {Api} api @param {boolean} mayReport whether the user may switch to report mode */
function settings(api, mayReport) {
  const { name, resources, tokenFormat, tokenLifetime, introspectors, implementedBy } = api;
  const said = h('div');

  const report = attempt(said, async () => {
    const effects = ['Gateways then let every request pass, also one without a token, and only record what they would deny.'];
    await changeApi(name, () => ({ enforcement: 'report' }), { title: `Stop enforcing ${name}?`, effects, action: 'Switch to report mode' });
    notice(`${name} is in report mode.`);
    refresh();
  });

  return card('Settings', facts([
    ['Owners', ownerLinks(api.owners)],
    ['Resources', resources.map((uri) => h('div.id', uri))],
    ['Served at', addresses(api).join(', ') || api.basePath],
    ['Bound tokens', api.senderConstraint],
    ['CORS preflights', api.allowPreflight && 'Pass without a token'],
    ['Encoded slashes', api.allowEncodedSlashes && 'A segment may contain %2F'],
    ['Encoded delimiters', api.allowEncodedDelimiters && '%23 and %3F are ordinary characters'],
    ['Strict paths', api.strictPaths && 'A path with ; or repeated encoding is denied'],
    ['Server', api.server],
    ['Without a quorum', api.maxStaleSeconds && `Tokens pass for ${span(api.maxStaleSeconds)}, even if they were revoked meanwhile`],
    ['Tokens', `${tokenFormat === 'jwt' ? 'JWT' : 'Opaque'}, valid for ${span(tokenLifetime)}`],
    ['Implemented by', implementedBy?.length === 0 ? 'No client' : joined(implementedBy?.map((id) => clientLink(id)) ?? [])],
    ['Introspectors', joined(introspectors.map((id) => clientLink(id)))],
    ['Approvals', api.requireSecondPerson && 'Need a second person'],
  ]), said, h('div', mayReport && button('Switch to report mode', report)));
}

/** @param {Api} api */
const scopeList = ({ scopes }) => card('Scopes', h('ul.items',
  Object.entries(scopes).map(([scope, text]) => h('li', h('span.tag', scope), h('span.hint', text || 'No description')))));

/** @param {Api} api @param {any} usage @param {import('../teams/holds.js').Held} held */
function denialsTab(api, usage, held) {
  if (usage.error) return [];

  const explanation = why(api);
  explanation.element.hidden = true;
  const showWhy = (/** @type {Parameters<typeof explanation.show>[0]} */ denial) => {
    explanation.element.hidden = false;
    explanation.show(denial);
  };

  return [
    Boolean(api.enforcement ?? usage.deniedCallers ?? usage.dropped?.deniedCallers) && deniedCallers(usage),
    (usage.deniedChecks?.length > 0 || usage.dropped?.deniedChecks) && deniedChecks(usage, showWhy),
    denials(api, usage, showWhy, held),
    explanation.element,
  ];
}

/** @param {Api} api */
async function snippetTabs(api) {
  const discovery = await ask(`${endpoints()}/.well-known/openid-configuration`).catch(noneIf(404));
  if (discovery) return sampleTabs('Snippets', await snippets(api, discovery.data));

  const provider = administers() && link('Set it up', to(['settings', 'realm-config', 'services', 'oauth-oidc']));
  return message('warn', 'This realm has no OAuth 2.0 provider, so it issues no tokens. ', provider);
}

/** @param {Api} api @param {number} callers that were denied */
const reportBanner = ({ name }, callers) => h('div.message.warn.banner', { role: 'status' },
  h('div',
    h('b', `Report mode: denials of ${counted(callers, 'caller')} are recorded.`),
    h('p', 'Gateways let denied requests pass, except those that may belong to another API that is enforced.')),
  link(mayChange('apis', name) ? 'Review and enforce' : 'Review', to(['apis', name, 'enforce']), 'button'));

/** @param {Api} api */
const uncheckedBanner = ({ name }) => h('div.message.note.banner', { role: 'status' },
  h('div',
    h('b', 'No gateway has checked a request for this API yet.'),
    h('p', 'Its routes apply only where a gateway or an SDK asks Quorate. Without one, the service must validate tokens itself.')),
  link('Connect a gateway', to(['apis', name], { tab: 'snippets' }), 'button'));

/** @param {string} id @returns {Promise<import('../main.js').Screen>} */
export async function apiPage(id) {
  /** @type {Api} */
  const api = (await ask(path('apis', id))).data;
  const { name, access, routes, tests = [] } = api;

  const [usage, checks, holds] = await Promise.all([readUsage(`${path('apis', name)}/usage`), readChecks('day'), holdsOf('apis', name, api)]);
  const callers = usage.deniedCallers?.length ?? 0;
  const clients = new Set(access.filter((rule) => !hasExpired(rule) && !isStopped(name, rule.client)).flatMap(({ client }) => client ?? []));
  const mayEdit = mayChange('apis', name);
  const around = h('div');

  const overview = () => [
    checksCard([name]),
    h('div.cards.filled', settings(api, mayEdit && !api.enforcement && !forbidsReportMode(holds.binding)), scopeList(api), holds.element),
    usage.calls?.length > 0 && calls(usage.calls),
    usage.foreignCalls && foreignCalls(usage.foreignCalls),
  ];
  const tabs = pageTabs([
    { id: 'overview', title: 'Overview', content: overview },
    { id: 'access', title: 'Access rules', count: access.length, content: () => accessTab(api, usage) },
    { id: 'routes', title: 'Routes', count: routes.length, content: () => routeList(api) },
    { id: 'denials', title: 'Denials', count: callers + (usage.denials?.length ?? 0), content: () => denialsTab(api, usage, holds.binding) },
    { id: 'tests', title: 'Tests', count: tests.length, content: () => testList(api) },
    { id: 'why', title: 'Why?', content: () => why(api).element },
    { id: 'snippets', title: 'Integration', content: async () => card('Call it, and protect it', await snippetTabs(api)) },
  ]);

  return {
    title: name,
    isName: true,
    icon: 'api',
    above: link('APIs', to(['apis'])),
    hint: api.description,
    badges: [mode(api, usage)],
    actions: [
      link('Service map', to(['service-map'], { service: name }), 'button'),
      historyLink('apis', name),
      mayEdit && link('Edit', to(['apis', name, 'edit']), 'button'),
      restrictButton('Restrict', { api: name }),
      mayEdit && !holds.binds && button('Delete', () => deleting('apis', name, api, { above: to(['apis']), around }), { class: 'danger' }),
    ],
    content: [
      around,
      holds.banner,
      isUnchecked(usage, name) && uncheckedBanner(api),
      api.enforcement && reportBanner(api, callers),
      usageWarning(usage),
      figures([
        ...checkFigures(checks, [name]),
        { label: 'Clients with access', value: clients.size, hint: counted(access.length, 'rule') },
        { label: 'Rules that expire soon', value: access.filter(expiresSoon).length, hint: `Within ${SOON_DAYS} days`, tone: 'warn' },
      ]),
      tabs.element,
    ],
  };
}
