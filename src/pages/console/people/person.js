// @ts-check
// One person, with everything that help desks are asked for.
import { to } from '../address.js';
import { ask, path } from '../api.js';
import { events } from '../audit/events.js';
import { deleting } from '../delete.js';
import { attempt, button, facts, fill, h, link, message, moment } from '../dom.js';
import { newSecret, shownOnce } from '../secret.js';
import { applications, factors, of } from './holdings.js';
import { sessionsTable } from './sessions.js';

/** @param {any} user */
const isActive = (user) => (user.inetUserStatus?.[0] ?? 'Active') === 'Active';
/** @param {any} user */
export const state = (user) => (isActive(user) ? h('span.mark.yes', 'Active') : h('span.mark.no', 'Locked'));
/** Attributes can have several values. @param {any} values */
export const text = (values) => [values ?? []].flat().join(', ');
/** `20261220120508Z`, as directories write it. @param {string} [time] */
const stamp = (time) => time?.replace(/^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d).*/, '$1-$2-$3T$4:$5:$6Z');

/** @param {string} name @returns {Promise<import('../main.js').Screen>} */
export async function person(name) {
  const place = path('users', name);
  const said = h('div');
  const about = h('section.sheet.detail', { 'aria-label': 'About' });
  const [user, groups, ...others] = await Promise.all([
    ask(place),
    of(name, 'groups'),
    factors(name),
    applications(name),
    sessionsTable(name).catch((error) => message('no', error.message)),
  ]);
  let now = user.data;

  /** @param {Record<string, any>} attributes */
  async function change(attributes) {
    now = (await ask(place, { method: 'PUT', body: attributes, revision: now._rev })).data;
    show();
  }
  async function lock() {
    await change({ inetUserStatus: [isActive(now) ? 'Inactive' : 'Active'] });
    const done = isActive(now) ? `${name} can sign in again.` : `${name} is locked: every session and token ended.`;
    fill(said, message('yes', done));
  }
  async function renew() {
    const password = newSecret().slice(0, 16);
    await change({ userpassword: password });
    fill(said, shownOnce(`The new password of ${name}`, password));
  }

  function show() {
    fill(about,
      facts([
        ['State', state(now)],
        ['Name', text(now.cn)],
        ['Mail', text(now.mail)],
        ['Phone', text(now.telephoneNumber)],
        ['Groups', groups.map(({ _id, groupname }) => link(groupname ?? _id, to(['edit', 'groups', _id]), 'tag'))],
        ['Changed', moment(stamp(now.modifyTimestamp?.[0]))],
      ]),
      h('div.buttons',
        button(isActive(now) ? 'Lock' : 'Unlock', attempt(said, lock)),
        button('New password', attempt(said, renew))));
  }
  show();

  const [second, held, sessions] = others;
  const failures = events('Refused sign-ins', { topics: ['authentication'], person: name, result: 'FAILED' }, 'None is recorded.');
  return {
    title: now.username ?? name,
    isName: true,
    hint: link('People', to(['people'])),
    actions: [
      link('Edit', to(['edit', 'users', name]), 'button'),
      link('History', to(['audit'], { topic: 'activity', object: name }), 'button'),
      button('Delete', () => deleting('users', name, now, { above: to(['people']), hasSecret: true, around: said })),
    ],
    content: [said, h('div.two', h('div.stack', about, second), h('div.stack', sessions, held)), failures],
  };
}
