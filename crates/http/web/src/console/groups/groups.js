// @ts-check
// The list of groups.
import { to } from '../address.js';
import { search } from '../catalogue.js';
import { h, link, tags } from '../dom.js';
import { groupLink } from '../links.js';
import { list, numberColumn } from '../list.js';
import { badge } from '../page.js';
import { administers } from '../rights.js';
import { summarize } from './relations.js';

/** @param {string} text @param {import('../api.js').Position} from @param {string} [sort] */
async function load(text, from, sort) {
  const page = await search('groups', text, { from, sort, fields: '_id' });
  return { ...page, result: await summarize(page.result.map(({ _id }) => _id)) };
}

/** @param {string} [name] @returns {Promise<import('../main.js').Screen>} */
export async function groups(name) {
  if (name !== undefined) return (await import('./page.js')).groupPage(name);

  const { element } = list({
    title: 'Groups',
    hint: 'Filter by name',
    empty: 'No group yet. Groups give their members access to APIs, teams and privileges.',
    load,
    columns: [
      { title: 'Group', cell: (group) => [groupLink(group.name), h('div.hint', group.description)], sortKey: '_id' },
      numberColumn('Members', (group) => group.memberCount),
      numberColumn('Subgroups', (group) => group.subgroups.length),
      { title: 'Part of', cell: (group) => tags(group.ancestors, 3) },
      { title: 'Privileges', cell: (group) => tags(group.privileges, 3) },
      { title: 'Managed by', cell: (group) => group.isProvisioned && badge('note', 'SCIM') },
    ],
  });

  return {
    title: 'Groups',
    hint: 'Groups give their members access to APIs, teams and privileges.',
    actions: [administers() && link('New group', to(['new', 'groups']), 'button main')],
    content: [element],
  };
}
