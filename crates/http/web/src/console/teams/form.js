// @ts-check
// The form that onboards or changes a team.
import { to } from '../address.js';
import { ask, noneIf, path } from '../api.js';
import { field, h, link } from '../dom.js';
import { editor } from '../editor.js';
import { idInput, optionalList, part, picker, rows, text, unlessEmpty } from '../fields.js';
import { ownerRows } from './owners.js';

/** Names may have spaces. @param {string} label @param {string[] | undefined} names @param {string} hint */
function nameLines(label, names, hint) {
  const area = h('textarea.id', { value: names?.join('\n') ?? '', spellcheck: 'false' });
  return part(field(label, area, hint), () => area.value.split('\n').map((line) => line.trim()).filter(Boolean));
}

/** What a team without `allowedGroups` may name. */
export const WITHOUT_LIST = 'Any in access rules, none in conditions';

/** @param {string} collection @param {string} id */
const exists = async (collection, id) => await ask(path(collection, id), { query: { _fields: '_id' } }).catch(noneIf(404)) !== null;

/**
 * Creates a team, and for its people a group with its name. The team comes first, because it is more likely to be rejected.
 * @param {string} name @param {any} typed @param {(body: unknown) => Promise<any>} create
 */
async function onboard(name, { people: listed, ...team }, create) {
  for (const [at, user] of listed.entries()) {
    if (user && !await exists('users', user)) throw new Error(`Invalid people[${at}]: the realm has no user ${user}.`);
  }

  const people = listed.filter(Boolean);
  if (people.length > 0 && await exists('groups', name)) {
    throw new Error(`Invalid people: the group ${name} exists already. Add it as a member, and add the people on its page.`);
  }

  const created = await create(team);
  if (people.length === 0) return;

  try {
    await ask(path('groups', name), { method: 'PUT', body: { members: { uniqueMember: people } }, isNew: true });
    const body = { ...created, members: [...created.members, { group: name }] };
    await ask(path('teams', name), { method: 'PUT', body, revision: created._rev });
  } catch (error) {
    const { message } = /** @type {Error} */ (error);
    throw new Error(`The team ${name} is created, but its people are not added: ${message} Add a group on the page of the team.`, { cause: error });
  }
}

/** @param {any} team `null` for a new one */
function form(team) {
  const hosts = h('textarea.id', { value: team?.hosts.join('\n') ?? '', spellcheck: 'false' });
  const people = { title: 'People', noun: 'Person', hint: 'They become the members of a new group with the name of the team.' };

  return editor('teams', team, 'In lower case, such as hr. It cannot be changed later.', {
    description: text('Description', h('textarea', { rows: 1, value: team?.description ?? '' })),
    prefix: text('Prefix', idInput(team?.prefix, { placeholder: 'hr-' }), 'The names of its APIs and clients begin with it.'),
    hosts: part(field('Hosts', hosts, 'One per line: hr.example.com, *.hr.example.com or api.example.com/hr.'),
      () => hosts.value.match(/\S+/g) ?? []),
    ...!team && { people: rows(people, [''], (user) => text('User', picker('users', user))) },
    members: ownerRows({ title: 'Members', noun: 'Member', hint: 'Existing groups, and the clients of pipelines.' },
      team?.members ?? [], ['group', 'client']),
    allowedGroups: optionalList('Groups that its APIs may name', [WITHOUT_LIST, 'Only these'], team?.allowedGroups,
      nameLines('Allowed groups', team?.allowedGroups,
        'One per line: support, or a prefix such as tenant-*. If it is empty, neither rules nor conditions name a group.')),
    allowedAttributes: unlessEmpty(nameLines('Allowed attributes', team?.allowedAttributes,
      'One per line. Attributes of users that conditions of routes may compare, such as departmentNumber.')),
  }, onboard);
}

/** @returns {import('../main.js').Screen} */
export const newTeam = () => ({
  title: 'Onboard a team',
  above: link('Teams', to(['teams'])),
  hint: 'Its people then manage their own APIs and clients, without any privilege.',
  content: [form(null)],
});

/** @param {string} name @returns {Promise<import('../main.js').Screen>} */
export async function editTeam(name) {
  const { data } = await ask(path('teams', name));
  return { title: `Edit ${name}`, above: link(name, to(['teams', name])), content: [form(data)] };
}
