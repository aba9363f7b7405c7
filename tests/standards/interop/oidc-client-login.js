// Signs a user in and out with oidc-client-ts, for test_oidc_client.py. Usage: node oidc-client-login.js SETTINGS
//
// For each redirect, it prints a URL, and reads the URL to which the browser returns. The last line has the results as JSON.
import { createInterface } from 'node:readline/promises';
import { InMemoryWebStorage, UserManager, WebStorageStateStore } from 'oidc-client-ts';

const terminal = createInterface({ input: process.stdin, output: process.stdout });
const store = new WebStorageStateStore({ store: new InMemoryWebStorage() });
let returnedTo = '';

/** @type {import('oidc-client-ts').INavigator} */
const browser = {
  prepare: async () => ({
    navigate: async ({ url }) => {
      returnedTo = await terminal.question(`${url}\n`);
      return { url: returnedTo };
    },
    close: () => {},
  }),
  callback: async () => {},
};

/** @type {import('oidc-client-ts').UserManagerSettings} */
const settings = JSON.parse(process.argv[2] ?? '');
const manager = new UserManager({ ...settings, stateStore: store, userStore: store, automaticSilentRenew: false }, browser);

await manager.signinRedirect();
const user = await manager.signinRedirectCallback(returnedTo);

// Two tabs refresh at once, and then one of them refreshes again.
await Promise.all([manager.signinSilent(), manager.signinSilent()]);
const refreshed = await manager.signinSilent();

await manager.signinRedirect({ prompt: 'none' });
const again = await manager.signinRedirectCallback(returnedTo);

await manager.signoutRedirect({ state: 'signed out' });
const { userState } = await manager.signoutRedirectCallback(returnedTo);

await manager.signinRedirect({ prompt: 'none' });
const afterLogout = await manager.signinRedirectCallback(returnedTo).then(() => 'signed in', ({ error }) => error);

terminal.close();
console.log(JSON.stringify({ profile: user.profile, token: refreshed?.access_token, again: again.profile.sub, userState, afterLogout }));
