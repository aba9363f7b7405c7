// @ts-check
// Import, first as a plan with the differences; and export.
import { realm } from './address.js';
import { act, Refused } from './api.js';
import { decoded } from './base64.js';
import { confirmAction } from './confirm.js';
import { changes } from './diff.js';
import { attempt, button, field, fill, h, message, tick } from './dom.js';
import { listing } from './effects.js';

const TRANSFER = 'global-config/transfer';

/** Verdicts with their colour and word, in the order of the plan. @type {[string, string, string][]} */
const VERDICTS = [
  ['failed', 'no', 'refused'],
  ['updated', 'yes', 'changed'],
  ['created', 'yes', 'new'],
  ['unsupported', 'off', 'not supported'],
  ['unchanged', 'off', 'the same'],
];

/** @param {any} entry */
const isWritten = ({ verdict }) => verdict === 'created' || verdict === 'updated';

/** @param {any} entry @param {HTMLElement} mark @param {Set<string> | null} skipped paths; only in a plan */
function row(entry, mark, skipped) {
  const { object, path, notes, before, after } = entry;
  const name = entry.realm === realm() ? object : `${object} in ${entry.realm}`;
  const choice = skipped && isWritten(entry)
    && h('input', { type: 'checkbox', checked: true, onchange: () => skipped.delete(path) || skipped.add(path) });
  const readable = (/** @type {any} */ one) => (object.startsWith('script ') ? { ...one, script: decoded(one.script) } : one);
  return h('li.planned', h('div.head', choice ? tick(name, choice) : name, mark),
    notes.map((/** @type {string} */ note) => h('div.hint', note)),
    before && after && changes(readable(before), readable(after)));
}

/** @param {{ objects: any[], unfinished?: any }} report @param {Set<string> | null} skipped */
function shown({ objects, unfinished }, skipped) {
  const groups = VERDICTS.map(([verdict, kind, word]) => ({ kind, word, own: objects.filter((one) => one.verdict === verdict) }));
  const counts = groups.filter(({ own }) => own.length).map(({ word, own }) => `${own.length} ${word}`).join(', ');
  const rows = groups.flatMap(({ kind, word, own }) => own
    .filter(({ verdict, notes }) => verdict !== 'unchanged' || notes.length)
    .map((entry) => row(entry, h(`span.mark.${kind}`, word), skipped)));
  const colour = objects.some(({ verdict }) => verdict === 'failed') ? 'warn' : skipped ? 'note' : 'yes';
  return [
    message(colour, `${skipped ? 'Nothing is written yet. The plan' : 'Imported'}: ${counts || 'nothing'}.`),
    unfinished && message('no', `It stopped before ${unfinished.remaining[0]}: ${unfinished.why}. Choose the files again to go on.`),
    rows.length > 0 && h('div.sheet.detail', h('ul.items', rows)),
  ];
}

/** @returns {import('./main.js').Screen} */
export function transfer() {
  const place = h('div.stack');

  /** @param {object} order */
  async function send(order) {
    fill(place, message('note', 'One moment …'));
    chosen.disabled = true;
    try {
      return await act(TRANSFER, 'import', { realm: realm(), ...order });
    } catch (error) {
      const isLarge = error instanceof Refused && error.status === 413;
      throw isLarge ? new Error('This is more than 1 MB. Choose fewer files, or use quorate import.') : error;
    } finally {
      chosen.disabled = false;
      chosen.value = '';
    }
  }

  const plan = attempt(place, async () => {
    const files = Object.fromEntries(await Promise.all([...chosen.files ?? []].map(async (file) => [file.name, await file.text()])));
    const [report, skipped] = [await send({ files, dryRun: true }), new Set()];
    const apply = attempt(place, async () => {
      const replaced = report.objects.filter((/** @type {any} */ one) => one.verdict === 'updated' && !skipped.has(one.path));
      const effect = listing('These objects are overwritten now', replaced.map((/** @type {any} */ one) => one.object));
      if (effect) await confirmAction({ title: 'Import these objects?', effects: [effect, 'An import cannot be undone as a whole.'], action: 'Import' });

      fill(place, shown(await send({ files, skip: [...skipped] }), null));
    });
    fill(place, shown(report, skipped), report.objects.some(isWritten) && h('div', button('Import what is ticked', apply, { class: 'main' })));
  });
  /** @type {HTMLInputElement} */
  const chosen = h('input', { type: 'file', multiple: true, onchange: plan });

  const download = attempt(place, async () => {
    const text = JSON.stringify(await act(TRANSFER, 'export', { realm: realm() }), null, 2);
    const href = URL.createObjectURL(new Blob([text], { type: 'application/json' }));
    h('a', { href, download: `${realm().split('/').at(-1) || 'root'}.json` }).click();
    URL.revokeObjectURL(href);
  });
  const hint = 'Exports of Quorate, frodo or Amster. You see a plan first. Nothing is ever deleted.';
  return {
    title: 'Import and export',
    actions: [button('Export this realm', download)],
    content: [h('div.sheet.detail', field('Files to import', chosen, hint)), place],
  };
}
