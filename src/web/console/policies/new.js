// @ts-check
// A new policy that allows something. Denials and conditions are added in its form afterwards.
import { go, to } from '../address.js';
import { act, query } from '../api.js';
import { attempt, field, fill, h, link, select, submitted, tick } from '../dom.js';
import { notice } from '../notice.js';
import { named } from './question.js';

/** @param {HTMLTextAreaElement} area */
const lines = (area) => area.value.split('\n').map((line) => line.trim()).filter(Boolean);

/** @returns {Promise<import('../main.js').Screen>} */
export async function newPolicy() {
  const [sets, types] = await Promise.all([query('applications', { size: 500 }), query('resourcetypes', { size: 500 })]);
  const name = h('input', { required: true, autocomplete: 'off' });
  const set = select('', sets.result.map((one) => [one.name, one.name]), { onchange: offerTypes });
  const type = h('select', { required: true, onchange: offerActions });
  const [resources, who] = [h('textarea.id', { required: true }), h('textarea.id', { required: true })];
  const [actions, said] = [h('div.buttons'), h('div')];

  function offerTypes() {
    const uuids = sets.result.find((one) => one.name === set.value)?.resourceTypeUuids ?? [];
    fill(type, types.result.filter(({ uuid }) => uuids.includes(uuid)).map((one) => h('option', { value: one.uuid }, one.name)));
    offerActions();
  }
  function offerActions() {
    const chosen = types.result.find(({ uuid }) => uuid === type.value);
    resources.placeholder = chosen?.patterns[0] ?? '';
    fill(actions, Object.keys(chosen?.actions ?? {}).map((value) => tick(value, h('input', { type: 'checkbox', value }))));
  }
  const create = attempt(said, async () => {
    const allowed = [...actions.querySelectorAll('input')].filter(({ checked }) => checked);
    if (!allowed.length) throw new Error('Tick what the policy allows.');
    const made = await act('policies', 'create', {
      name: name.value.trim(),
      active: true,
      applicationName: set.value,
      resourceTypeUuid: type.value,
      resources: lines(resources),
      actionValues: Object.fromEntries(allowed.map(({ value }) => [value, true])),
      subject: { type: 'OR', subjects: lines(who).map(named) },
    });
    notice(`${made.name} is created.`);
    go(to(['edit', 'policies', made.name]));
  });
  offerTypes();
  const form = h('form.sheet.detail.narrow', { onsubmit: submitted(create) },
    field('Name', name),
    h('div.columns', field('Policy set', set), field('Resource type', type)),
    field('Resources', resources, 'One a line'),
    h('fieldset', h('legend', 'Allows'), actions),
    field('For whom', who, 'Ids of clients or people that ask for tokens, one a line'),
    said,
    h('div.buttons', h('button.main', 'Create'), link('Another kind of policy', to(['new', 'policies']))));
  return { title: 'New policy', hint: link('Policies', to(['list', 'policies'])), content: [form] };
}
