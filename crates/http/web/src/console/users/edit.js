// @ts-check
// Name, addresses and groups of a user.
import { go, to } from '../address.js';
import { ask, path } from '../api.js';
import { attempt, field, h, link, submitted } from '../dom.js';
import { listing } from '../effects.js';
import { picker, rows, text } from '../fields.js';
import { changeMemberships, confirmMemberships, without } from '../groups/members.js';
import { notice } from '../notice.js';
import { of } from './holdings.js';

/** Labels by attribute. */
const LABELS = { givenName: 'Given name', sn: 'Family name', cn: 'Full name', mail: 'Email', telephoneNumber: 'Phone' };

/** @param {string} name @returns {Promise<import('../main.js').Screen>} */
export async function editUser(name) {
  const place = path('users', name);
  const [{ data: user }, memberships] = await Promise.all([ask(place), of(name, 'groups')]);
  const inputs = Object.entries(LABELS).map(([attribute, label]) =>
    ({ attribute, label, input: h('input', { value: user[attribute]?.[0] ?? '', autocomplete: 'off' }) }));
  const before = memberships.map(({ _id, groupname }) => groupname ?? _id);
  const groups = rows({ title: 'Groups', noun: 'Group', hint: 'Groups give privileges and access to APIs.' }, before,
    (group) => text('Group', picker('groups', group)));
  const said = h('div');
  const save = attempt(said, async () => {
    // Only what has changed is written, and further values of an attribute stay.
    const changed = inputs.filter(({ attribute, input }) => input.value.trim() !== (user[attribute]?.[0] ?? ''));
    const body = Object.fromEntries(changed.map(({ attribute, input }) =>
      [attribute, [input.value.trim(), ...user[attribute]?.slice(1) ?? []].filter(Boolean)]));
    const after = groups.read('groups', new Map()).filter(Boolean);
    const joined = without(after, before);
    const left = without(before, after);

    const effect = listing(`Unless a subgroup still gives them, ${name} loses the privileges and the access of these groups`, left);
    await confirmMemberships([...joined, ...left], { title: 'Save this change?', effects: effect ? [effect] : [], action: 'Save' });

    if (changed.length) await ask(place, { method: 'PUT', body, revision: '*' });
    if (joined.length + left.length > 0) await changeMemberships(name, joined, left);
    notice(`${name} is saved.`);
    go(to(['users', name]));
  });
  const form = h('form.sheet.detail.narrow', { onsubmit: submitted(save) },
    inputs.map(({ label, input }) => field(label, input)), groups.element, said, h('div', h('button.main', 'Save')));
  const all = link('All attributes', to(['edit', 'users', name]), 'button');
  return { title: `Edit ${name}`, above: link(name, to(['users', name])), actions: [all], content: [form] };
}
