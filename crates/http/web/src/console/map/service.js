// @ts-check
// The service map by service: a searchable list of all services, and one of them with its callers and the APIs that it calls.
// A service is an API, a client, or both under one name.
import { keep, parameter, to } from '../address.js';
import { grantsOf, lastUse, subjectOf, usageWarning } from '../apis/grants.js';
import { actsFor, allow, withdraw } from '../apis/rules.js';
import { attempt, button, fill, h, link, message, moment, select, span, tick } from '../dom.js';
import { apiLink, clientLink } from '../links.js';
import { list, pageOf } from '../list.js';
import { badge } from '../page.js';
import { isStopped, restrictionMark } from '../restrictions/marks.js';
import { mayChange, mayOpen } from '../rights.js';
import { callerOf, countUnused, drawing, label } from './drawing.js';
import { load } from './load.js';

/** @typedef {import('./drawing.js').Marked} Marked */
/** @typedef {{ name: string, isApi: boolean, callers: Marked[], callees: Marked[], unused: number }} Service */

/** Choices for the time without use, in hours. */
const PERIODS = [1, 24, 7 * 24, 30 * 24, 90 * 24];

/** @param {Awaited<ReturnType<typeof load>>} loaded @param {number} cutoff grants last issued before it are unused */
function servicesOf({ apis, usage }, cutoff) {
  /** @type {Map<string, Service>} */
  const services = new Map();
  const named = (/** @type {string} */ name) => {
    const service = services.get(name) ?? { name, isApi: false, callers: [], callees: [], unused: 0 };
    services.set(name, service);
    return service;
  };
  for (const api of apis) {
    named(api.name).isApi = true;
    const own = usage.apis?.[api.name];
    const knownSince = Date.parse(own?.since) > cutoff ? own.since : undefined;
    const callsByClient = new Map();
    for (const { client = '', count } of own?.calls ?? []) callsByClient.set(client, count + (callsByClient.get(client) ?? 0));
    for (const grant of grantsOf(api, own?.grants)) {
      const calls = callsByClient.get(grant.caller.client);
      const isUnused = grant.lastIssued !== null && grant.lastIssued < cutoff;
      const marked = { ...grant, knownSince, calls, isUnused, isRestricted: isStopped(api.name, grant.caller.client) };
      // Without a rule, only recent use shows that the client may call the API.
      if (marked.isUnused && !marked.hasRule) continue;
      named(api.name).callers.push(marked);
      named(callerOf(marked)).callees.push(marked);
    }
  }
  for (const service of services.values()) service.unused = countUnused(grantsAround(service));
  return services;
}

/** A grant of a service to itself is listed once. @param {{ callers: Marked[], callees: Marked[] }} service */
const grantsAround = ({ callers, callees }) => [...new Set([...callers, ...callees])];

/** @param {Marked[]} grants @param {(grant: Marked) => void} remove */
function grantTable(grants, remove) {
  const sorted = [...grants].sort((a, b) => Number(b.isUnused) - Number(a.isUnused));
  const state = (/** @type {Marked} */ grant) => grant.isUnused && h('span.beside', badge('warn', 'Unused'),
    mayChange('apis', grant.api) && button('Remove', () => remove(grant), { 'aria-label': `Remove ${inWords(grant)}` }));
  return list({
    title: 'Grants',
    card: {},
    empty: 'No grant to show.',
    load: async (_, from) => pageOf(sorted, from, 20),
    columns: [
      { title: 'Client', cell: ({ caller }) => clientLink(caller.client) },
      { title: 'Acts for', cell: subjectOf },
      { title: 'API', cell: ({ api }) => apiLink(api) },
      { title: 'Scope', cell: ({ scope }) => h('span.id', scope) },
      { title: 'Last issued to the client', cell: (grant) => [lastUse(grant),
        grant.isUnused && grant.knownSince && h('span.hint', ` since ${moment(grant.knownSince)}`)] },
      { title: 'Its gateway calls', cell: ({ calls }) => calls },
      { title: 'State', cell: (grant) => [restrictionMark(grant.api, grant.caller.client),
        state(grant) || (grant.lastIssued && !grant.isRestricted ? 'In use' : '')] },
    ],
  }).element;
}

/** @param {Marked} grant */
const inWords = (grant) =>
  `${grant.scope} of ${grant.api} for ${label(callerOf(grant))}, acting for ${actsFor(grant.caller)}`;

/** @param {Map<string, Service>} services @param {any} usage @param {number} hours */
function summary(services, usage, hours) {
  const grants = [...services.values()].flatMap(({ callers }) => callers);
  const period = span(hours * 3600);
  const recent = new Set(grants.filter(({ knownSince }) => knownSince).map(({ api }) => api));
  const which = recent.size > 3 ? `${recent.size} APIs` : [...recent].join(', ');
  const unused = usage.error ? '' : ` Unused for ${period}: ${countUnused(grants)}.`;
  return [
    h('p', { role: 'status' }, `Services: ${services.size}. Grants: ${grants.length}.${unused}`),
    usageWarning(usage),
    recent.size > 0 && message('warn', `Usage of ${which} is known for less than ${period}. `,
      'Check the date before you remove a grant.'),
  ];
}

