// @ts-check
// Shows the screen that the address names.
import { CONTEXT, go, parts, realm, to } from './address.js';
import { notAllowed, path, Refused } from './api.js';
import { objectOf } from './catalogue.js';
import { fill, h, link, message, problem } from './dom.js';
import { hasChanges } from './form.js';
import { drawFrame, work } from './frame.js';
import { sourceOf } from './managed.js';
import { drawMenu } from './menu.js';
import { notices, screenChanged } from './notice.js';
import { header } from './page.js';
import { readRights, useRights } from './rights.js';
import { resolved, screenNamed } from './screens.js';
import { whoAmI } from './session.js';

/** @typedef {import('./page.js').Header & { content: import('./dom.js').Child[] }} Screen */

/** Titles of a screen that cannot be shown, by the status of the response. @type {Record<number, string>} */
const FAILURES = { 403: 'No access', 404: 'Not found' };

let asked = 0;

async function show() {
  const mine = ++asked;
  work.ariaBusy = 'true';

  const screen = await load(() => mine === asked).catch(failure);
  if (screen && mine === asked) draw(screen);
}

/** Returns the screen of the address; `null` if the user has left it meanwhile. @param {() => boolean} isCurrent */
async function load(isCurrent) {
  const [name = '', ...rest] = resolved(parts());

  // Rights change with the realm, with the user's groups, and with each object that the user creates.
  const rights = await readRights();
  if (!isCurrent()) return null;
  useRights(rights);
  drawMenu();

  const [isOpen, loadModule] = screenNamed(name) ?? [];
  if (!isOpen || !loadModule) throw new Refused(404, { message: 'The console has no such screen. Check the link.' });
  if (!isOpen(rest)) throw new Refused(403, { message: notAllowed() });

  const object = objectOf([name, ...rest]);
  const source = object && sourceOf(path(...object));
  const screen = await (await loadModule())(...rest);
  if (await source) screen.content.unshift(message('note', `Managed by ${await source}. Make changes in its file.`));
  return screen;
}

/** @param {Screen} screen */
function draw(screen) {
  screenChanged();
  document.title = [screen.title, ...(realm() === '/' ? [] : [realm()]), 'Quorate'].join(' – ');
  fill(work, ...notices, header(screen), screen.content);
  work.ariaBusy = null;

  // Screen readers announce the first screen anyway, as a new page.
  if (asked > 1) work.querySelector('h1')?.focus();
}

/** @param {unknown} error @returns {Screen} */
function failure(error) {
  const title = (error instanceof Refused && FAILURES[error.status]) || 'This screen cannot be shown';
  return { title, content: [refusal(error), h('p', link('Go to the start page', to([])))] };
}

/** @param {unknown} error */
function refusal(error) {
  if (error instanceof Refused) return problem(error);
  console.error(error);

  // A node of another version does not have the files of this one.
  const again = h('a', { href: location.href, target: '_self' }, 'Load it again');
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
  useRights(await readRights());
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
