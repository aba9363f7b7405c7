// @ts-check
// Questions that are kept with a policy set, and the answers that a change turns.
import { to } from '../address.js';
import { act, ask, path } from '../api.js';
import { attempt, button, fill, h, link, message, table } from '../dom.js';
import { may } from '../rights.js';

/** @param {boolean} isAllowed */
const word = (isAllowed) => (isAllowed ? 'allowed' : 'not allowed');

/** @param {any} question */
const text = ({ claims, action, resource }) => `${claims.sub}: ${action} ${resource}`;

/** Returns a text that is the same for the same question. @param {any} question */
const identity = ({ claims, resource, action, environment }) =>
  JSON.stringify([resource, action, Object.entries(claims).sort(), Object.entries(environment).sort()]);

/** Keeps a question, or forgets it. @param {string} set @param {any} question @param {boolean} isKept */
export async function store(set, question, isKept) {
  const place = `${path('applications', set)}/questions`;
  const { questions, _rev } = (await ask(place)).data;
  const others = questions.filter((/** @type {any} */ one) => identity(one) !== identity(question));
  await ask(place, { method: 'PUT', body: { questions: isKept ? [...others, question] : others }, revision: _rev });
}

/** Shows the questions of a set with today's answers. @param {HTMLElement} place @param {string} set */
export async function showSaved(place, set) {
  const { result } = await act('policies', 'check', { application: set });
  const rows = result.map((/** @type {any} */ one) => {
    const pairs = Object.entries(one.environment).flatMap(([name, values]) => [values].flat().map((value) => `${name}=${value}`));
    const asked = { set, as: 'claims', who: JSON.stringify(one.claims), what: one.resource, action: one.action, with: pairs.join(' ') };
    const forget = attempt(place, () => store(set, one, false).then(() => showSaved(place, set)));
    return [
      link(text(one), to(['ask'], asked)),
      word(one.allowed),
      one.allowed === one.expected ? h('span.mark.yes', 'yes') : h('span.mark.no', 'no'),
      may('policies', 'modify') && button('Forget', forget, { 'aria-label': `Forget ${text(one)}` }),
    ];
  });
  fill(place, rows.length > 0
    && h('section.sheet.detail', h('h2', `Saved questions of ${set}`), table(['Question', 'Answer', 'As expected', ''], rows)));
}

/** Tells which saved questions get another answer. @param {string} set @param {any[]} policies */
export async function turned(set, policies) {
  /** @type {any[]} */
  const all = (await act('policies', 'check', { application: set, policies })).result;
  const rows = all.filter((one) => one.allowed !== one.allowedAfter).map((one) => h('li', `${text(one)} becomes ${word(one.allowedAfter)}`));
  return all.length > 0
    && h('div.detail', message(rows.length ? 'warn' : 'note', `This turns ${rows.length} of ${all.length} saved answers.`, h('ul', rows)));
}
