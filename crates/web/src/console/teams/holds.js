// @ts-check
// What an administrator holds in an API or a client, so that its owners cannot loosen it.
import { refresh } from '../address.js';
import { ask, path } from '../api.js';
import { attempt, button, h, problem } from '../dom.js';
import { asText } from '../fields.js';
import { notice } from '../notice.js';
import { card, nothing } from '../page.js';
import { areaOf, may } from '../rights.js';

const TITLE = 'Held by an administrator';

const HINT = 'Owners cannot loosen these settings, add removed entries again, or delete the object, until an administrator releases them.';

/**
 * Returns the card with the holds of an object, and whether any of them binds the user.
 * @param {string} collection @param {string} id @param {import('./owners.js').Owned} object
 */
export async function holdsOf(collection, id, { owners = [] }) {
  if (owners.length === 0) return { element: null, binds: false };

  const place = `${path(collection, id)}/holds`;
  const found = await ask(place).catch((error) => ({ error }));
  if ('error' in found) return { element: card(TITLE, problem(found.error)), binds: false };

  const held = Object.entries(found.data.held);
  const mayRelease = may(areaOf(collection), 'modify');
  const said = h('div');

  const release = (/** @type {string} */ setting) => attempt(said, async () => {
    const confirm = { title: `Release ${setting}?`, effects: [`It keeps its value, and the owners of ${id} may change it.`], action: 'Release' };
    await ask(place, { query: { _action: 'release' }, body: { settings: [setting] }, confirm });
    notice(`${setting} is released.`);
    refresh();
  });

  const items = held.map(([setting, value]) => h('li',
    h('div', h('b', setting), ' ', h('span.id', asText(value))),
    mayRelease && button('Release', release(setting), { 'aria-label': `Release ${setting}` })));
  return {
    element: card(TITLE, said, held.length > 0 ? [h('ul.items', items), nothing(HINT)] : nothing('Nothing is held.')),
    binds: held.length > 0 && !mayRelease,
  };
}
