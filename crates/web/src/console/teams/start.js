// @ts-check
// The first screen of an owner: requests that wait, and the APIs and clients of their teams.
import { to } from '../address.js';
import { query } from '../api.js';
import { CLIENTS } from '../clients/settings.js';
import { h, link } from '../dom.js';
import { requestList } from './requests.js';

/** @param {string} title @param {string} screen @param {{ _id: string }[]} objects */
const card = (title, screen, objects) => h('section.sheet.detail', { 'aria-label': title }, h('h2', link(title, to([screen]))),
  objects.length ? h('ul.links', objects.slice(0, 20).map(({ _id }) => h('li', link(_id, to([screen, _id]), 'id')))) : h('p.hint', 'None yet.'));

/** @returns {Promise<import('../main.js').Screen>} */
export async function teamStart() {
  const read = async (/** @type {string} */ name, fields = '_id') => (await query(name, { fields })).result;
  const [teams, apis, clients] = await Promise.all([read('teams', 'name,prefix'), read('apis'), read(CLIENTS)]);
  return {
    title: 'Overview',
    hint: teams.map(({ name, prefix }) => `Team ${name}: names begin with ${prefix}`).join('. '),
    actions: [link('Request access', to(['new-access-request']), 'button'), teams.length > 0 && link('New API', to(['new-api']), 'button main')],
    content: [h('div.two', card('Your APIs', 'apis', apis), card('Your clients', 'clients', clients)), await requestList('pending')],
  };
}
