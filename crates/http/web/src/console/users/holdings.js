// @ts-check
// What belongs to a user and can be taken away: connected applications and second factors.
import { ask, noneIf, path, query } from '../api.js';
import { attempt, button, fill, h, message, moment } from '../dom.js';
import { card } from '../page.js';

/** @typedef {import('../dom.js').Child} Child */
/**
 * @typedef {object} Holding
 * @property {string} collection
 * @property {string} id
 * @property {Child[]} text
 * @property {string} verb on the button
 * @property {string} title of the confirmation
 * @property {string} effect
 * @property {string} done
 */

/** Second factors by the name of their collection. */
const FACTORS = {
  oath: 'Codes from an app',
  webauthn: 'Passkeys and security keys',
  push: 'Confirming on a phone',
  binding: 'Bound phones',
};

/** @param {string} name */
const below = (name) => `users/${encodeURIComponent(name)}`;

/**
 * A collection of a user; empty if one may not see it.
 * @param {string} name @param {string} what
 * @returns {Promise<any[]>}
 */
export async function of(name, what) {
  const page = await query(`${below(name)}/${what}`).catch(noneIf(403, 404));
  return page?.result ?? [];
}

/** @param {string} title @param {string} none @param {boolean} mayRemove @param {Holding[]} all */
function section(title, none, mayRemove, all) {
  const said = h('div');
  const row = (/** @type {Holding} */ { collection, id, text, verb, title, effect, done }) => {
    const confirm = { title, effects: [effect, 'This cannot be undone.'], action: verb };
    const remove = attempt(said, async () => {
      const { milliseconds } = await ask(path(collection, id), { method: 'DELETE', confirm });
      item.remove();
      fill(said, message('yes', `${done}, in ${milliseconds} ms.`));
    });
    const item = h('li', h('div', text), mayRemove && button(verb, remove, { 'aria-label': `${verb} ${id}` }));
    return item;
  };
  const content = all.length ? h('ul.items', all.map(row)) : h('p.hint', none);
  return card(title, said, content);
}

/** @param {string} name @param {boolean} mayRemove */
export async function applications(name, mayRemove) {
  const all = await of(name, 'oauth2/applications');
  const scopes = (/** @type {any} */ one) => Object.keys(one.scopes ?? {}).map((scope) => h('span.tag', scope));
  return section('Connected applications', 'No application holds a token for this account.', mayRemove, all.map((one) => ({
    collection: `${below(name)}/oauth2/applications`,
    id: one._id,
    text: [h('b', one.name ?? one._id), ' ', ...scopes(one), one.expiryDateTime && h('div.hint', `until ${moment(one.expiryDateTime)}`)],
    verb: 'Withdraw',
    title: `Withdraw the access of ${one.name ?? one._id}?`,
    effect: `Its tokens for ${name} end now.`,
    done: `${one._id} holds nothing of ${name} any more, on all nodes`,
  })));
}

/** @param {string} name @param {boolean} mayRemove */
export async function factors(name, mayRemove) {
  const all = await Promise.all(Object.entries(FACTORS).map(async ([kind, title]) => {
    const devices = await of(name, `devices/2fa/${kind}`);
    return devices.map((one) => ({
      collection: `${below(name)}/devices/2fa/${kind}`,
      id: one._id,
      text: [h('b', one.deviceName ?? one.name ?? title), h('div.hint', title)],
      verb: 'Remove',
      title: `Remove this second factor of ${name}?`,
      effect: `${name} can no longer sign in with it. Whoever knows the password may be able to set up another.`,
      done: 'It is removed: the next login offers to set up another',
    }));
  }));
  return section('Second factors', 'None is set up.', mayRemove, all.flat());
}
