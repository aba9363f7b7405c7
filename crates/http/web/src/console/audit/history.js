// @ts-check
// Earlier versions of an object, and the way back to one.
import { go, parameter, to } from '../address.js';
import { ask, path, Refused } from '../api.js';
import { decoded } from '../base64.js';
import { describe, openingOf, screenOf } from '../catalogue.js';
import { changes, differences } from '../diff.js';
import { attempt, button, h, link, message, moment } from '../dom.js';
import { notice } from '../notice.js';
import { mayWrite } from '../rights.js';
import { nameIn } from './events.js';

/** @param {string} name of a collection, or of settings @param {string} [id] */
export const historyLink = (name, id = '') => link('History', to(['history', ...name.split('/')], { id }), 'button');

/**
 * Writes an earlier version. If a name in it has had another holder, the user decides whether the present one is meant.
 * @param {string} address @param {import('../api.js').Request} request
 */
async function revert(address, request) {
  try {
    await ask(address, { ...request, method: 'PUT', query: { reusedNames: 'reject' } });
  } catch (error) {
    if (!(error instanceof Refused && error.detail?.reusedNames)) throw error;

    const confirm = reusedNamesQuestion(error.detail.names);
    await ask(address, { ...request, method: 'PUT', query: { reusedNames: 'accept' }, confirm });
  }
}

/** @param {string[]} names @returns {import('../confirm.js').Question} */
function reusedNamesQuestion(names) {
  return {
    title: 'Give access to the present holders of these names?',
    effects: [
      `Another user or group has had these names: ${names.join(', ')}.`,
      'This version may have been written for the earlier holders, but would apply to the present ones.',
      'If you do not want that, cancel, and make the other changes by editing the object.',
    ],
    action: 'Give access',
  };
}

/** @param {...string} parts @returns {Promise<import('../main.js').Screen>} */
export async function history(...parts) {
  const [kind, id] = [await describe(parts.join('/')), parameter('id') || undefined];
  const { name, version } = kind;
  const { current, result } = (await ask(path(name, id), { query: { _action: 'history' }, body: {}, version })).data;
  const title = typeof current.name === 'string' ? current.name : id ?? kind.title;
  const readable = (/** @type {any} */ one) => (name === 'scripts' ? { ...one, script: decoded(one.script) } : one);

  /** @param {any} earlier */
  function section({ replacedAt, replacedBy, content }) {
    const [said, until] = [h('div'), moment(replacedAt * 1000)];
    const restore = attempt(said, async () => {
      await revert(path(name, id), { body: content, revision: current._rev, version }).catch((error) => {
        const isStale = error instanceof Refused && error.status === 412;
        throw isStale ? new Error('Somebody has changed it since. Load this page again to see how.') : error;
      });
      notice(`${title} is again as it was until ${until}.`);
      go(location.href);
    });
    const differs = differences(content, current).length > 0;
    return h('section.sheet.detail',
      h('div.head', h('h2', `Until ${nameIn(replacedBy)} changed it, ${until}`),
        h('div.end', differs && mayWrite(name, id) && button('Bring back this version', restore))),
      said,
      differs ? changes(readable(content), readable(current), ['Then', 'Now']) : h('p.hint', 'The settings were as they are now.'));
  }
  const rule = 'Secrets, keys, and a client’s status, group and way to prove itself stay as they are now. Ended tokens stay ended.';
  return {
    title: `History of ${title}`,
    above: link(title, id === undefined ? openingOf(kind) : screenOf(name, id)),
    content: [message('note', result.length ? rule : 'There is no earlier version.'), ...result.map(section)],
  };
}
