// @ts-check
// A new person, with a first password that is shown once, or with an invitation by email.
import { to } from '../address.js';
import { ask, path } from '../api.js';
import { field, fill, h, link, message, tick } from '../dom.js';
import { accountUrl } from '../public-url.js';
import { newSecret, shownOnce } from '../secret.js';

/** @param {string} id */
const invite = (id) => ask(path('users', id), { query: { _action: 'invite' }, body: {} }).then(
  ({ data }) => message('yes', `${id} is created. The invitation is on its way to ${data.sentTo}.`),
  (error) => message('warn', `${id} is created, but not invited. ${error.message}`));

/** @returns {import('../main.js').Screen} */
export function newUser() {
  const input = (/** @type {Record<string, any>} */ more = {}) => h('input', { autocomplete: 'off', ...more });
  const [name, given, family, mail] = [input({ required: true, spellcheck: 'false' }), input(), input(),
    input({ type: 'email' })];
  const isInvited = h('input', { type: 'checkbox', onchange: () => mail.toggleAttribute('required', isInvited.checked) });
  const said = h('div');
  const form = h('form.sheet.detail.narrow', { onsubmit: create }, field('User name', name), field('Given name', given),
    field('Family name', family), field('Email', mail),
    tick('Send an invitation: the user sets a password by a link', isInvited), said, h('div', h('button.main', 'Create')));
  const place = h('div', form);

  /** @param {SubmitEvent} event */
  async function create(event) {
    event.preventDefault();
    const [id, password] = [name.value.trim(), newSecret().slice(0, 16)];
    const told = { givenName: given.value.trim(), sn: family.value.trim(), mail: mail.value.trim(),
      cn: `${given.value} ${family.value}`.trim() };
    const attributes = Object.fromEntries(
      Object.entries(told).filter(([, value]) => value).map(([attribute, value]) => [attribute, [value]])
    );
    try {
      // Nobody learns the password of an invited user.
      await ask(path('users', id), { method: 'PUT', body: { username: id, userpassword: password, pwdReset: 'true',
        ...attributes }, isNew: true });
      const result = isInvited.checked
        ? await invite(id)
        : [shownOnce(`The password of ${id}`, password), h('p', 'It must be changed at the first login: ', h('span.id', accountUrl()))];
      fill(place, h('div.sheet.detail.narrow', result, h('p', link(`Open ${id}`, to(['users', id])))));
    } catch (error) {
      const isTaken = /** @type {any} */ (error).status === 412;
      fill(said, message('no', isTaken ? `There is already a user ${id}.` : /** @type {Error} */ (error).message));
    }
  }
  return { title: 'New user', above: link('Users', to(['users'])), content: [place] };
}
