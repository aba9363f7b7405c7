// @ts-check
// The form that declares or changes an API.
import { to } from '../address.js';
import { ask, path } from '../api.js';
import { CLIENTS } from '../clients/settings.js';
import { field, fill, h, link, select, tick } from '../dom.js';
import { editor } from '../editor.js';
import { idInput, members, pairs, part, picker, rows, text } from '../fields.js';
import { ownerRows } from '../teams/owners.js';

/** @typedef {import('./rules.js').Api} Api */
/** @typedef {import('../fields.js').Part} Part */
/** @typedef {(chosen?: string[]) => Part} ScopeChoice */

/** A field whose empty value leaves the member out. @param {string} label @param {HTMLSelectElement | HTMLInputElement} control */
const optional = (label, control) => part(field(label, control), () => control.value.trim() || undefined);

/** Maximum number of routes that the form shows. */
const MAX_ROUTES = 500;

/**
 * Returns a factory of checkboxes that follow the scopes as they are typed. A ticked scope that is no longer declared
 * stays, and the server rejects it: dropping it silently would open a route to every token.
 * @param {HTMLElement} declaration
 * @returns {ScopeChoice}
 */
function scopeChoices(declaration) {
  const values = (/** @type {Element} */ within, /** @type {string} */ selector) =>
    [...within.querySelectorAll(selector)].map((input) => /** @type {HTMLInputElement} */ (input).value.trim());
  return (initial = []) => {
    const boxes = h('div.ticks');
    const draw = (/** @type {string[]} */ chosen) => {
      const names = new Set([...values(declaration, 'input.id'), ...chosen].filter(Boolean));
      const box = (/** @type {string} */ value) =>
        h('input', { type: 'checkbox', value, checked: chosen.includes(value) });
      fill(boxes, [...names].map((name) => tick(name, box(name))));
    };
    draw(initial);
    declaration.addEventListener('input', () => draw(values(boxes, ':checked')));
    return part(h('fieldset.field', h('legend', 'Scopes'), boxes), () => values(boxes, ':checked'));
  };
}

/** The server explains what is wrong with a text that is not a number. @param {string} typed */
const seconds = (typed) => (/^\d+$/.test(typed) ? Number(typed) : typed || undefined);

/** Fields for what a rule or route requires of the user's login. @param {import('./rules.js').Login} [login] */
function loginFields(login) {
  const factor = select(login?.mfa ? 'mfa' : '', [['', 'Any'], ['mfa', 'With a second factor']]);
  const age = idInput(login?.maxAge?.toString(), { placeholder: 'any, or 300' });
  return {
    mfa: part(field('Login', factor), () => factor.value === 'mfa' || undefined),
    maxAge: part(field('Login age in seconds', age), () => seconds(age.value.trim())),
  };
}

/** @param {ScopeChoice} scopeChoice @param {import('./rules.js').Rule} [rule] */
function ruleRow(scopeChoice, rule) {
  const isAnyUser = rule?.user === '*';
  const caller = select(rule?.selfRegistered ? 'any' : '', [['', 'One client'], ['any', 'Self-registered clients']]);
  const subject = select(isAnyUser ? 'any' : rule?.user ? 'user' : rule?.group ? 'group' : '',
    [['', 'Itself'], ['any', 'Any user'], ['user', 'One user'], ['group', 'A group']]);
  // An empty name is sent as such: without it, the rule would be one for the client itself.
  const name = (/** @type {string} */ label, /** @type {HTMLInputElement} */ input) =>
    part(field(label, input), () => input.value.trim());
  const client = name('Client', picker(CLIENTS, rule?.client));
  const user = name('User', picker('users', isAnyUser ? '' : rule?.user));
  const group = name('Group', picker('groups', rule?.group));
  const login = loginFields(rule);
  const row = members('div.cells', {
    caller: part(field('Caller', caller), () => undefined),
    client,
    selfRegistered: part(field('Acts for', subject), () => caller.value === 'any' || undefined),
    user,
    group,
    scopes: scopeChoice(rule?.scopes),
    ...login,
    expires: optional('Expires', idInput(rule?.expires, { placeholder: 'never, or 2027-03-31' })),
    reason: optional('Reason', h('input', { value: rule?.reason ?? '' })),
  });
  const update = () => {
    client.element.hidden = caller.value === 'any';
    user.element.hidden = subject.value !== 'user';
    group.element.hidden = subject.value !== 'group';
    login.mfa.element.hidden = login.maxAge.element.hidden = !subject.value;
  };
  update();
  row.element.addEventListener('change', update);
  return part(row.element, (at, places) =>
    ({ ...row.read(at, places), ...(subject.value === 'any' && { user: '*' }) }));
}

