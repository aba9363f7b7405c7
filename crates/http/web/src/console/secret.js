// @ts-check
// New secrets, and the only time that anybody sees them.
import { copyButton, h } from './dom.js';

/** Returns 64 random characters, which is as long as a key of HS512 must be. */
export function newSecret() {
  const bytes = crypto.getRandomValues(new Uint8Array(48));
  return btoa(String.fromCharCode(...bytes)).replaceAll('+', '-').replaceAll('/', '_');
}

/** @param {string} what such as "The password of babs" @param {string} secret */
export const shownOnce = (what, secret) =>
  h('div.message.yes', { role: 'status' },
    `${what}. Copy it now: it is never shown again.`,
    h('div.secret', h('code.id', secret), copyButton('Copy it', () => secret)));
