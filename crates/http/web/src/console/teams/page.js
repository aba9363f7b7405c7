// @ts-check
// One team: what it owns, who is in it, and its limits.
import { to } from '../address.js';
import { ask, path, query, queryAll } from '../api.js';
import { apiColumns } from '../apis/apis.js';
import { readUsage } from '../apis/grants.js';
import { historyLink } from '../audit/history.js';
import { CLIENTS } from '../clients/settings.js';
import { deleting } from '../delete.js';
import { button, facts, h, link, message, tags } from '../dom.js';
import { readRelations } from '../groups/relations.js';
import { apiLink, clientLink, groupLink, joined, userLink } from '../links.js';
import { list, numberColumn } from '../list.js';
import { checkFigures, checksCard, readChecks } from '../overview/checks.js';
import { badge, card, copyable, counted, figures, later, nothing } from '../page.js';
import { consoleUrl } from '../public-url.js';
import { administers, caller, may } from '../rights.js';
import { pageTabs } from '../tabs.js';
import { WITHOUT_LIST } from './form.js';
import { OWNERS, teamsOf, workloadList } from './owners.js';

/** @typedef {import('../apis/rules.js').Api} Api */

/** @param {any} team */
const limits = ({ prefix, hosts, allowedGroups, allowedAttributes }) => card('Limits', facts([
  ['Prefix', h('span.id', prefix)],
  ['Hosts', hosts.length > 0 ? tags(hosts, Infinity) : 'None'],
  ['Allowed groups', allowedGroups ? allowedGroups.join(', ') || 'None' : WITHOUT_LIST],
  ['Allowed attributes', allowedAttributes?.join(', ') ?? 'None'],
]));

const consoleLink = () =>
  card({ title: 'Console URL', hint: 'Send it to the members. They sign in with their accounts of this realm.' }, copyable(consoleUrl()));

/** @param {{ allowedWorkloads?: import('./owners.js').Workload[] }} team */
const workloads = ({ allowedWorkloads = [] }) => card(
  { title: 'Allowed workloads', hint: 'What the team may bind to its clients. An administrator sets allowedWorkloads with quorate apply or REST.' },
  allowedWorkloads.length > 0 ? workloadList(allowedWorkloads) : nothing('None.'));

/** @param {string} name of a group */
async function peopleOf(name) {
  const { members, matchingMembers, group } = await readRelations(name);
  const more = [
    matchingMembers > members.length && `${matchingMembers - members.length} more`,
    group.subgroups.length > 0 && `the members of ${counted(group.subgroups.length, 'subgroup')}`,
  ].filter(Boolean);

  return h('div', joined([...members.map((member) => userLink(member.name)), ...more]));
}

/** @param {import('./owners.js').Owner[]} members */
const memberList = (members) => list({
  title: 'Members',
  card: { hint: 'They manage the team’s APIs and clients.' },
  rows: members,
  empty: 'Nobody is in this team yet.',
  columns: [
    { title: 'Member', cell: ({ group, client }) => (group ? groupLink(group) : clientLink(client)) },
    { title: 'Kind', cell: ({ group }) => (group ? 'Group' : 'Client of a pipeline') },
    ...may('configuration') ? [{ title: 'People', cell: (/** @type {any} */ { group }) => group && later(() => peopleOf(group)) }] : [],
  ],
}).element;

/** @param {any[]} clients @param {Api[]} apis that the user may read */
function clientList(clients, apis) {
  const called = (/** @type {string} */ id) => apis.filter(({ access }) => access.some(({ client }) => client === id));

  return list({
    title: 'Clients of the team',
    card: {},
    rows: clients,
    size: 20,
    hint: 'Filter by ID',
    textOf: ({ _id }) => _id,
    empty: 'The team has no client yet.',
    columns: [
      { title: 'Client', cell: ({ _id }) => clientLink(_id), order: ({ _id }) => _id },
      OWNERS,
      // An owner cannot read the rules of other teams here.
      ...may('apis') ? [
        { title: 'May call', cell: (/** @type {any} */ { _id }) => joined(called(_id).slice(0, 4).map(({ name }) => apiLink(name))) },
        numberColumn('APIs', ({ _id }) => called(_id).length),
      ] : [],
    ],
  }).element;
}

/** @param {string} name @returns {Promise<import('../main.js').Screen>} */
export async function teamPage(name) {
  const { data: team } = await ask(path('teams', name));
  const [allApis, allClients, checks, usage] = await Promise.all([
    query('apis'),
    queryAll(CLIENTS, '_id,owners'),
    readChecks('day'),
    readUsage(path('api-usage')),
  ]);

  const isOwn = (/** @type {any} */ object) => teamsOf(object).includes(team.name);
  const [apis, clients] = [allApis.result.filter(isOwn), allClients.result.filter(isOwn)];
  const names = apis.map((api) => api.name);

  const apiList = () => list({
    title: 'APIs of the team',
    card: {},
    rows: apis,
    size: 20,
    hint: 'Filter by name',
    textOf: (api) => api.name,
    empty: 'The team has no API yet.',
    columns: apiColumns(checks, usage).filter((column) => column !== OWNERS),
  }).element;
  const overview = () => [h('div.two', h('div.stack', consoleLink(), workloads(team)), limits(team)), names.length > 0 && checksCard(names)];

  const tabs = pageTabs([
    { id: 'overview', title: 'Overview', content: overview },
    { id: 'apis', title: 'APIs', count: apis.length, content: apiList },
    { id: 'clients', title: 'Clients', count: clients.length, content: () => clientList(clients, allApis.result) },
    { id: 'people', title: 'People', content: () => memberList(team.members) },
  ]);

  const around = h('div');
  const warning = 'This cannot be undone: a new team of this name owns nothing.';
  const remove = () => deleting('teams', name, team, { above: to(['teams']), around, hasSecret: true, warning });
  const reporting = apis.filter(({ enforcement }) => enforcement).length;

  return {
    title: name,
    isName: true,
    icon: 'team',
    above: link('Teams', to(['teams'])),
    hint: team.description,
    badges: [caller().teams.includes(team.name) && badge('note', 'Your team'), team.members.length === 0 && badge('warn', 'No members')],
    actions: [
      link('Service map', to(['service-map'], { team: team.name }), 'button'),
      may('configuration') && historyLink('teams', name),
      administers() && link('Edit', to(['teams', name, 'edit']), 'button'),
      administers() && button('Delete', remove, { class: 'danger' }),
    ],
    content: [
      around,
      !allClients.isComplete && message('warn', `Only the first ${allClients.result.length} clients of the realm were searched.`),
      figures([
        { label: 'APIs', value: apis.length, hint: `${reporting} in report mode` },
        { label: 'Clients', value: clients.length, hint: 'Owned by the team' },
        ...checkFigures(checks, names),
      ]),
      tabs.element,
    ],
  };
}
