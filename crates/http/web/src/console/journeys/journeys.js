// @ts-check
// How users sign in: the steps of a journey in order, and where each outcome leads.
import { CONTEXT, go, parameter, realm, to } from '../address.js';
import { act, ask, path, query, Refused } from '../api.js';
import { historyLink } from '../audit/history.js';
import { search } from '../catalogue.js';
import { deleting } from '../delete.js';
import { attempt, button, field, fill, h, link, message, select, submitted } from '../dom.js';
import { list } from '../list.js';
import { notice } from '../notice.js';
import { TREES } from '../references.js';
import { administers } from '../rights.js';
import { saver } from '../save.js';
import { depths, graph } from './graph.js';
import { templates } from './templates.js';

const NODES = 'realm-config/authentication/authenticationtrees/nodes';
const REFUSED = 'e301438c-0bd0-429c-ab0c-66126501069a';
/** Every journey ends at one of these. @type {Record<string, [string, string]>} */
const ENDS = {
  '70e691a5-1e33-4ac3-a356-e7b6d60d92e0': ['yes', 'signed in'],
  [REFUSED]: ['no', 'refused'],
};

/** @typedef {{ id: string, displayName: string, nodeType: string, connections: Record<string, string> }} Step */

/** @param {string} [name] @returns {Promise<import('../main.js').Screen>} */
export async function journeys(name) {
  if (name !== undefined) return journey(name);
  // AM writes "null" where nothing is written.
  const about = (/** @type {any} */ row) => h('div.hint', row.description === 'null' ? '' : row.description);
  const rows = list({
    title: 'Journeys',
    hint: 'Filter by name',
    load: (text) => search(TREES, text),
    columns: [
      { title: 'Journey', cell: (row) => [link(row._id, to(['journeys', row._id])), about(row)] },
      { title: 'Steps', cell: (row) => inOrder(row).steps.map((step) => step.displayName).join(' → ') },
      { title: 'State', cell: (row) => (row.enabled === false ? h('span.mark.off', 'Off') : h('span.mark.yes', 'On')) },
    ],
  });
  const settings = link('Choose the default', to(['settings', 'realm-config', 'authentication']), 'button');
  if (!administers()) return { title: 'Journeys', content: [rows.element] };
  return { title: 'Journeys', actions: [settings], content: [rows.element, h('div.two', templates(), creation())] };
}

/** The form for a new journey. Without steps, it refuses everybody. */
function creation() {
  const [input, said] = [h('input', { required: true, autocomplete: 'off', spellcheck: 'false' }), h('div')];
  const create = attempt(said, async () => {
    const [name, body] = [input.value.trim(), { entryNodeId: REFUSED, nodes: {} }];
    await ask(path(TREES, name), { method: 'PUT', body, isNew: true }).catch((error) => {
      throw error instanceof Refused && error.status === 412 ? new Error(`There is already a journey ${name}.`) : error;
    });
    notice(`${name} is created. Add its steps.`);
    go(to(['journeys', name]));
  });
  return h('form.sheet.ask', { onsubmit: submitted(create) }, field('New journey', input), h('button', 'Create'), said);
}

/** Steps as users meet them, and those that nobody can reach. @param {any} tree */
function inOrder(tree) {
  /** @type {Step[]} */
  const all = Object.entries(tree.nodes ?? {}).map(([id, node]) => ({ id, ...node }));
  const depth = depths(tree.entryNodeId, (id) => Object.values(tree.nodes?.[id]?.connections ?? {}));
  const steps = all.filter(({ id }) => depth.has(id)).sort((a, b) => (depth.get(a.id) ?? 0) - (depth.get(b.id) ?? 0));
  return { steps, lost: all.filter(({ id }) => !depth.has(id)) };
}

/** A node type is in the first category that matches its ID. */
const CATEGORIES = Object.entries({
  'Basic': /^(Username|Password|DataStore|Page|Choice|Message|InnerTree|Scripted|Ldap)/,
  'MFA': /Oath|WebAuthn|Recovery|OneTime|Push|Device/,
  'Social login': /Social|IdP|Oidc/,
  'Self-service': /Object|Attribute|Email|Validated|Kba|Terms/,
  'Other': /./,
});