/** @param {Awaited<ReturnType<typeof load>>} loaded */
export function byService(loaded) {
  const hours = PERIODS.includes(Number(parameter('hours'))) ? parameter('hours') : String(30 * 24);
  const period = select(hours, PERIODS.map((one) => [String(one), span(one * 3600)]), { onchange: adjust });
  const onlyUnused = h('input', { type: 'checkbox', checked: parameter('unused') !== '', onchange: adjust });
  const [totals, focus, grants] = [h('div.stack.close'), h('section.sheet.detail', { tabindex: -1 }), h('div')];
  const said = h('div', { tabindex: -1 });
  /** @type {Map<string, Service>} */
  let services = new Map();
  /** @type {Service[]} */
  let listed = [];
  let chosen = parameter('service') || undefined;
  let shown = '';
  const isOwn = (/** @type {string} */ name) => loaded.apis.some((api) => api.name === name && !api.isForeign);

  function compute() {
    services = servicesOf(loaded, Date.now() - Number(period.value) * 3_600_000);
    const weight = (/** @type {Service} */ one) =>
      (onlyUnused.checked ? one.unused : one.callers.length + one.callees.length);
    listed = [...services.values()].filter(({ unused }) => unused > 0 || !onlyUnused.checked)
      .sort((a, b) => weight(b) - weight(a) || a.name.localeCompare(b.name));
    fill(totals, summary(services, loaded.usage, Number(period.value)));
    draw();
  }

  function draw() {
    shown = chosen ?? (listed[0] ?? loaded.apis[0])?.name ?? '';
    const service = services.get(shown);
    const filtered = (/** @type {Marked[]} */ all = []) =>
      all.filter(({ isUnused }) => isUnused || !onlyUnused.checked);
    const own = { callers: filtered(service?.callers), callees: filtered(service?.callees) };
    focus.ariaLabel = `Map of ${label(shown)}`;
    fill(focus,
      h('div.head', h('h2', label(shown)), h('div.end.hint',
        loaded.apis.some((api) => api.name === shown && api.enforcement) && badge('warn', 'Report only'),
        isOwn(shown) && link('Open the API', to(['apis', shown])),
        shown && Boolean(service?.callees.length) && mayOpen('clients', shown) && link('Open the client', to(['clients', shown])))),
      drawing(shown, own, choose),
      h('p.hint', 'Arrows point from the caller to the API. A dashed line has only unused or restricted grants.'));
    fill(grants, grantTable(grantsAround(own), remove));
  }

  function adjust() {
    keep('hours', period.value);
    keep('unused', onlyUnused.checked ? '1' : '');
    compute();
    overview.reload();
  }

  /** @param {string} name */
  function choose(name) {
    chosen = name;
    keep('service', name);
    draw();
    overview.refresh();
    focus.focus();
  }

  /** Runs a change of rules, and shows the new state. @param {() => Promise<void>} work @param {...any} result */
  async function change(work, ...result) {
    chosen = shown;
    await attempt(said, async () => {
      await work();
      loaded = await load();
      compute();
      overview.refresh();
      fill(said, message('yes', ...result));
    })();
    said.focus();
  }

  /** @param {Marked} grant */
  function remove(grant) {
    const { api, caller, scope } = grant;
    const undo = button('Undo', () => change(() => allow(api, caller, scope), `Restored ${inWords(grant)}.`));
    change(() => withdraw(api, caller, scope), `Removed ${inWords(grant)}. `, undo);
  }

  compute();
  const matching = (/** @type {string} */ text) =>
    listed.filter(({ name }) => label(name).toLowerCase().includes(text.trim().toLowerCase()));
  const overview = list({
    title: 'Services',
    hint: 'Find a service',
    empty: 'No grant is unused.',
    load: async (text, from) => pageOf(matching(text), from, 12),
    isChosen: ({ name }) => name === shown,
    columns: [
      { title: 'Service', cell: ({ name }) =>
        button(label(name), () => choose(name), { class: 'quiet', 'aria-current': name === shown ? 'true' : null }) },
      { title: 'Callers', cell: ({ callers }) => new Set(callers.map(callerOf)).size },
      { title: 'Calls', cell: ({ callees }) => new Set(callees.map((/** @type {Marked} */ { api }) => api)).size },
      { title: 'Unused', cell: ({ unused }) => (unused ? h('span.mark.warn', unused) : !loaded.usage.error && 0) },
    ],
  });
  const controls = h('div.end', h('label.beside.period', 'Unused for', period), tick('Only unused grants', onlyUnused));
  return [h('div.head', h('h2', 'Services and their grants'), controls), totals, h('div.services', overview.element, focus), said, grants];
}
