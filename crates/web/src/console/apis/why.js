// @ts-check
// Explains whether a client would get a scope of an API.
import { ask, path } from '../api.js';
import { CLIENTS } from '../clients/settings.js';
import { attempt, field, fill, h, select, submitted } from '../dom.js';
import { idInput, picker } from '../fields.js';
import { explained } from '../policies/answer.js';

/** @typedef {{ client: string, user?: string, scope: string, address?: string }} Question */

/** @param {string} api @param {Question} question */
export async function explain(api, { client, user, scope, address }) {
  const body = { client, user, scopes: [scope], address };
  return (await ask(path('apis', api), { query: { _action: 'explain' }, body })).data;
}

/** @param {import('./rules.js').Api} api */
export function why({ name, scopes }) {
  const [client, user, address] = [picker(CLIENTS), picker('users'), idInput()];
  const scope = select('', Object.keys(scopes).map((one) => [one, one]));
  client.required = true;
  user.placeholder = address.placeholder = 'optional';
  const result = h('div', { tabindex: -1 });

  async function submit() {
    await attempt(result, async () => {
      const question = { client: client.value.trim(), user: user.value.trim() || undefined, scope: scope.value };
      const { explanations: [row] } = await explain(name, { ...question, address: address.value.trim() || undefined });
      const title = `${question.client}${question.user ? ` for ${question.user}` : ''}: ${question.scope}`;
      fill(result, explained(title, row, 'GRANT', null));
    })();
    result.focus();
  }

  const element = h('section.sheet', { 'aria-label': 'Why?' },
    h('h2.title', 'Why?'),
    h('form.ask', { onsubmit: submitted(submit) },
      field('Client', client), field('User', user), field('Scope', scope), field('IP address', address),
      h('button.main', 'Explain')),
    result);
  /** @param {Question} question */
  function show(question) {
    [client.value, user.value, scope.value, address.value] = [question.client, question.user ?? '', question.scope, ''];
    submit();
  }
  return { element, show };
}
