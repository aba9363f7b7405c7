// @ts-check
// A new person, with a first password that is shown once.
import { accountUrl, to } from '../address.js';
import { ask, path } from '../api.js';
import { field, fill, h, link, message } from '../dom.js';
import { newSecret, shownOnce } from '../secret.js';

/** @returns {import('../main.js').Screen} */
export function newUser() {
  const input = (/** @type {Record<string, any>} */ more = {}) => h('input', { autocomplete: 'off', ...more });
  const [name, given, family, mail] = [input({ required: true, spellcheck: 'false' }), input(), input(),
    input({ type: 'email' })];
  const said = h('div');
  const form = h('form.sheet.detail.narrow', { onsubmit: create }, field('User name', name), field('Given name', given),
    field('Family name', family), field('Email', mail), said, h('div', h('button.main', 'Create')));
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
      await ask(path('users', id), { method: 'PUT', body: { username: id, userpassword: password, pwdReset: 'true',
        ...attributes }, isNew: true });
      fill(place,
        h('div.sheet.detail.narrow', shownOnce(`The password of ${id}`, password),
          h('p', 'It must be changed at the first login: ', h('span.id', accountUrl())),
          h('p', link(`Open ${id}`, to(['users', id])))));
    } catch (error) {
      const isTaken = /** @type {any} */ (error).status === 412;
      fill(said, message('no', isTaken ? `There is already a user ${id}.` : /** @type {Error} */ (error).message));
    }
  }
  return { title: 'New user', hint: link('Users', to(['users'])), content: [place] };
}
