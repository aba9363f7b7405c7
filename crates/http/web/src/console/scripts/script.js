// @ts-check
// One script: checked while it is written, and run with made-up data.
import { go, to } from '../address.js';
import { act, ask, path, query } from '../api.js';
import { historyLink } from '../audit/history.js';
import { decoded, encoded } from '../base64.js';
import { deleting } from '../delete.js';
import { attempt, button, field, fill, h, json, link, select, submitted } from '../dom.js';
import { notice } from '../notice.js';
import { administers } from '../rights.js';
import { saver } from '../save.js';
import { editor } from './editor.js';
import { samples } from './samples.js';

const CONTEXTS = 'global-config/services/scripting/contexts';
const NEW = {
  name: '',
  description: '',
  context: 'AUTHENTICATION_TREE_DECISION_NODE',
  language: 'JAVASCRIPT',
  evaluatorVersion: '1.0',
  script: encoded('outcome = "true";\n'),
};

/** `OIDC_CLAIMS` in words. @param {string} context */
export function inWords(context) {
  const words = context.toLowerCase().replaceAll('_', ' ').replace(/^(oidc|saml2)/, (name) => name.toUpperCase());
  return words.replace(/^oauth2/, 'OAuth2').replace(/^./, (first) => first.toUpperCase());
}

/** The result of a test run. @param {any} run */
function outcome({ success, result, error, log, requests, milliseconds }) {
  const mistake = success ? '' : `Line ${error.line ?? '?'}: ${error.message}`;
  const verdict = success ? h('span.mark.yes', 'Ran') : h('span.mark.no', mistake);
  const lines = log.map((/** @type {any} */ { level, message }) => h('li.id', `${level}: ${message}`));
  return [
    h('p', verdict, ` in ${milliseconds} ms, without effects.`),
    success && json('Result', result),
    lines.length > 0 && h('div', h('h3', 'Log'), h('ul.items', lines)),
    requests.length > 0 && h('div', h('h3', 'Requests'), json('Requests', requests)),
  ];
}

/** @param {string} id `new` for one that is not stored yet @returns {Promise<import('../main.js').Screen>} */
export async function script(id) {
  const isNew = id === 'new';
  // A plain read of a script has no revision.
  const read = async () => (await ask(path('scripts', id), { query: { _action: 'history' }, body: {} })).data.current;
  const readable = (/** @type {any} */ one) => ({ ...one, script: decoded(one.script) });
  const stored = isNew ? NEW : await read();
  const known = isNew ? await query(CONTEXTS).catch(() => null) : null;
  const contexts = (known?.result ?? [{ _id: stored.context }]).map(({ _id }) => _id).sort();
  let last = stored;

  const name = h('input', { value: stored.name, required: true });
  const choices = contexts.map((one) => /** @type {[string, string]} */ ([one, inWords(one)]));
  const context = select(stored.context, choices, { disabled: !isNew, onchange: sample });
  const source = editor(decoded(stored.script), soon);
  const bindings = h('textarea.id', { rows: 10, spellcheck: 'false' });
  const said = h('div', { 'aria-live': 'polite' });
  const run = h('div', { 'aria-live': 'polite' });

  function sample() {
    bindings.value = samples(context.value);
  }

  let timer = 0;
  function soon() {
    clearTimeout(timer);
    timer = window.setTimeout(check, 400);
  }
  async function check() {
    const text = source.text();
    const body = { script: encoded(text), language: 'JAVASCRIPT' };
    const answer = await act('scripts', 'validate', body).catch(() => null);
    if (!answer || text !== source.text()) return;
    const [first] = answer.errors ?? [];
    const mistake = first && `Line ${first.line}, column ${first.column}: ${first.message}`;
    fill(said, mistake ? h('span.mark.no', mistake) : h('span.mark.yes', 'No mistakes'));
    source.mark(first?.line ?? 0);
  }

  const both = h('div');
  const write = saver(both, () => read().then(readable), async (changed, revision) => {
    const body = { ...changed, script: encoded(changed.script) };
    const { data, headers } = await ask(path('scripts', id), { method: 'PUT', body, revision });
    last = { ...data, _rev: headers.get('X-Quorate-Revision') };
    delete form.dataset.changed;
    fill(said, h('span.mark.yes', 'Saved'));
    if (!both.hasChildNodes()) return;
    fill(both);
    notice('Saved.');
    go(location.href);
  });
  const save = attempt(said, async () => {
    const { _id, _rev, ...others } = last;
    const body = { ...others, name: name.value.trim(), context: context.value, script: encoded(source.text()) };
    if (isNew) {
      const created = await act('scripts', 'create', body);
      delete form.dataset.changed;
      notice(`${created.name} is created.`);
      return go(to(['scripts', created._id]));
    }
    await write(readable(body), readable(last));
  });

  const tryOut = attempt(run, async () => {
    const given = JSON.parse(bindings.value || '{}');
    const body = { ...given, script: encoded(source.text()), context: context.value };
    fill(run, outcome(await act('scripts', 'test', body)));
  });

  const changed = () => {
    form.dataset.changed = '';
  };
  const form = h('form.stack', { oninput: changed, onsubmit: submitted(save) },
    h('div.sheet.ask', field('Name', name), field('Runs for', context), administers() && h('button.main', 'Save')),
    h('div.two.wide-first',
      h('section.sheet', { 'aria-label': 'Editor' }, source.element, h('div.listfoot', said)),
      administers() && h('section.sheet.detail', { 'aria-label': 'Test' },
        field('Run it with', bindings, 'Made-up data: no user, session or setting is read or changed.'),
        h('div', button('Run', tryOut)),
        run)));
  sample();
  check();
  const remove = () => deleting('scripts', id, last, { above: to(['scripts']), around: said, name: last.name });
  return {
    title: isNew ? 'New script' : stored.name,
    above: link('Scripts', to(['scripts'])),
    actions: [!isNew && historyLink('scripts', id), !isNew && !stored.default && administers() && button('Delete', remove, { class: 'danger' })],
    content: [both, form],
  };
}