/** @param {{ _id: string, name: string }[]} types */
const typeChoice = (types) => h('select', CATEGORIES.map(([label]) => {
  const own = types.filter(({ _id }) => CATEGORIES.find(([, ids]) => ids.test(_id))?.[0] === label);
  own.sort((a, b) => a.name.localeCompare(b.name));
  return h('optgroup', { label }, own.map(({ _id, name }) => new Option(name, _id)));
}));

/** Returns a random UUID. Browsers make them only over https. */
const uuid = () => 'xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx'
  .replace(/x/g, () => ((crypto.getRandomValues(new Uint8Array(1))[0] ?? 0) % 16).toString(16));

/** @param {string} name @returns {Promise<import('../main.js').Screen>} */
async function journey(name) {
  const read = async () => (await ask(path(TREES, name))).data;
  const check = ask(path(TREES, name), { query: { _action: 'check' }, body: {} });
  const [stored, found, types, checked] = await Promise.all([read(), query(NODES).catch(() => null), act(NODES, 'getAllTypes'), check]);
  const tree = structuredClone(stored);
  const nodes = new Map((found?.result ?? []).map((node) => [node._id, node]));
  /** Steps that were added, and are not stored yet. @type {Set<string>} */
  const added = new Set();
  const [said, body] = [h('div'), h('div.stack')];

  /** Names of the outcomes of a step, by id. @param {Step} step @returns {[string, string][]} */
  const outcomes = ({ id, connections }) => Object.entries({
    ...Object.fromEntries(Object.keys(connections).map((outcome) => [outcome, outcome])),
    ...Object.fromEntries((nodes.get(id)?._outcomes ?? []).map((/** @type {any} */ one) => [one.id, one.displayName])),
  });

  /** @param {string} focus id of the control that has the focus afterwards */
  function changed(focus) {
    form.dataset.changed = '';
    draw();
    document.getElementById(focus)?.focus();
  }

  /** A choice of the step that comes next. @param {string} id @param {any} owner @param {string} member */
  function target(id, owner, member, attributes = {}) {
    const all = Object.entries(tree.nodes).map(([step, { displayName }]) => [step, displayName]);
    const ends = Object.entries(ENDS).map(([end, [, text]]) => [end, text]);
    const options = /** @type {[string, string][]} */ ([...(owner[member] ? [] : [['', 'nowhere']]), ...all, ...ends]);
    const choice = select(owner[member] ?? '', options, { id, ...attributes, onchange() {
      owner[member] = choice.value;
      changed(id);
    } });
    return choice;
  }

  /** Removes a step that nobody reaches. @param {string} id */
  function remove(id) {
    delete tree.nodes[id];
    added.delete(id);
    for (const { connections } of inOrder(tree).lost) {
      for (const outcome in connections) if (connections[outcome] === id) connections[outcome] = REFUSED;
    }
    changed('entry');
  }

  /** Says why a node fails here, or what it leaves out. @param {string} id */
  function trouble(id) {
    const { verdict, reason } = checked.data.result.find((/** @type {any} */ one) => one._id === id) ?? {};
    return reason && h('div', verdict === 'fails' ? h('span.mark.no', 'Fails here') : h('span.mark.off', 'Limited'), `: ${reason}.`);
  }

  /** @param {string} id @param {{ displayName: string, nodeType: string }} node */
  const opening = (id, { displayName, nodeType }) => link(displayName, to(['edit', ...NODES.split('/'), nodeType, id]));

  /** @param {Step} step @param {boolean} isLost */
  function row(step, isLost) {
    const { id, displayName, nodeType, connections } = step;
    // Fields of a page are nodes of their own.
    const inside = (nodes.get(id)?.nodes ?? []).map((/** @type {any} */ node) => h('li', opening(node._id, node), trouble(node._id)));
    const ways = outcomes(step).map(([outcome, text], at) => h('li.beside', h('span.tag', text), '→',
      target(`${id}-${at}`, connections, outcome, { 'aria-label': `After ${displayName}: ${text}` })));
    return h('li.step',
      h('div',
        added.has(id) ? displayName : opening(id, step), ' ',
        h('span.hint', nodeType.replace(/Node$/, '')), ' ',
        isLost && administers() && button('Remove', () => remove(id), { 'aria-label': `Remove ${displayName}` }),
        trouble(id),
        inside.length > 0 && h('ul.links', { 'aria-label': `On the page ${displayName}` }, inside)),
      h('ul.outcomes', ways));
  }

  const type = typeChoice(types.result);
  const add = attempt(said, async () => {
    const [id, nodeType, displayName] = [uuid(), type.value, type.selectedOptions[0]?.text];
    const settings = await act(`${NODES}/${nodeType}`, 'template');
    const _outcomes = await act(`${NODES}/${nodeType}`, 'listOutcomes', settings);
    nodes.set(id, { settings, _outcomes });
    added.add(id);
    const connections = Object.fromEntries(_outcomes.map((/** @type {any} */ one) => [one.id, REFUSED]));
    if (tree.entryNodeId === REFUSED) tree.entryNodeId = id;
    tree.nodes[id] = { displayName, nodeType, connections };
    changed(`${id}-0`);
  });

  function draw() {
    const { steps, lost } = inOrder(tree);
    const reached = new Set(steps.flatMap(({ connections }) => Object.values(connections)));
    /** @param {Step} step @returns {[string, string][]} */
    const arrows = (step) => outcomes(step).map(([outcome, text]) => [text, step.connections[outcome] ?? '']);
    const drawing = steps.length > 0 && graph([
      ...steps.map((step, at) => ({ id: step.id, text: `${at + 1} ${step.displayName}`, to: arrows(step) })),
      ...Object.entries(ENDS).filter(([id]) => reached.has(id)).map(([id, [kind, text]]) => ({ id, text, kind, to: [] })),
    ]);
    fill(body,
      h('div.sheet.drawing', { tabindex: 0, role: 'img', 'aria-label': 'Drawing of the steps below' }, drawing),
      h('section.sheet', { 'aria-label': 'Steps' }, h('ol.steps', steps.map((step) => row(step, false)))),
      lost.length > 0 && h('section.sheet.detail', h('h2', 'Nobody gets here'), h('ul.steps', lost.map((step) => row(step, true)))),
      administers() && h('div.sheet.ask', field('First step', target('entry', tree, 'entryNodeId')), field('New step', type),
        button('Add', add), h('button.main', 'Save')));
  }

  const write = saver(said, read, async (content, revision) => {
    await ask(path(TREES, name), { method: 'PUT', body: content, revision });
    delete form.dataset.changed;
    fill(said);
    notice('Saved.');
    go(to(['journeys', name]));
  });
  const save = attempt(said, async () => {
    for (const id of added) await ask(path(`${NODES}/${tree.nodes[id].nodeType}`, id), { method: 'PUT', body: nodes.get(id).settings });
    await write(tree, stored);
  });
  const form = h('form', { onsubmit: submitted(save) }, body);
  draw();

  // The trial ignores the administrator's session and starts none, so it can be made as anybody.
  const login = { realm: realm(), service: name, arg: 'newsession', noSession: 'true', goto: to(['journeys', name], { tried: 'yes' }) };
  const tried = parameter('tried') && message('yes', 'The trial ended with success. It has signed nobody in.');
  const discard = button('Delete', () => deleting(TREES, name, stored, { above: to(['journeys']), around: said }), { class: 'danger' });
  const edit = link('Edit', to(['edit', ...TREES.split('/'), name]), 'button');
  const trial = h('a.button', { target: '_blank', href: `${CONTEXT}/UI/Login?${new URLSearchParams(login)}` }, 'Try it');
  return {
    title: name,
    above: link('Journeys', to(['journeys'])),
    actions: [trial, historyLink(TREES, name), ...administers() ? [edit, discard] : []],
    content: [tried, form, said],
  };
}
