// @ts-check
// The first screen: first steps in an empty realm, otherwise an overview, and then common tasks.
import { realm, to } from './address.js';
import { query } from './api.js';
import { CLIENTS } from './clients/settings.js';
import { h, link } from './dom.js';
import { isOwner } from './menu.js';
import { overview } from './overview.js';
import { teamStart } from './teams/start.js';

/** @typedef {[title: string, text: string, screen: string]} Task */

/** @type {Task[]} */
const FIRST_STEPS = [
  ['Create a realm', 'Keep the top-level realm for administrators.', 'new/global-config/realms'],
  ['Add a user', 'To move existing users, run quorate import.', 'new-user'],
  ['Connect an application', 'Register it as an OpenID Connect client, or as a service.', 'new-client'],
  ['Protect an API', 'Declare its scopes, and name the clients that may call it.', 'new-api'],
  ['Review security', 'See which settings to change before production.', 'security'],
];

/** @type {Task[]} */
const TASKS = [
  ['Let one service call another', 'Declare an API with its scopes, and name the clients that may call it.', 'new-api'],
  ['Who may call whom?', 'The service map shows all grants, and marks those that are unused.', 'service-map'],
  ['Why was a request denied?', 'See which policy decided, and try a change before you save it.', 'ask'],
  ['Register a client', 'A service, a web application, an app or a device.', 'new-client'],
  ['Require MFA', 'Set the MFA policy and the default journey.', 'settings/realm-config/authentication'],
  ['Help a user, or revoke access', 'Status, sessions, second factors and connected applications.', 'users'],
  ['What is this token?', 'Paste a token to see its owner, scopes and expiry.', 'token'],
  ['Who changed this?', 'The audit log, earlier versions, and rollback.', 'audit'],
  ['All resources', 'Every collection and setting of the REST API.', 'everything'],
];

function firstSteps() {
  const steps = FIRST_STEPS.slice(realm() === '/' ? 0 : 1);
  const items = steps.map(([title, text, screen]) => h('li', link(title, to(screen.split('/'))), h('p.hint', text)));
  return h('section.sheet.detail', h('h2', 'First steps'), h('ol.numbered', items));
}

/** @returns {Promise<import('./main.js').Screen>} */
export async function start() {
  if (isOwner()) return teamStart();
  const clients = await query(CLIENTS, { size: 1, fields: '_id' }).catch(() => null);
  const tasks = TASKS.map(([title, text, screen]) =>
    h('li.sheet.detail', h('h3', link(title, to(screen.split('/')))), h('p.hint', text)));
  return {
    title: 'Overview',
    content: [clients?.result.length === 0 ? firstSteps() : overview(), h('h2', 'Common tasks'), h('ul.tasks', tasks)],
  };
}
