// @ts-check
// The form that declares an API, or changes its settings and scopes. Its page changes rules, routes and tests.
import { to } from '../address.js';
import { ask, path } from '../api.js';
import { CLIENTS } from '../clients/settings.js';
import { field, h, link, select, tick } from '../dom.js';
import { editor } from '../editor.js';
import { idInput, optionalList, pairs, part, picker, rows, seconds, text } from '../fields.js';
import { readDefaults } from '../files.js';
import { may } from '../rights.js';
import { ownerRows } from '../teams/owners.js';
import { optional, routeRow, ruleRow, scopeChoices } from './fields.js';
import { hostText, parseHost } from './hosts.js';

/** @typedef {import('./rules.js').Api} Api */
/** @typedef {import('../fields.js').Part} Part */

/** @param {string} label @param {boolean} [checked] */
function flag(label, checked) {
  const box = h('input', { type: 'checkbox', checked });
  return part(tick(label, box), () => box.checked || undefined);
}

/** Moves parts of a form into a section that opens on request. @param {Part[]} parts */
function fold(parts) {
  const content = h('div.stack');

  parts[0]?.element.before(h('details.more', h('summary', 'More settings'), content));
  content.append(...parts.map(({ element }) => element));
}

/** @param {Api | null} api `null` for a new one @param {Partial<Api>} start the values that the fields start with */
function form(api, start) {
  const scopes = pairs({ title: 'Scopes', noun: 'Scope', valueLabel: 'Text on the consent page',
    hint: 'What callers can be allowed to do, such as read and write.' }, start.scopes ?? { '': '' });
  const scopeChoice = scopeChoices(scopes.element);
  const resources = h('textarea.id', { value: start.resources?.join('\n') ?? '', spellcheck: 'false' });
  const lifetime = h('input.number', { inputmode: 'numeric', value: start.tokenLifetime ?? 300 });
  const format = select(start.tokenFormat ?? 'jwt', [['jwt', 'JWT (RFC 9068)'], ['opaque', 'Opaque']]);
  const [hosts, basePath] = [idInput(start.hosts?.map(hostText).join(', ')), idInput(start.basePath, { placeholder: '/v1' })];
  const owners = ownerRows({ title: 'Owners', noun: 'Owner', hint: 'Who manages this API, besides administrators.' },
    start.owners ?? [], may('apis', 'modify') ? undefined : ['team']);

  const usual = {
    description: text('Description', h('textarea', { rows: 1, value: start.description ?? '' })),
    scopes,
    ...!api && {
      access: rows({ title: 'Access rules', noun: 'Rule', hint: 'Which clients get which scopes, and for whom.' },
        [], () => ruleRow(scopeChoice)),
      routes: rows({ title: 'Routes', noun: 'Route', isOrdered: true,
        hint: 'For gateways. The first match decides. {name} matches one segment, {+name} several, and a * at the end '
          + 'the rest of the path. Without routes, any token for this API passes.' },
      [], () => routeRow(scopeChoice)),
    },
    hosts: part(field('Hosts', hosts, 'Optional. With the base path, they let one gateway serve many APIs. Such as '
      + 'stock.example.com, *.tenants.example.com, or api.example.com/stock for a host with its own base path.'),
    () => hosts.value.match(/[^\s,]+/g)?.map(parseHost) ?? []),
    basePath: part(field('Base path', basePath), () => basePath.value.trim() || undefined),
    enforcement: optional('Denied requests',
      select(start.enforcement ?? '', [['', 'Are rejected'], ['report', 'Pass, and are only reported']])),
    // A new API without owners belongs to the team of its author.
    owners: part(owners.element, (at, places) => {
      const listed = owners.read(at, places);
      return api || listed.length ? listed : undefined;
    }),
  };

  const rare = {
    senderConstraint: optional('Tokens must be bound to', select(start.senderConstraint ?? '',
      [['', 'Nothing'], ['dpop', 'A DPoP key'], ['mtls', 'A client certificate'], ['any', 'Either']])),
    allowPreflight: flag('CORS preflights pass without a token', start.allowPreflight),
    allowEncodedSlashes: flag('A segment of a path may contain %2F', start.allowEncodedSlashes),
    allowEncodedDelimiters: flag('%23 and %3F are ordinary characters of a path', start.allowEncodedDelimiters),
    strictPaths: flag('Deny paths with ; or repeated encoding', start.strictPaths),
    server: optional('Server that routes its requests', select(start.server ?? '', [['', 'Any'], ['chi', 'chi'], ['express', 'Express'],
      ['fastapi', 'FastAPI'], ['fastify', 'Fastify'], ['other', 'Another one, not based on chi or Fastify']])),
    implementedBy: optionalList('Implemented by', ['The client with the name of the API', 'Only these clients'], start.implementedBy,
      rows({ title: 'Services', noun: 'Service', hint: 'The clients that serve this API. They may introspect and exchange its tokens.' },
        start.implementedBy ?? [], (id) => text('Client', picker(CLIENTS, id)))),
    introspectors: rows({ title: 'Introspectors', noun: 'Introspector',
      hint: 'Clients that may introspect its tokens, besides those that implement it.' },
    start.introspectors ?? [], (id) => text('Client', picker(CLIENTS, id))),
    requireSecondPerson: flag('Approvals need a second person', start.requireSecondPerson),
    resources: part(field('Resources', resources, 'Optional. URLs that identify the API (RFC 8707), one per line.'),
      () => resources.value.match(/\S+/g) ?? []),
    tokenFormat: text('Token format', format, 'An API can validate a JWT offline. It must introspect an opaque token.'),
    tokenLifetime: part(field('Token lifetime', lifetime, 'In seconds'), () => seconds(lifetime.value.trim())),
  };

  const place = editor('apis', api, 'The audience of its tokens, such as stock. It cannot be changed later.', { ...usual, ...rare });
  if (!api) fold(Object.values(rare));
  return place;
}

/** @returns {Promise<import('../main.js').Screen>} */
export async function newApi() {
  const { apiDefaults } = await readDefaults();

  return { title: 'Declare an API', above: link('APIs', to(['apis'])), content: [form(null, apiDefaults)] };
}

/** @param {string} name @returns {Promise<import('../main.js').Screen>} */
export async function editApi(name) {
  const { data } = await ask(path('apis', name));

  return {
    title: `Edit ${data.name}`,
    above: link(data.name, to(['apis', data.name])),
    hint: 'Access rules, routes and tests are on the tabs of the API’s page.',
    content: [form(data, data)],
  };
}
