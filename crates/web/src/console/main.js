// @ts-check
// Shows the screen that the address names.
import { CONTEXT, go, parts, realm } from './address.js';
import { path, Refused } from './api.js';
import { objectOf } from './catalogue.js';
import { fill, h, link, message } from './dom.js';
import { hasChanges } from './form.js';
import { drawFrame, work } from './frame.js';
import { sourceOf } from './managed.js';
import { drawMenu } from './menu.js';
import { notices, screenChanged } from './notice.js';
import { whoAmI } from './session.js';

/**
 * @typedef {object} Screen
 * @property {string} title
 * @property {boolean} [isName] the title is the name of an object
 * @property {import('./dom.js').Child} [hint]
 * @property {import('./dom.js').Child[]} [actions]
 * @property {import('./dom.js').Child[]} content
 */
/** @typedef {(...parts: string[]) => Screen | Promise<Screen>} Show */

/** The first part of an address names the screen. Its module is loaded when it is opened.
 * @type {Record<string, () => Promise<Show>>} */
const SCREENS = {
  '': async () => (await import('./start.js')).start,
  'apis': async () => (await import('./apis/apis.js')).apis,
  'new-api': async () => (await import('./apis/form.js')).newApi,
  'access-requests': async () => (await import('./teams/requests.js')).requests,
  'new-access-request': async () => (await import('./teams/requests.js')).newRequest,
  'teams': async () => (await import('./teams/teams.js')).teams,
  'new-team': async () => (await import('./teams/teams.js')).newTeam,
  'email': async () => (await import('./realm/email.js')).email,
  'identity-providers': async () => (await import('./realm/providers.js')).providers,
  'login-pages': async () => (await import('./realm/pages.js')).loginPages,
  'service-map': async () => (await import('./apis/map.js')).serviceMap,
  'workload-issuers': async () => (await import('./workloads.js')).issuers,
  'new-workload-issuer': async () => (await import('./workloads.js')).newIssuer,
  'clients': async () => (await import('./clients/clients.js')).clients,
  'new-client': async () => (await import('./clients/new.js')).newClient,
  'ask': async () => (await import('./policies/ask.js')).ask,
  'journeys': async () => (await import('./journeys/journeys.js')).journeys,
  'scripts': async () => (await import('./scripts/scripts.js')).scripts,
  'users': async () => (await import('./users/users.js')).users,
  'edit-user': async () => (await import('./users/edit.js')).editUser,
  'new-user': async () => (await import('./users/new.js')).newUser,
  'sessions': async () => (await import('./users/sessions.js')).sessions,
  'token': async () => (await import('./tokens/token.js')).token,
  'security': async () => (await import('./security.js')).security,
  'audit': async () => (await import('./audit/audit.js')).audit,
  'history': async () => (await import('./audit/history.js')).history,
  'transfer': async () => (await import('./transfer.js')).transfer,
  'keys': async () => (await import('./keys.js')).keys,
  'cluster': async () => (await import('./cluster.js')).cluster,
  'everything': async () => (await import('./generated/everything.js')).everything,
  'list': async () => (await import('./generated/collection.js')).collection,
  'edit': async () => (await import('./generated/object.js')).edit,
  'new': async () => (await import('./generated/create.js')).create,
  'settings': async () => (await import('./generated/object.js')).settings,
};

/** Addresses that users may have bookmarked. @type {Record<string, string[]>} */
const ALIASES = { 'people': ['users'], 'new-person': ['new-user'], 'new-policy': ['new', 'policies'] };

let asked = 0;
async function show() {
  const mine = ++asked;
  const [name = '', ...rest] = parts().flatMap((part, at) => (at === 0 && ALIASES[part]) || part);
  drawMenu();
  work.ariaBusy = 'true';
  /** @type {Screen} */
  let screen;
  try {
    const load = SCREENS[name];
    if (!load) throw new Refused(404, { message: 'There is no such screen.' });
    const object = objectOf([name, ...rest]);
    const source = object && sourceOf(path(...object));
    screen = await (await load())(...rest);
    if (await source) screen.content.unshift(message('note', `Managed by ${await source}. Make changes in its file.`));
  } catch (error) {
    screen = { title: rest.at(-1) ?? 'This does not work', content: [refusal(error)] };
  }
  if (mine === asked) draw(screen);
}

/** @param {Screen} screen */
function draw({ title, isName, hint, actions = [], content }) {
  screenChanged();
  document.title = [title, ...(realm() === '/' ? [] : [realm()]), 'Quorate'].join(' – ');
  const heading = h('h1', { tabindex: -1, class: isName ? 'id' : null }, title);
  const head = h('div.head', h('div', heading, hint && h('div.hint', hint)), h('div.end', actions));
  fill(work, notices, head, content);
  work.ariaBusy = null;
  // Screen readers tell the title of each screen but the first, whose page they tell anyway.
  if (asked > 1) heading.focus();
}

/** @param {unknown} error */
function refusal(error) {
  if (error instanceof Refused) return message('no', error.message);
  console.error(error);
  // A node of another version does not have the files of this one.
  const again = link('Load it again', location.href);
  return message('no', 'This screen cannot be loaded: there may be a new version of the console. ', again);
}

/** Links between screens do not load the page again. @param {MouseEvent} event */
function follow(event) {
  const link = event.target instanceof Element && event.target.closest('a');
  if (!link || link.target || event.button !== 0 || event.ctrlKey || event.metaKey || event.shiftKey) return;
  const { origin, pathname, hash, href } = new URL(link.href);
  if (origin !== location.origin || hash || !`${pathname}/`.startsWith(`${CONTEXT}/console/`)) return;
  event.preventDefault();
  go(href);
}

async function start() {
  const me = await whoAmI();
  await drawFrame(me);
  let shown = location.href;
  addEventListener('popstate', () => {
    if (hasChanges() && !confirm('Leave without saving?')) return history.pushState(null, '', shown);
    shown = location.href;
    show();
  });
  addEventListener('beforeunload', (event) => {
    if (hasChanges()) event.preventDefault();
  });
  document.addEventListener('click', follow);
  await show();
}

start().catch((error) => fill(document.body, h('main.work', h('h1', 'The console does not start'), refusal(error))));
