// @ts-check
// The server's plan for a write of an API, a client, a team or a restriction. It has the same lines as `quorate plan`.
import { ask, Refused } from './api.js';
import { h, message, withCode } from './dom.js';

/** @typedef {{ text: string }} Line */
/**
 * @typedef {object} Plan
 * @property {(Line & { effect: string })[]} effects
 * @property {string[]} notAnalyzed
 * @property {{ index: number, message: string }[]} failingTests
 * @property {Line[]} dependents
 * @property {Line[]} restrictions
 * @property {string[]} warnings
 */
/** @typedef {{ details: import('./dom.js').Child[], needsConfirmation: boolean }} Preview */

/** Number of lines that a section shows at first. */
const SHOWN_LINES = 8;

/** With these statuses, the server reports that it would reject the write itself. */
const REJECTIONS = [400, 409];

/** @param {string} path below the realm */
export const hasPlan = (path) => /^(apis|teams|restrictions|realm-config\/agents\/OAuth2Client)\/[^/]+$/.test(path);

/** @param {Line[]} lines */
const texts = (lines) => lines.map(({ text }) => text);

/** @param {import('./page.js').Tone} tone @param {string} title @param {string[]} lines */
function section(tone, title, lines) {
  const items = lines.map((line) => h('li', withCode(line)));
  const rest = items.slice(SHOWN_LINES);

  return items.length > 0 && h(`section.message.plan.${tone}`, { 'aria-label': title },
    h('b', title),
    h('ul', items.slice(0, SHOWN_LINES)),
    rest.length > 0 && h('details.more', h('summary', `${rest.length} more`), h('ul', rest)));
}

/** A change that only grants what the user has entered needs no confirmation. @param {Plan} plan */
const needsConfirmation = ({ effects, failingTests, dependents, restrictions }) =>
  effects.some(({ effect }) => effect !== 'gains' || restrictions.length > 0) || failingTests.length + dependents.length > 0;

/** @param {Plan} plan */
const sections = ({ effects, notAnalyzed, failingTests, dependents, restrictions, warnings }) => [
  effects.length + notAnalyzed.length + dependents.length === 0 && h('p', 'Nobody gains or loses access.'),
  section('note', 'Effect on access', texts(effects)),
  section('no', 'Tests that would fail', failingTests.map((test) => `Test ${test.index + 1}: ${test.message}`)),
  section('warn', 'Other objects that are affected', texts(dependents)),
  section('warn', 'Restrictions that still apply', texts(restrictions)),
  section('warn', 'Warnings', warnings),
  section('note', 'Changes whose effect is not analyzed', notAnalyzed),
];

/** @param {Refused} error */
function failure(error) {
  const cause = error.status === 503 ? 'It is busy, has no quorum, or waits for the end of an upgrade.' : error.message;

  return message('warn',
    h('p', 'The server could not plan this change. ', withCode(cause)),
    h('p', 'You can still make it, but its effect is unknown, and no tests were run.'));
}

/**
 * Plans an update or a deletion. It fails only if the write would be invalid.
 * @param {string} path @param {import('./api.js').Request} request
 * @returns {Promise<Preview>}
 */
export async function preview(path, { method, body, query, version }) {
  const change = method === 'DELETE' ? { delete: true } : { object: body };

  try {
    const { data: plan } = await ask(path, { query: { ...query, _action: 'plan' }, body: change, version });
    return { details: sections(plan), needsConfirmation: needsConfirmation(plan) };
  } catch (error) {
    if (!(error instanceof Refused) || REJECTIONS.includes(error.status)) throw error;
    return { details: [failure(error)], needsConfirmation: true };
  }
}
