// @ts-check
// A new secret for a client, and the time for which the former one still works.
import { ask, path } from '../api.js';
import { confirmAction } from '../confirm.js';
import { attempt, button, Cancelled, fill, freshId, h, message, moment, span, tick } from '../dom.js';
import { managedWarning, sourceOf } from '../managed.js';
import { mayChange } from '../rights.js';
import { newSecret } from '../secret.js';
import { readBindingHolds } from '../teams/holds.js';
import { hasTimeLimit } from './credentials.js';
import { CLIENTS } from './settings.js';

const DAY_SECONDS = 86_400;

const FILE_ADVICE = 'If the file sets its secret, give the pipeline the new one, or write “secret: {keep: true}” in a file of version 2.';

/**
 * @typedef {object} Status
 * @property {string} revision of the client, which each action requires to be unchanged
 * @property {string | null} formerValidUntil
 * @property {boolean} canKeepFormer
 * @property {string[]} responseKeySettings settings with which the server signs or encrypts with the secret
 */

/** @param {string} label @param {string} hint @param {{ checked?: boolean, disabled?: boolean }} [state] */
function option(label, hint, state) {
  const description = h('span.hint', { id: freshId() }, hint);
  const input = h('input', { type: 'radio', name: 'overlap', required: true, ...state, 'aria-describedby': description.id });
  return { input, element: h('div.field', tick(label, input), description) };
}

/** Returns the choice of an overlap. If there can be none, nothing is preselected. @param {Status} status @param {number} seconds */
function keepOption({ canKeepFormer, responseKeySettings }, seconds) {
  const label = `Keep the current secret for ${seconds > 0 && seconds < DAY_SECONDS ? span(seconds) : 'one day'}`;
  if (seconds === 0) return option(label, 'An administrator holds formerSecretLifetime at 0. Ask one to rotate with an overlap.', { disabled: true });
  if (!canKeepFormer) return option(label, 'Available after an administrator has run “quorate cluster upgrade”.', { disabled: true });

  const hint = responseKeySettings.length > 0
    ? 'The client can still authenticate with it, but responses use only the new one. Tokens stay valid.'
    : 'Both secrets work while you deploy the new one. Tokens stay valid.';
  return option(label, hint, { checked: true });
}

/** A file's `secrets` keeps a second secret, and a rotation the former one. @param {string} until */
const otherSecret = (until) => (hasTimeLimit(until) ? 'former secret' : 'second secret');

/** @param {string} until */
const validity = (until) => (hasTimeLimit(until)
  ? `The former secret works until ${moment(until)}.`
  : 'A second secret works too, without a time limit. It ends when it is removed from the client’s “secrets”, or when it is ended here.');

/** @param {Status} status */
function effectsOf({ formerValidUntil, responseKeySettings }) {
  const effects = ['Every service that uses this client needs the new secret, which is shown only once.'];
  if (formerValidUntil) effects.push(`The ${otherSecret(formerValidUntil)}, from before the last rotation, stops working now.`);
  if (responseKeySettings.length > 0) {
    effects.push(`The server signs or encrypts responses with the secret (${responseKeySettings.join(', ')}), and uses the new `
      + 'one at once. Until the application has it, it cannot verify or decrypt them, so sign-in can fail with either choice.');
  }
  return effects;
}

/**
 * Returns the element that shows until when the former secret works, and the function that asks and then rotates.
 * @param {string} id @param {() => void} changed called after a secret was replaced or ended
 */
export function secretRotation(id, changed) {
  const place = `${path(CLIENTS, id)}/secret`;
  const element = h('div');
  let isRotating = false;

  const refresh = attempt(element, async () => show((await ask(place)).data));

  /** @param {Status} status */
  function show({ formerValidUntil, revision }) {
    if (!formerValidUntil) return fill(element);

    const secret = otherSecret(formerValidUntil);
    const problem = h('div');
    fill(element, message('warn', h('div.stack.close',
      h('p', validity(formerValidUntil)),
      mayChange('clients', id) && h('div', button(`End the ${secret}`, attempt(problem, () => endOther(secret, revision)))),
      problem)));
  }

  /** @param {string} secret in words @param {string} revision */
  async function endOther(secret, revision) {
    const confirm = {
      title: `End the ${secret} of ${id}?`,
      effects: ['Services that still use it get no new tokens. Tokens that were issued stay valid. This cannot be undone.'],
      action: `End the ${secret}`,
    };
    await ask(place, { query: { _action: 'endFormer' }, body: { revision }, confirm });

    fill(element, message('yes', `The ${secret} no longer works.`));
    changed();
  }

  async function confirmAndRotate() {
    const [{ data: status }, source, held] = await Promise.all([ask(place), sourceOf(path(CLIENTS, id)), readBindingHolds(CLIENTS, id)]);
    const overlap = Math.min(DAY_SECONDS, held.formerSecretLifetime ?? DAY_SECONDS);

    const keep = keepOption(status, overlap);
    const end = option('End the current secret now', 'For a leak: all tokens end, and the service fails until it has the new secret.');
    const fields = h('fieldset.stack', { 'aria-label': 'Current secret' }, keep.element, end.element);
    const details = [source && managedWarning(id, source, FILE_ADVICE)];
    await confirmAction({ title: `Replace the secret of ${id}?`, effects: effectsOf(status), details, fields, action: 'Create new secret' });

    const body = { secret: newSecret(), keepFormerSeconds: keep.input.checked ? overlap : 0, revision: status.revision };
    await ask(place, { query: { _action: 'rotate' }, body }).finally(refresh);
    changed();
    return body.secret;
  }

  /** Returns the new secret. A second rotation cannot start meanwhile: its result would replace this one on the page. */
  async function rotate() {
    if (isRotating) throw new Cancelled('Nothing was changed.');

    isRotating = true;
    return confirmAndRotate().finally(() => { isRotating = false; });
  }

  refresh();
  return { element, rotate };
}
