// @ts-check
// One search box for everything in the realm. A token is not searched for, but explained: it gets into no address.
import { go, to } from './address.js';
import { maySearch, screenOf, search } from './catalogue.js';
import { fill, h } from './dom.js';
import { icon } from './icons.js';
import { screensFor } from './menu.js';
import { isOffered } from './screens.js';

/** @type {[string, string][]} */
const PLACES = [
  ['Client', 'realm-config/agents/OAuth2Client'],
  ['API', 'apis'],
  ['Team', 'teams'],
  ['User', 'users'],
  ['Group', 'groups'],
  ['Policy', 'policies'],
  ['Policy set', 'applications'],
  ['Script', 'scripts'],
  ['Journey', 'realm-config/authentication/authenticationtrees/trees'],
];

/**
 * Whether a text may be a token: a JWT, the handle of a session, or random. Rather too often than not: what is searched
 * for becomes part of addresses.
 * @param {string} text
 */
const isToken = (text) =>
  /^(eyJ[\w-]*\.|shandle:)/.test(text) || (/^[\w*.=~+/-]{26,}$/.test(text) && /[A-Z]/.test(text) && /[a-z]/.test(text));

let pasted = '';
/** Returns the token that was put into the search box, once. */
export function takePasted() {
  const token = pasted;
  pasted = '';
  return token;
}

/** @param {string} text */
const note = (text) => h('li', { 'id': 'found-nothing', 'role': 'option', 'aria-disabled': 'true' }, text);

export function searchBox() {
  const found = h('ul', { id: 'found', role: 'listbox', 'aria-label': 'Found', hidden: true });
  const input = h('input', {
    id: 'find',
    type: 'search',
    role: 'combobox',
    placeholder: 'Search, or paste a token',
    autocomplete: 'off',
    spellcheck: 'false',
    'aria-expanded': 'false',
    'aria-controls': 'found',
    'aria-autocomplete': 'list',
    oninput: soon,
    onkeydown: press,
    onblur: () =>
      setTimeout(() => {
        if (!element.contains(document.activeElement)) close();
      }, 100),
  });
  const element = h('div.find', { role: 'search' }, h('label.unseen', { for: 'find' }, 'Find anything'), icon('search'), input,
    h('kbd', { 'aria-hidden': 'true' }, '/'), found);
  let timer = 0;
  let asked = 0;
  let isDue = false;

  function soon() {
    clearTimeout(timer);
    isDue = false;
    // What is shown belongs to another text.
    choose(null);
    timer = window.setTimeout(look, 150);
  }

  async function look() {
    const [text, mine] = [input.value.trim(), ++asked];
    if (!text) return close();
    if (isToken(text) && !isOffered('token')) return show([note('This looks like a token, so it is not searched for.')], false);
    if (isToken(text)) {
      return show([option('Token', 'What is this token?', () => {
        pasted = text;
        go(to(['token']));
      })], true);
    }
    const places = PLACES.filter(([, name]) => maySearch(name));
    /** @type {HTMLElement[][]} */
    const results = places.map(() => []);
    const isExact = (/** @type {HTMLElement} */ one) => one.firstChild?.textContent?.toLowerCase() === text.toLowerCase();
    let left = places.length;
    await Promise.all(places.map(async ([kind, name], at) => {
      const page = await search(name, text, { size: 5, fields: '_id,name' }).catch(() => ({ result: [] }));
      results[at] = page.result.slice(0, 5).map((row) =>
        option(kind, row.name && row.name !== row._id && typeof row.name === 'string' ? row.name : row._id,
          () => go(screenOf(name, row._id)))
      );
      left--;
      if (mine !== asked) return;
      const screens = screensFor(text).map(({ title, address }) => option('Screen', title, () => go(address)));
      const all = [...results.flat(), ...screens].sort((a, b) => Number(isExact(b)) - Number(isExact(a)));
      show(all, left === 0);
      if (left === 0 && !all.length) fill(found, note('No results.'));
    }));
  }

  /** @param {string} kind @param {string} text @param {() => void} open */
  function option(kind, text, open) {
    const item = h('li', { role: 'option', id: `${kind}-${text}`.replace(/\s/g, '_'), onclick: () => {
      close();
      input.value = '';
      open();
    } }, h('span', text), ' ', h('span.hint', kind));
    return item;
  }

  /** @param {HTMLElement[]} options @param {boolean} isComplete no other answer can come before the first one */
  function show(options, isComplete) {
    fill(found, options);
    found.hidden = false;
    input.ariaExpanded = 'true';
    choose(options[0] ?? null);
    if (isDue && isComplete) options[0]?.click();
  }

  /** @param {Element | null} option */
  function choose(option) {
    for (const other of found.children) other.ariaSelected = String(other === option);
    input.setAttribute('aria-activedescendant', option?.id ?? '');
    option?.scrollIntoView({ block: 'nearest' });
  }

  function close() {
    asked++;
    isDue = false;
    found.hidden = true;
    input.ariaExpanded = 'false';
    input.removeAttribute('aria-activedescendant');
  }

  /** @param {KeyboardEvent} event */
  function press(event) {
    const chosen = found.hidden ? null : found.querySelector('[aria-selected=true]');
    if (event.key === 'Enter') {
      // Whoever types fast presses Enter before the answer is there: the first result opens then.
      if (chosen instanceof HTMLElement) chosen.click();
      else isDue = input.value.trim() !== '';
    } else if (event.key === 'Escape') {
      close();
      input.value = '';
      input.blur();
    } else if (event.key === 'ArrowDown' || event.key === 'ArrowUp') {
      const next = event.key === 'ArrowDown' ? chosen?.nextElementSibling : chosen?.previousElementSibling;
      if (next) choose(next);
    } else return;
    event.preventDefault();
  }
  return { element, input };
}
