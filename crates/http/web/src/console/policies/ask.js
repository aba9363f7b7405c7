// @ts-check
// Who may do this, why, and what would a change do? The question is part of the address, so it can be kept and sent.
import { keep, parameter, to } from '../address.js';
import { why } from '../apis/why.js';
import { act, query } from '../api.js';
import { attempt, button, field, fill, h, link, select, submitted } from '../dom.js';
import { may } from '../rights.js';
import { explained, isAllowed } from './answer.js';
import { draft } from './draft.js';
import { ASKERS, environment, subject } from './question.js';
import { showSaved, store } from './saved.js';

/** Policy sets that every realm has. */
const SHIPPED = ['iPlanetAMWebAgentService', 'oauth2Scopes', 'sunAMDelegationService'];

/** @returns {Promise<import('../main.js').Screen>} */
export async function ask() {
  const [{ result: sets }, { result: types }, { result: apis }] = await Promise.all([
    query('applications', { size: 500 }),
    query('resourcetypes', { size: 500 }).catch(() => ({ result: [] })),
    query('apis', { fields: 'name,scopes,access' }).catch(() => ({ result: [] })),
  ]);
  const names = sets.map(({ name }) => name);
  const first = names.find((name) => !SHIPPED.includes(name)) ?? names[0] ?? '';

  const text = (/** @type {string} */ name, more = {}) =>
    h('input.id', { value: parameter(name), autocomplete: 'off', spellcheck: 'false', ...more });
  const set = select(parameter('set') || first, names.map((name) => [name, name]), { onchange: offer });
  const asker = select(parameter('as') || 'client', ASKERS, { 'aria-label': 'Kind', onchange: offer });
  const who = text('who', { 'aria-label': 'Who' });
  const action = h('select');
  const what = text('what', { required: true });
  const circumstances = text('with', { placeholder: 'ip=10.0.0.7' });
  const now = h('section.sheet', { 'aria-label': 'As it is now', 'aria-live': 'polite' });
  const then = h('section.sheet', { 'aria-label': 'With your change', 'aria-live': 'polite' });
  const both = h('div.two', { hidden: true }, now, then);
  const [saved, ofApi] = [h('div'), h('div')];
  const check = attempt(saved, () => showSaved(saved, set.value));
  set.addEventListener('change', check);

  /** Shows the actions, and an example of a resource, that the types of the set know. */
  function offer() {
    const uuids = sets.find(({ name }) => name === set.value)?.resourceTypeUuids ?? [];
    const own = types.filter(({ uuid }) => uuids.includes(uuid));
    const actions = [...new Set(own.flatMap((type) => Object.keys(type.actions)))];
    const chosen = action.value || parameter('action');
    fill(action, actions.map((name) => h('option', { value: name, selected: name === chosen }, name)));
    what.placeholder = own[0]?.patterns[0] ?? '';
    who.hidden = asker.value === 'me';
    // An API's rules name a client and a user together, which the form for policies cannot.
    const api = apis.find(({ name }) => name === set.value);
    fill(ofApi, api && why(api).element);
  }

  const answer = attempt(now, async () => {
    // Tokens get into no address.
    const named = asker.value === 'session' ? '' : who.value;
    const told = { set: set.value, as: asker.value, who: named, what: what.value, action: action.value };
    for (const [name, value] of Object.entries({ ...told, with: circumstances.value })) keep(name, value);
    both.hidden = false;
    then.hidden = true;
    const question = {
      resources: [what.value.trim()],
      application: set.value,
      subject: subject(asker.value, who.value.trim()),
      environment: environment(circumstances.value),
    };
    const [before] = await act('policies', 'explain', question);
    const client = ['client', 'user'].includes(asker.value) ? who.value.trim() : '';
    const change = (/** @type {string} */ policy, /** @type {boolean} */ letsIn) => {
      then.hidden = false;
      const options = { policy, question, action: action.value, client: letsIn ? client : '', before };
      attempt(then, () => draft(then, options))();
    };
    const claims = question.subject?.claims;
    const kept = { claims, resource: told.what.trim(), action: told.action, environment: question.environment };
    const save = attempt(saved, () => store(told.set, { ...kept, expected: isAllowed(before, told.action) }, true).then(check));
    fill(now, explained('As it is now', before, action.value, { client, change }),
      claims && may('policies', 'modify') && h('div.detail', button('Keep this question and answer', save)));
    await check();
  });

  offer();
  if (what.value) answer();
  else if (set.value) check();
  const form = h('form.sheet.ask', { onsubmit: submitted(answer) },
    field('Policy set', set),
    h('div.field', h('span.label', 'Who asks'), h('div.pair', asker, who)),
    field('To do what', action),
    field('Resource', what),
    field('Environment', circumstances),
    h('button.main', 'Ask'));
  return {
    title: 'Why is this allowed or denied?',
    hint: 'The address holds your question: keep it, or send it to somebody.',
    actions: [link('All policies', to(['list', 'policies']), 'button')],
    content: [form, both, ofApi, saved],
  };
}
