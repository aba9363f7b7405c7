// @ts-check
// What stands around all screens: the realm, the search, the menu and keyboard shortcuts.
import { CONTEXT, go, parts, realm, to } from './address.js';
import { ask, path, query } from './api.js';
import { asCurl } from './curl.js';
import { copyButton, fill, h, link, select } from './dom.js';
import { icon } from './icons.js';
import { menu } from './menu.js';
import { may } from './rights.js';
import { searchBox } from './search.js';
import { alarm, forgetRealm } from './session.js';

/** Place of the screens. */
export const work = h('main.work', { id: 'work', tabindex: -1 });

const KEYS = { '/': 'search', '?': 'show these keys', 'Ctrl S': 'save', 'Esc': 'close, or go back to the list' };

/** The same screen in another realm: objects are not there, their list is. @param {string[]} parts */
function inAnotherRealm([screen = '', ...rest]) {
  if (screen === 'history') return ['audit'];
  if (screen === 'edit') return ['list', ...rest.slice(0, -1)];
  return ['list', 'new', 'settings'].includes(screen) ? [screen, ...rest] : [screen].filter(Boolean);
}

/** @param {string} own realm of the user */
async function realmChoice(own) {
  const found = may('realms') ? await query('global-config/realms').catch(() => null) : null;
  const pathOf = (/** @type {any} */ { name, parentPath }) =>
    parentPath ? `${parentPath === '/' ? '' : parentPath}/${name}` : '/';
  const paths = [...new Set([own, realm(), ...(found?.result ?? []).map(pathOf)])].sort();
  const nameOf = (/** @type {string} */ path) => (path === '/' ? 'Top-level realm' : path.slice(1));
  const options = paths.map((path) => /** @type {[string, string]} */ ([path, nameOf(path)]));
  const change = () => go(choice.value
    ? to(inAnotherRealm(parts()), { realm: choice.value })
    : to(['new', 'global-config', 'realms']));
  if (may('realms', 'modify')) options.push(['', 'New realm…']);

  const choice = select(realm(), options, { id: 'realm', onchange: change });
  const follow = () => {
    choice.value = realm();
    if (choice.selectedIndex < 0) choice.add(new Option(nameOf(realm()), realm(), true, true), choice.length - 1);
  };
  // By then it is decided whether the screen is left.
  addEventListener('popstate', () => setTimeout(follow));
  return choice;
}

/** Shows the menu on a narrow screen, until another screen is opened. */
function menuButton() {
  /** @param {boolean} isOpen */
  function set(isOpen) {
    document.body.classList.toggle('menu-open', isOpen);
    toggle.ariaExpanded = String(isOpen);
  }

  const attributes = { 'type': 'button', 'aria-label': 'Menu', 'aria-controls': menu.id, 'aria-expanded': 'false' };
  const toggle = h('button.menu-button', { ...attributes, onclick: () => set(toggle.ariaExpanded !== 'true') }, icon('menu'));
  addEventListener('popstate', () => set(false));
  return toggle;
}

function keyHelp() {
  const keys = Object.entries(KEYS).flatMap(([key, text]) => [h('dt', h('kbd', key)), h('dd', text)]);
  const close = h('form', { method: 'dialog' }, h('button', 'Close'));
  return h('dialog', { 'aria-labelledby': 'keys' }, h('h2', { id: 'keys' }, 'Keys'), h('dl.facts', keys), close);
}

/** @param {{ id: string, realm: string }} me */
export async function drawFrame(me) {
  const find = searchBox();
  const help = keyHelp();
  const [choice, server] = await Promise.all([realmChoice(me.realm), ask(path('serverinfo', '*', '/'))]);
  const mark = h('img', { src: new URL('mark.svg', import.meta.url).href, alt: '' });
  const own = new URLSearchParams({ realm: me.realm });
  document.body.className = 'console';
  fill(document.body,
    h('header.bar',
      link('Skip to content', '#work', 'skip'),
      menuButton(),
      h('a.home', { href: to([]) }, mark, h('span', 'Quorate')),
      h('div.realm', h('label.unseen', { for: 'realm' }, 'Realm'), choice),
      find.element,
      h('div.account',
        Object.assign(copyButton('Copy as curl', () => asCurl(server.data.cookieName)), { title: 'Copies the last request' }),
        h('a.me', { href: `${CONTEXT}/account?${own}` }, icon('user'), me.id),
        h('a', { href: `${CONTEXT}/UI/Logout?${own}`, onclick: forgetRealm }, 'Sign out'))),
    menu,
    h('div.column', alarm, work),
    help);
  const home = /** @type {HTMLAnchorElement} */ (mark.parentElement);
  addEventListener('popstate', () => setTimeout(() => home.setAttribute('href', to([]))));
  document.addEventListener('keydown', (event) => press(event, find.input, help));
}

/** @param {KeyboardEvent} event @param {HTMLInputElement} find @param {HTMLDialogElement} help */
function press(event, find, help) {
  if (document.querySelector('dialog[open]')) return;
  const isTyping = event.target instanceof Element && event.target.matches('input, textarea, select');
  if (event.key === 's' && (event.ctrlKey || event.metaKey)) {
    event.preventDefault();
    (document.activeElement?.closest('form') ?? work.querySelector('form'))?.requestSubmit();
  } else if (event.key === 'Escape' && !event.defaultPrevented) {
    /** @type {HTMLElement | null} */ (work.querySelector('.above a'))?.click();
  } else if (event.key === '/' && !isTyping) {
    event.preventDefault();
    find.focus();
  } else if (event.key === '?' && !isTyping) {
    help.showModal();
  }
}
