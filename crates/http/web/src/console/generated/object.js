// @ts-check
// The form of any object, or of settings that exist once.
import { to } from '../address.js';
import { ask, path, Refused } from '../api.js';
import { historyLink } from '../audit/history.js';
import { describe, openingOf, screenOf } from '../catalogue.js';
import { deleting } from '../delete.js';
import { button, fill, h, json, link, message } from '../dom.js';
import { form } from '../form.js';
import { areaOf, may, mayWrite } from '../rights.js';
import { saver } from '../save.js';
import { shape } from './shape.js';
import { inOrder } from './starts.js';

/** @typedef {import('../main.js').Screen} Screen */
/** @typedef {Awaited<ReturnType<typeof shape>>} Shape */
/** @typedef {{ title: string, address: string }} Above the list that an object is in */

/** Collections whose objects have a page besides their form. */
const HAVE_PAGES = ['realm-config/agents/OAuth2Client', 'groups', 'users'];

/** @param {...string} parts collection and id @returns {Promise<Screen>} */
export async function edit(...parts) {
  const [collection, id] = [parts.slice(0, -1), parts.at(-1)];
  const kind = await describe(collection.join('/'));
  const hasPage = id !== undefined && HAVE_PAGES.includes(kind.name);

  const above = hasPage ? { title: id, address: screenOf(kind.name, id) } : { title: kind.title, address: openingOf(kind) };
  return screen(kind, id, above);
}

/** @param {...string} parts @returns {Promise<Screen>} */
export async function settings(...parts) {
  const kind = await describe(parts.join('/'));
  const above = parts.slice(0, -1);
  const isService = above.at(-1) === 'services';
  const services = { title: 'Services', address: to(['list', ...above]) };
  return screen(kind, undefined, isService ? services : { title: 'All resources', address: to(['everything']) });
}

/**
 * @param {import('../catalogue.js').Kind} kind
 * @param {string | undefined} id
 * @param {Above} above
 * @returns {Promise<Screen>}
 */
async function screen(kind, id, above) {
  const { name, version, isWritable, isDeletable } = kind;
  const place = path(name, id);
  const mayEdit = mayWrite(name, id);
  const [found, told] = await Promise.all([
    ask(place, { version }).catch((error) => {
      if (id === undefined && error instanceof Refused && error.status === 404) return null;
      throw error;
    }),
    shape(kind),
  ]);
  const [said, body] = [h('div.stack'), h('div.stack')];

  /** @param {any} stored */
  function editor(stored) {
    if (!isWritable) return json('Content', stored);
    const object = last ? inOrder(name, stored) : told.template ?? {};
    return form({ ...told, object, isReadOnly: !mayEdit, save: (changed) => save(changed, stored) });
  }

  let last = found?.data;
  const save = saver(body, async () => (await ask(place, { version })).data, async (changed, revision) => {
    const { data } = await ask(place, { method: 'PUT', body: changed, revision, version });
    last = data;
    fill(body, message('yes', 'Saved.'), editor(data));
  });

  const back = link(above.title, above.address);
  if (!found) {
    const why = 'This is not set up here: the defaults of the cluster apply. Saving sets it up.';
    fill(body, message('note', why), editor({}));
    return { title: kind.title, above: back, content: [body] };
  }
  fill(body, editor(found.data));
  const title = id === undefined ? kind.title : typeof found.data.name === 'string' ? found.data.name : id;
  const hasSecret = name.endsWith('/secrets') || JSON.stringify(told.schema ?? '').includes('"format":"password"');
  const options = { above: id === undefined ? above.address : openingOf(kind), hasSecret, around: said, name: title, version };
  const remove = isDeletable && may(areaOf(name), 'modify') && button('Delete', () => deleting(name, id, last, options), { class: 'danger' });
  const trail = ['users', 'groups'].includes(name) && may('configuration') && link('History', to(['audit'], { topic: 'activity', object: id ?? '' }), 'button');
  const actions = [kind.hasHistory ? historyLink(name, id) : trail, remove];
  return { title, isName: id !== undefined, above: back, actions, content: [said, body] };
}
