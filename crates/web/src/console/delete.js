// @ts-check
// Deletes at once, and offers to undo it. Secrets cannot come back: where there is one, it asks first.
import { go, to } from './address.js';
import { ask, path } from './api.js';
import { screenOf } from './catalogue.js';
import { attempt, button, fill, h } from './dom.js';
import { notice } from './notice.js';

/**
 * @typedef {object} Options
 * @property {string} above address of the list
 * @property {HTMLElement} around where questions and errors are shown
 * @property {boolean} [hasSecret]
 * @property {string} [warning] about the secret, instead of the usual one
 * @property {string} [name]
 * @property {string} [version] of the resource
 */

/**
 * @param {string} collection or settings
 * @param {string | undefined} id
 * @param {any} object as it was read
 * @param {Options} options
 */
export function deleting(collection, id, object, options) {
  const { above, around, hasSecret = false, name = id ?? collection, version } = options;
  const place = path(collection, id);

  async function undo() {
    const { _id, _rev, ...content } = object;
    await ask(place, { method: 'PUT', body: content, isNew: true, version })
      .then(() => notice(`${name} is back.`), (error) => notice(`${name} cannot be brought back: ${error.message}`));
    go(id === undefined ? to(['settings', ...collection.split('/')]) : screenOf(collection, id));
  }

  const isRealm = collection === 'global-config/realms';
  const isLost = hasSecret || isRealm;
  const remove = attempt(around, async () => {
    await ask(place, { method: 'DELETE', revision: object._rev, version });
    notice(`${name} is deleted. `, !isLost && button('Undo', undo));
    go(above);
  });
  if (!isLost) return void remove();

  const sure = h('button.main', { type: 'button', disabled: isRealm, onclick: remove }, `Delete ${name}`);
  const check = () => {
    sure.disabled = typed.value !== object.name;
  };
  const typed = h('input', { 'aria-label': 'Name of the realm', autocomplete: 'off', oninput: check });
  const why = isRealm
    ? `Everything in ${name} is deleted with it, and nobody can bring it back. If you mean it, type its name.`
    : options.warning ?? `${name} has a secret, which nobody can bring back. `;
  const buttons = h('span.buttons', sure, button('Keep it', () => around.replaceChildren()));
  fill(around, h('div.message.warn', { role: 'alert' }, why, isRealm && typed, buttons));
  (isRealm ? typed : sure).focus();
}
