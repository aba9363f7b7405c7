// @ts-check
// The tokens that a client holds, and the button that ends them.
import { ask, path } from '../api.js';
import { attempt, button, fill, h, message } from '../dom.js';
import { card } from '../page.js';
import { mayChange } from '../rights.js';
import { CLIENTS } from './settings.js';

/** @param {string} id */
export function tokens(id) {
  const place = `${path(CLIENTS, id)}/tokens`;
  const [held, said] = [h('div'), h('div')];
  const count = attempt(held, async () => {
    const { data } = await ask(place);
    fill(held, `Access tokens: ${data.accessTokens}. Refresh tokens: ${data.refreshTokens}.`);
  });
  const end = attempt(said, async () => {
    const confirm = {
      title: `End all tokens of ${id}?`,
      effects: ['Its requests fail until it gets new tokens, and its users must sign in to it again. This cannot be undone.'],
      action: 'End all tokens',
    };
    const { milliseconds } = await ask(place, { method: 'DELETE', confirm });
    fill(said, message('yes', `All tokens of ${id} ended on all nodes, in ${milliseconds} ms. It can ask for new ones.`));
    await count();
  });
  count();

  const actions = [mayChange('clients', id) && button('End all its tokens', end, { class: 'danger' })];
  return card({ title: 'Tokens', actions }, h('div', held, h('div.hint', 'JWT access tokens cannot be counted, but they end too.')), said);
}
