// @ts-check
// The forms of policies, policy sets and resource types.
import { anyOf, control, ofPart, oneOf } from '../controls.js';
import { field, fill, h, select } from '../dom.js';
import { objectsOf } from '../references.js';
import { conditionTree, subjectTree } from './policy-tree.js';
import { LINES, schemaOf } from './schema.js';

/** @typedef {import('../controls.js').Control} Control */

/** @param {{ _id: string, name: string }[]} objects */
const names = (objects) => Object.fromEntries(objects.map(({ _id, name }) => [_id, name]));

/** @param {Record<string, boolean>} [stored] @returns {Control} */
function actionNames(stored = {}) {
  const { input, read } = control(LINES, Object.keys(stored), '');
  return { input, read: () => Object.fromEntries(read().map((/** @type {string} */ name) => [name, stored[name] ?? true])) };
}

export const resourceType = () => schemaOf({
  name: ['Name'],
  description: ['Description'],
  patterns: ['Patterns', { ...LINES, description: 'The resources that policies can name, one per line. * is a wildcard.' }],
  actions: ['Actions', { control: actionNames, description: 'One per line, such as GET. Scopes have the action GRANT.' }],
});

export const policySet = async () => schemaOf({
  name: ['Name'],
  description: ['Description'],
  resourceTypeUuids: ['Resource types', { control: anyOf(names(await objectsOf('resourcetypes'))) }],
  resourceComparator: ['Resource matching', {
    control: oneOf({
      '': 'URLs with wildcards',
      'com.sun.identity.entitlement.ExactMatchResourceName': 'Exact IDs',
      'com.sun.identity.entitlement.RegExResourceName': 'Regular expressions',
    }),
  }],
});

/** The policy set decides which resource types are offered, and the resource type which actions. */
export async function policy() {
  const [sets, types] = await Promise.all([objectsOf('applications'), objectsOf('resourcetypes')]);
  let [set, type] = [h('select'), h('select')];

  /** @param {string} [stored] @returns {Control} */
  function setControl(stored) {
    const chosen = oneOf(names(sets))(stored);
    set = chosen.input;
    return chosen;
  }

  /** @param {string} [stored] @returns {Control} */
  function typeControl(stored) {
    const offered = () => {
      const ids = sets.find(({ _id }) => _id === set.value)?.resourceTypeUuids ?? [];
      return oneOf(names(types.filter(({ _id }) => ids.includes(_id))));
    };
    const chosen = offered()(stored);
    type = chosen.input;
    set.addEventListener('change', () => {
      fill(type, [...offered()(null).input.options]);
      type.selectedIndex = 0;
      type.dispatchEvent(new Event('change'));
    });
    return chosen;
  }

  /** @param {Record<string, boolean>} [stored] @returns {Control} */
  function actionsControl(stored = {}) {
    const cells = h('div.cells');
    const draw = (kept = {}) => {
      const actions = Object.keys({ ...types.find(({ _id }) => _id === type.value)?.actions, ...kept });
      fill(cells, actions.map((name) =>
        field(name, select(String(stored[name] ?? ''), [['', 'Not set'], ['true', 'Allow'], ['false', 'Deny']], { name }))));
    };
    type.addEventListener('change', () => draw());
    draw(stored);
    const chosen = () => [...cells.querySelectorAll('select')].filter(({ value }) => value);
    const read = () => Object.fromEntries(chosen().map(({ name, value }) => [name, value === 'true']));
    return { input: h('fieldset', cells), read };
  }

  return schemaOf({
    name: ['Name'],
    description: ['Description'],
    applicationName: ['Policy set', { required: true, control: setControl }],
    resourceTypeUuid: ['Resource type', { required: true, control: typeControl }],
    resources: ['Resources', { ...LINES, description: 'One per line. Each must fit a pattern of the resource type.' }],
    active: ['Active', { type: 'boolean' }],
    actionValues: ['Actions', { required: true, control: actionsControl, description: 'A denial overrides other policies.' }],
    subject: ['Subjects', { control: (value) => ofPart(subjectTree(value)) }],
    condition: ['Conditions', { control: (value) => ofPart(conditionTree(value)) }],
  });
}
