// @ts-check
// The list of teams: who may create APIs and clients, and with which names and hosts.
import { to } from '../address.js';
import { query, queryAll } from '../api.js';
import { CLIENTS } from '../clients/settings.js';
import { h, link, message } from '../dom.js';
import { teamLink } from '../links.js';
import { list, numberColumn } from '../list.js';
import { administers } from '../rights.js';
import { ownerLinks, teamsOf } from './owners.js';

/** @param {string} [name] @param {string} [action] @returns {Promise<import('../main.js').Screen>} */
export async function teams(name, action) {
  if (name !== undefined && action === 'edit') return (await import('./form.js')).editTeam(name);
  if (name !== undefined) return (await import('./page.js')).teamPage(name);

  const [{ result, onlyOwned }, apis, clients] = await Promise.all([query('teams'), queryAll('apis', 'owners'), queryAll(CLIENTS, 'owners')]);
  const owned = (/** @type {any[]} */ all, /** @type {string} */ team) => all.filter((object) => teamsOf(object).includes(team)).length;

  const { element } = list({
    title: 'Teams',
    hint: 'Filter by name or description',
    empty: 'No team yet. A team manages its own APIs and clients, without any privilege.',
    rows: result.map((team) => ({ ...team, apis: owned(apis.result, team.name), clients: owned(clients.result, team.name) })),
    onlyOwned,
    textOf: (team) => `${team.name} ${team.description ?? ''}`,
    columns: [
      { title: 'Team', cell: (team) => [teamLink(team.name), h('div.hint', team.description)], order: (team) => team.name },
      { title: 'Prefix', cell: (team) => h('span.id', team.prefix) },
      { title: 'Members', cell: (team) => ownerLinks(team.members) },
      numberColumn('APIs', (team) => team.apis),
      numberColumn('Clients', (team) => team.clients),
    ],
  });

  return {
    title: 'Teams',
    hint: 'Each team manages its own APIs and clients.',
    actions: [administers() && link('New team', to(['new-team']), 'button main')],
    content: [element, !clients.isComplete && message('warn', `Only the first ${clients.result.length} clients are counted.`)],
  };
}
