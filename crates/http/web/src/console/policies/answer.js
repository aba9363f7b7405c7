// @ts-check
// An explained decision: the answer first, then each policy with what it compared.
import { to } from '../address.js';
import { button, h, link, table } from '../dom.js';
import { may } from '../rights.js';

/** What can be tried with a policy. `client` is one that could be let in.
 * @typedef {{ change: (policy: string, letsIn: boolean) => void, client: string }} Trial */

/** @type {Record<string, [string, string]>} */
const VERDICTS = {
  applies: ['yes', 'Applies'],
  fault: ['no', 'Faulty'],
  conditionFails: ['no', 'Other circumstances'],
  subjectDiffers: ['no', 'Other users'],
  inactive: ['off', 'Switched off'],
  resourceDiffers: ['off', 'Other resource'],
};
/** The nearest miss stands first. */
const ORDER = Object.keys(VERDICTS);

/** @param {any} value */
const text = (value) => (typeof value === 'string' ? value : JSON.stringify(value));

/** All comparisons of a subject or condition. @param {any} step @returns {any[]} */
function comparisons(step) {
  if (!step) return [];
  const own = (step.compared ?? []).map((/** @type {any} */ one) => ({ ...one, fits: step.answer === 'satisfied' }));
  return [...own, ...(step.children ?? []).flatMap(comparisons)];
}

/** What would have to be another value. @param {any} change @returns {string} */
function difference(change) {
  /** @type {any[] | undefined} */
  const parts = change.allOf ?? change.anyOf;
  const inner = (/** @type {any} */ one) => ((one.allOf ?? one.anyOf)?.length > 1 ? `(${difference(one)})` : difference(one));
  if (parts) return parts.map(inner).join(change.allOf ? ' and ' : ' or ');
  if (change.active) return 'it were switched on';
  if (change.resource) return `the resource fitted ${change.resource.oneOf.join(', ')}`;
  const [first] = comparisons(change);
  if (!first) return change.type ?? '';
  return `${first.of} ${change.must === 'not hold' ? 'were not' : 'were'} ${text(first.wanted)}`;
}

/** @param {any} row @param {string} action */
export const isAllowed = (row, action) => row.actions[action] === true;

/** @param {any} policy @param {string} action @param {Trial | null} trial */
function details(policy, action, trial) {
  const { policy: name, resource, wouldHaveToDiffer: change } = policy;
  const [kind, verdict] = VERDICTS[policy.verdict] ?? ['off', policy.verdict];
  const patterns = resource.patterns.join(', ');
  const rows = [...comparisons(policy.subject), ...comparisons(policy.condition)].map((one) => [
    h('span.id', one.of),
    h('span.id', text(one.wanted)),
    h(`span.id.mark.${one.fits ? 'yes' : 'no'}`, one.found === null ? 'nothing' : text(one.found)),
  ]);
  const fits = resource.matched ? h('span.mark.yes', 'fits') : h('span.mark.off', 'another');
  // An access rule is changed with its API.
  const api = /^([^/]+)\/access\[\d+\]$/.exec(name)?.[1];
  return h('details',
    h('summary', h('b', name), ' ', h('span.hint.id', resource.matched ?? patterns), h(`span.mark.${kind}`, verdict)),
    h('div.why',
      table(['Compared', 'Policy wants', 'Request has'], [['Resource', h('span.id', patterns), fits], ...rows]),
      policy.fault && h('p', policy.fault),
      action in (policy.actions ?? {}) && h('p', `It says ${policy.actions[action] ? 'yes' : 'no'} to ${action}.`),
      change && h('p', 'It would apply if ', h('span.id', difference(change)), '.'),
      api ? h('div.buttons', link('Open the rules', to(['apis', api], { tab: 'access' }), 'button')) : h('div.buttons',
        trial?.client && policy.verdict === 'subjectDiffers'
          && button(`What if ${trial.client} were let in?`, () => trial.change(name, true)),
        trial && button('What if I change it?', () => trial.change(name, false)),
        may('policies') && link('Open', to(['edit', 'policies', name]), 'button'))));
}

/** Why the answer is what it is, in a sentence. @param {any} row @param {any[]} policies @param {string} action */
function reason(row, policies, action) {
  const deciding = row.deciding[action] ?? [];
  if (deciding.length) return ['By ', h('b', deciding.join(', ')), '.'];
  const advice = Object.keys(row.advices ?? {});
  if (advice.length) return [`It needs more first: ${advice.join(', ')}.`];
  if (row.advising?.length) return [h('b', row.advising.join(', ')), ' cannot read a value of the request.'];
  if (!policies.length) return ['This policy set has no policy yet.'];
  const nearest = policies.find((policy) => policy.wouldHaveToDiffer);
  if (!nearest) return [`No policy says yes to ${action} here.`];
  const change = difference(nearest.wouldHaveToDiffer);
  return [`No policy says yes to ${action}. Closest: `, h('b', nearest.policy), `, if ${change}.`];
}

/**
 * @param {string} title
 * @param {any} row of the answer of `explain`
 * @param {string} action
 * @param {Trial | null} trial
 */
export function explained(title, row, action, trial) {
  const policies = [...row.policies].sort((a, b) => ORDER.indexOf(a.verdict) - ORDER.indexOf(b.verdict));
  const allowed = isAllowed(row, action);
  const rows = policies.map((policy) => details(policy, action, trial));
  if (rows[0]) rows[0].open = true;
  return [
    h(`div.answer.${allowed ? 'yes' : 'no'}`,
      h('h2', title), h('strong', allowed ? 'Allowed' : 'Not allowed'), h('span', reason(row, policies, action))),
    ...rows,
    row.omitted > 0 && h('p.hint.detail', `${row.omitted} more policies are not shown.`),
  ];
}
