// @ts-check
// Who is signed in, and what happens when the session ends.
import { keep, login, parameter, realm, signedInAt } from './address.js';
import { ask, hasSession, path, whenSignedOut } from './api.js';
import { button, fill, h, message } from './dom.js';
import { hasChanges } from './form.js';

/** Where users are told that their session has ended. */
export const alarm = h('div', { id: 'alarm' });

/** Key of the realm of the last login in this browser. */
const REALM = 'realm';

/** Returns the realm to sign in to: that of the last login if its users can have rights here, or else that of the link. */
function loginRealm() {
  const linked = parameter('realm');
  const last = localStorage.getItem(REALM) ?? '';
  const isAbove = last === '/' || (last !== '' && linked.startsWith(`${last}/`));
  return isAbove ? last : linked || last;
}

/** The next user of this browser may belong to another realm. */
export const forgetRealm = () => localStorage.removeItem(REALM);

/** Without a session, this leads to the login. @returns {Promise<{ id: string, realm: string }>} */
export async function whoAmI() {
  whenSignedOut(signInAgain);
  const { data } = await ask(path('users', undefined, '/'), { query: { _action: 'idFromSession' }, body: {} });
  localStorage.setItem(REALM, data.realm);
  signedInAt(data.realm);
  // Users copy links from the address bar.
  keep('realm', realm());
  return data;
}

/** @type {Promise<void> | null} */
let waiting = null;

/** Leaves for the login. A form that is not saved waits for a login in another tab instead. @returns {Promise<void>} */
function signInAgain() {
  if (!hasChanges()) {
    location.replace(login(loginRealm()));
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
    const again = h('a', { href: login(loginRealm()), target: '_blank' }, 'Sign in in another tab');
    const said = ['Your session has ended. What you typed is still here. ', again, ', then ', button('Continue', goOn)];
    fill(alarm, message('warn', said));
    addEventListener('focus', goOn);
  });
  return waiting;
}
