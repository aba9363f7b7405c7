// @ts-check
// A change to a policy, tried before it is saved.
import { act, ask, path } from '../api.js';
import { parsed } from '../controls.js';
import { attempt, button, field, fill, h, message } from '../dom.js';
import { may } from '../rights.js';
import { saver } from '../save.js';
import { explained, isAllowed } from './answer.js';
import { named } from './question.js';
import { turned } from './saved.js';

/** Members that the server writes. */
const WRITTEN = ['_id', '_rev', 'createdBy', 'creationDate', 'lastModifiedBy', 'lastModifiedDate'];

/** The policy with one more client that it is for. @param {any} policy @param {string} client */
function lettingIn(policy, client) {
  const own = named(client);
  const others = policy.subject?.type === 'OR' ? policy.subject.subjects : [policy.subject].filter(Boolean);
  return { ...policy, subject: others.length ? { type: 'OR', subjects: [...others, own] } : own };
}

/**
 * @param {HTMLElement} place
 * @param {object} options
 * @param {string} options.policy
 * @param {import('./question.js').Question} options.question
 * @param {string} options.action
 * @param {string} options.client to be let in, or nothing
 * @param {any} options.before the answer without the change
 */
export async function draft(place, { policy: name, question, action, client, before }) {
  const read = async () => (await ask(path('policies', name))).data;
  const stored = await read();
  const content = Object.fromEntries(Object.entries(stored).filter(([member]) => !WRITTEN.includes(member)));
  const proposal = client ? lettingIn(content, client) : content;
  const area = h('textarea.id', { rows: 8, spellcheck: 'false', value: JSON.stringify(proposal, null, 2) });
  const answer = h('div');

  const tryOut = attempt(answer, async () => {
    const body = { ...question, policies: [parsed(area.value)], keepStored: true, explain: true };
    const [row] = await act('policies', 'whatif', body);
    const isSame = isAllowed(row, action) === isAllowed(before, action);
    const title = `With your change – nothing is saved${isSame ? ', and the answer is the same' : ''}`;
    fill(answer, await turned(question.application, body.policies), explained(title, row, action, null));
  });
  const write = saver(place, read, async (body, revision) => {
    await ask(path('policies', name), { method: 'PUT', body, revision });
    fill(place, message('yes', `${name} is saved. Ask again to see it decide.`));
  });
  const { createdBy, creationDate } = stored;
  const save = attempt(answer, () => write({ ...parsed(area.value), createdBy, creationDate }, stored));

  const buttons = h('div.buttons', button('Try it', tryOut, { class: 'main' }), may('policies', 'modify') && button(`Save ${name}`, save));
  fill(place, h('div.detail', field(`Change ${name}`, area), buttons), answer);
  if (client) tryOut();
  else area.focus();
}
