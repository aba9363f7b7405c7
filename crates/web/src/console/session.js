// @ts-check
// Who is signed in, and what happens when the session ends.
import { login, signedInAt } from './address.js';
import { ask, hasSession, path, whenSignedOut } from './api.js';
import { button, fill, h, message } from './dom.js';
import { hasChanges } from './form.js';

/** Where users are told that their session has ended. */
export const alarm = h('div', { id: 'alarm' });

/** Realm of the last login: it is where users sign in again. */
const REALM = 'realm';

/** Without a session, this leads to the login. @returns {Promise<{ id: string, realm: string }>} */
export async function whoAmI() {
  whenSignedOut(signInAgain);
  signedInAt(localStorage.getItem(REALM) ?? '/');
  const { data } = await ask(path('users', undefined, '/'), { query: { _action: 'idFromSession' }, body: {} });
  localStorage.setItem(REALM, data.realm);
  signedInAt(data.realm);
  return data;
}

/** @type {Promise<void> | null} */
let waiting = null;

/** Leaves for the login. A form that is not saved waits for a login in another tab instead. @returns {Promise<void>} */
function signInAgain() {
  if (!hasChanges()) {
    location.assign(login());
    return new Promise(() => {});
  }
  waiting ??= new Promise((resolve) => {
    const goOn = async () => {
      if (!await hasSession()) return;
      removeEventListener('focus', goOn);
      fill(alarm);
      waiting = null;
      resolve();
    };
    const again = h('a', { href: login(), target: '_blank' }, 'Sign in in another tab');
    const said = ['Your session has ended. What you typed is still here. ', again, ', then ', button('Continue', goOn)];
    fill(alarm, message('warn', said));
    addEventListener('focus', goOn);
  });
  return waiting;
}
