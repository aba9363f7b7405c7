// @ts-check
// Keys of the cluster: their use, and the dates of their rotation.
import { go, realm } from './address.js';
import { act, ask, noneIf, path, query } from './api.js';
import { screenOf } from './catalogue.js';
import { attempt, button, field, h, link, message, moment, span, table } from './dom.js';
import { notice } from './notice.js';
import { may } from './rights.js';

const MAPPINGS = 'global-config/secrets/stores/KeyStoreSecretStore/default-keystore/mappings';
const OWN = 'realm-config/secrets/mappings';

/** Uses by the part of a label that tells them. */
const USES = {
  'stateless.signing': 'JWT access tokens',
  'oidc.signing': 'ID tokens',
  'oidc.decryption': 'Encrypted requests',
  'authenticity.signing': 'The server’s own state',
};

/** @param {string} label */
function useOf(label) {
  const [part, use] = Object.entries(USES).find(([known]) => label.includes(known)) ?? [label, label];
  return [use, label.split(`${part}.`)[1]].filter(Boolean).join(', ');
}

/** @param {string} alias @param {boolean} isActive @param {any[]} steps of the label's rotation */
function life(alias, isActive, steps) {
  const made = /-(\d{10})$/.exec(alias)?.[1];
  const starts = !isActive && steps.find(({ aliases }) => aliases[0] === alias);
  const ends = steps.find(({ aliases }) => !aliases.includes(alias));
  const dates = [['made', made], ['in use from', starts?.at], ['to be removed', ends?.at]].filter(([, at]) => at);
  return h('div', h('span.id', alias), ' ', isActive ? h('span.mark.yes', 'in use') : h('span.mark.off', 'accepted'),
    h('div.hint', dates.map(([what, at]) => `${what} ${moment(at * 1000)}`).join('; ')));
}

/** @returns {Promise<import('./main.js').Screen>} */
export async function keys() {
  const hasOwn = realm() !== '/' && Boolean((await query(OWN).catch(noneIf(404)))?.result.length);
  const area = hasOwn ? 'configuration' : 'cluster';
  if (!may(area)) {
    return { title: 'Keys', content: [message('note', 'This realm uses the keys of the cluster. Administrators of the top-level realm rotate them.')] };
  }

  const mayRotate = may(area, 'modify');
  const collection = hasOwn ? OWN : MAPPINGS;
  const [mappings, rotations] = await Promise.all([query(collection), act(collection, 'rotations')]);
  const said = h('div');
  const amount = (/** @type {number} */ value) => h('input.number', { type: 'number', min: 0, required: true, value });
  const [hours, days] = [amount(24), amount(30)];
  const rows = mappings.result.map(({ _id, aliases }) => {
    const steps = rotations.result.filter((/** @type {any} */ step) => step.secretId === _id);
    const rotate = attempt(said, async () => {
      if (!hours.reportValidity() || !days.reportValidity()) return;
      const body = { publishSeconds: hours.valueAsNumber * 3600, keepSeconds: days.valueAsNumber * 86400 };
      const effects = [
        `A new key takes over in ${span(body.publishSeconds)}. Clients that have not fetched it by then fail.`,
        `The current key is removed ${span(body.keepSeconds)} later. Whatever it has signed or encrypted is then invalid.`,
      ];
      const confirm = { title: `Rotate the key for ${useOf(_id)}?`, effects, action: 'Rotate' };
      const { data } = await ask(path(collection, _id), { query: { _action: 'rotate' }, body, confirm });
      notice(`${useOf(_id)}: the new key takes over on ${moment(data.steps[0].at * 1000)}.`);
      go(location.href);
    });
    return [
      link(useOf(_id), screenOf(collection, _id)),
      aliases.map((/** @type {string} */ alias) => life(alias, alias === aliases[0], steps)),
      steps.length ? 'Under way' : mayRotate && button('Rotate', rotate, { 'aria-label': `Rotate ${useOf(_id)}` }),
    ];
  });
  return {
    title: 'Keys',
    hint: hasOwn ? `Signing keys of ${realm()}` : 'Keys of the cluster',
    content: [
      mayRotate && h('div.sheet.ask',
        field('Hours until a new key takes over', hours, 'Clients need time to fetch it.'),
        field('Days to keep the old key after that', days, 'At least as long as your tokens live.')),
      said,
      h('div.sheet.rows', table(['Used for', 'Keys', 'Rotation'], rows)),
    ],
  };
}
