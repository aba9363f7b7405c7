// @ts-check
// The first screen: the overview for those who work with APIs, and for all others the first screen of their menu.
import { go, to } from './address.js';
import { message } from './dom.js';
import { firstScreen } from './menu.js';
import { mayList } from './rights.js';

/** @returns {Promise<import('./main.js').Screen>} */
export async function start() {
  if (mayList('apis')) return (await import('./overview/overview.js')).overview();

  const screen = firstScreen();
  if (screen) go(to(screen.split('/')), { replace: true });

  const text = 'Your privileges in this realm have no screen in the console. Choose another realm, or ask an administrator.';
  return { title: 'Console', content: [message('note', text)] };
}
