// @ts-check
// Explains whether a client would get a scope of an API, or whether a request would pass its gateway.
import { ask, path } from '../api.js';
import { CLIENTS } from '../clients/settings.js';
import { attempt, field, fill, h, select, submitted } from '../dom.js';
import { idInput, picker } from '../fields.js';
import { explained } from '../policies/answer.js';
import { actsFor } from './rules.js';

/** @typedef {{ client?: string, user?: string, scope?: string, address?: string, method?: string, path?: string }} Question */

/** @param {string} api @param {Question & { token?: string }} question */
export async function explain(api, { scope, ...question }) {
  const body = { ...question, scopes: scope && [scope] };
  return (await ask(path('apis', api), { query: { _action: 'explain' }, body })).data;
}

/**
 * Explains one scope in the terms of access rules, unless a hand-written policy decides.
 * @param {import('./rules.js').Api} api @param {Question} question @param {any} row
 */
function ofScope({ name, access }, { client, user }, row) {
  const [caller, scope] = [`${client}${user ? ` for ${user}` : ''}`, row.resource.slice(`api://${name}/`.length)];
  const nodes = explained(`${caller}: ${scope}`, row, 'GRANT', null);
  if (row.deciding?.GRANT?.length || row.policies.some((/** @type {any} */ one) => !one.policy.includes('/'))) return nodes;
  const own = access.filter((rule) => rule.client === client);
  const rules = own.map((rule) => `${rule.scopes.join(', ')} for ${actsFor(rule)}`).join('; ');
  const text = `No rule gives ${caller} the scope ${scope}. ${rules ? `Its rules have: ${rules}.` : 'It has no rule.'}`;
  return h('div.answer.no', h('h2', `${caller}: ${scope}`), h('strong', 'Not allowed'), h('span', text));
}

/** @param {import('./rules.js').Api} api */
export function why(api) {
  const optional = { placeholder: 'optional' };
  const inputs = {
    client: picker(CLIENTS),
    user: Object.assign(picker('users'), optional),
    scope: select('', Object.keys(api.scopes).map((one) => [one, one])),
    address: idInput('', optional),
  };
  const request = idInput('', { placeholder: 'GET /items/7' });
  const token = idInput('', optional);
  const result = h('div', { tabindex: -1 });

  async function submit() {
    await attempt(result, async () => {
      /** @type {Question} */
      const typed = Object.fromEntries(Object.entries(inputs).map(([name, { value }]) => [name, value.trim() || undefined]));
      const [, method, target] = /^(?:([^\s/]+)\s+)?(.*)$/.exec(request.value.trim()) ?? [];
      const sender = token.value.trim() ? { token: token.value } : { ...typed, scope: undefined };
      const question = target || token.value.trim() ? { ...sender, method, path: target } : typed;
      const { check, explanations = [] } = await explain(api.name, question);
      const verdict = check && h(`div.answer.${check.status === 200 ? 'yes' : 'no'}`, h('h2', request.value),
        h('strong', check.status === 200 ? 'Passes' : `Denied with ${check.status}`), h('span', check.message));
      fill(result, verdict, explanations.flatMap((/** @type {any} */ row) => ofScope(api, typed, row)));
    })();
    result.focus();
  }

  const element = h('section.sheet', { 'aria-label': 'Why?' },
    h('h2.title', 'Why?'),
    h('form.ask', { onsubmit: submitted(submit) },
      field('Client', inputs.client), field('User', inputs.user), field('IP address', inputs.address),
      field('Or a token', token), field('Scope', inputs.scope), field('Or a request', request),
      h('button.main', 'Explain')),
    result);
  /** @param {Question} question */
  function show({ client = '', user = '', scope = inputs.scope.value, method, path: target }) {
    [inputs.client.value, inputs.user.value, inputs.scope.value] = [client, user, scope];
    [inputs.address.value, token.value, request.value] = ['', '', target ? `${method} ${target}` : ''];
    submit();
  }
  return { element, show };
}