/** @param {ScopeChoice} scopeChoice @param {import('./rules.js').Route} [route] */
function routeRow(scopeChoice, route) {
  const methods = idInput(route?.methods?.join(', '), { placeholder: 'all' });
  const alternatives = idInput(route?.anyOf?.map((all) => all.join(' ')).join(', '), { placeholder: 'read write, admin' });
  const kind = select(route?.public ? 'public' : route?.anyOf ? 'anyOf' : '',
    [['', 'All ticked scopes'], ['anyOf', 'One of several sets'], ['public', 'No token']]);
  const scopes = scopeChoice(route?.scopes);
  const anyOf = part(field('Sets', alternatives), () => alternatives.value.split(',').map((all) => all.match(/\S+/g) ?? []));
  const login = loginFields(route);
  const row = members('div.cells', {
    methods: part(field('Methods', methods), () => methods.value.match(/[^\s,]+/g) ?? undefined),
    path: text('Path', idInput(route?.path, { placeholder: '/items/{id}' })),
    public: part(field('Requires', kind), () => kind.value === 'public' || undefined),
    scopes,
    anyOf,
    ...login,
  });
  const update = () => {
    [scopes.element.hidden, anyOf.element.hidden] = [kind.value !== '', kind.value !== 'anyOf'];
    login.mfa.element.hidden = login.maxAge.element.hidden = kind.value === 'public';
  };
  update();
  kind.addEventListener('change', update);
  return row;
}

/** @param {Api | null} api `null` for a new one */
function form(api) {
  const scopes = pairs({ title: 'Scopes', noun: 'Scope', valueLabel: 'Text on the consent page',
    hint: 'What callers can be allowed to do, such as read and write.' }, api?.scopes ?? { '': '' });
  const scopeChoice = scopeChoices(scopes.element);
  const resources = h('textarea.id', { value: api?.resources.join('\n') ?? '', spellcheck: 'false' });
  const lifetime = h('input.number', { inputmode: 'numeric', value: api?.tokenLifetime ?? 300 });
  const format = select(api?.tokenFormat ?? 'jwt', [['jwt', 'JWT (RFC 9068)'], ['opaque', 'Opaque']]);
  const [hosts, basePath] = [idInput(api?.hosts?.join(', ')), idInput(api?.basePath, { placeholder: '/v1' })];
  const preflight = h('input', { type: 'checkbox', checked: api?.allowPreflight });
  const owners = ownerRows({ title: 'Owners', noun: 'Owner', hint: 'Who manages this API, besides administrators.' }, api?.owners ?? []);
  return editor('apis', api, 'The audience of its tokens, such as stock. It cannot be changed later.', {
    description: text('Description', h('textarea', { rows: 1, value: api?.description ?? '' })),
    scopes,
    access: rows({ title: 'Access rules', noun: 'Rule', hint: 'Which clients get which scopes, and for whom.' },
      api?.access ?? [], (rule) => ruleRow(scopeChoice, rule)),
    // A form with more would be unusable. They stay as they are.
    ...(api?.routes.length ?? 0) <= MAX_ROUTES && {
      routes: rows({ title: 'Routes', noun: 'Route', isOrdered: true,
        hint: 'For gateways. The first match decides. {name} matches one segment, and a * at the end the rest of the '
          + 'path. Without routes, any token for this API passes.' },
      api?.routes ?? [], (route) => routeRow(scopeChoice, route)),
    },
    hosts: part(field('Hosts', hosts, 'Optional. With the base path, they let one gateway serve many APIs.'),
      () => hosts.value.match(/[^\s,]+/g) ?? []),
    basePath: part(field('Base path', basePath), () => basePath.value.trim() || undefined),
    enforcement: optional('Denied requests',
      select(api?.enforcement ?? '', [['', 'Are rejected'], ['report', 'Pass, and are only reported']])),
    senderConstraint: optional('Tokens must be bound to', select(api?.senderConstraint ?? '',
      [['', 'Nothing'], ['dpop', 'A DPoP key'], ['mtls', 'A client certificate'], ['any', 'Either']])),
    allowPreflight: part(tick('CORS preflights pass without a token', preflight), () => preflight.checked),
    introspectors: rows({ title: 'Introspectors', noun: 'Introspector',
      hint: 'Clients that may introspect its tokens, besides the client with the name of the API.' },
    api?.introspectors ?? [], (id) => text('Client', picker(CLIENTS, id))),
    // A new API without owners belongs to the team of its author.
    owners: part(owners.element, (at, places) => {
      const listed = owners.read(at, places);
      return api || listed.length ? listed : undefined;
    }),
    resources: part(field('Resources', resources, 'Optional. URLs that identify the API (RFC 8707), one per line.'),
      () => resources.value.match(/\S+/g) ?? []),
    tokenFormat: text('Token format', format, 'An API can validate a JWT offline. It must introspect an opaque token.'),
    tokenLifetime: part(field('Token lifetime', lifetime, 'In seconds'), () => seconds(lifetime.value.trim())),
  });
}

/** @returns {import('../main.js').Screen} */
export const newApi = () => ({ title: 'Declare an API', hint: link('APIs', to(['apis'])), content: [form(null)] });

/** @param {string} name @returns {Promise<import('../main.js').Screen>} */
export async function editApi(name) {
  const { data } = await ask(path('apis', name));
  const note = data.routes.length > MAX_ROUTES && h('p.hint', `Change its ${data.routes.length} routes with quorate apply.`);
  return { title: `Edit ${data.name}`, hint: link(data.name, to(['apis', data.name])), content: [note, form(data)] };
}
