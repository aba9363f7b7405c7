// @ts-check
// The menu: the screens that are needed most.
import { to } from './address.js';
import { fill, h } from './dom.js';

/** @type {Record<string, Record<string, string>>} */
const MENU = {
  Access: {
    'APIs': 'apis',
    'Service map': 'service-map',
    'Access requests': 'access-requests',
    'Clients': 'clients',
    'Workload issuers': 'workload-issuers',
    'Identity Gateway agents': 'list/realm-config/agents/IdentityGatewayAgent',
    'Why? Ask a policy': 'ask',
    'Policies': 'list/policies',
    'Policy sets': 'list/applications',
    'Resource types': 'list/resourcetypes',
    'Journeys': 'journeys',
    'Scripts': 'scripts',
  },
  Users: {
    'Users': 'users',
    'Groups': 'list/groups',
    'Teams': 'teams',
    'Sessions': 'sessions',
    'What is this token?': 'token',
  },
  Realm: {
    'Login pages': 'login-pages',
    'Identity providers': 'identity-providers',
    'Email': 'email',
    'Services': 'list/realm-config/services',
    'Authentication settings': 'settings/realm-config/authentication',
    'Variables': 'list/realm-config/environment/variables',
    'Secrets': 'list/realm-config/environment/secrets',
    'Audit log': 'audit',
    'Import and export': 'transfer',
    'All resources': 'everything',
  },
  Cluster: {
    'Realms': 'list/global-config/realms',
    'Keys': 'keys',
    'Nodes': 'cluster',
    'Security review': 'security',
  },
};

/** Screens for users who have no privilege, but are in a team or own something. */
const OF_OWNERS = ['apis', 'service-map', 'access-requests', 'clients', 'teams', 'token'];

/** Further words by which the search finds a screen. @type {Record<string, string>} */
const KEYWORDS = {
  'Login pages': 'branding logo colour color theme password reset forgot registration sign up',
  'Identity providers': 'social login federation oidc google entra okta sso',
  'Email': 'smtp mail server',
  'Authentication settings': 'mfa 2fa lockout default journey',
  'Journeys': 'ldap directory passkey totp trees',
  'Users': 'invite invitation lock',
};

let isLimited = false;
export const isOwner = () => isLimited;

/** Limits the menu to the screens of owners. */
export function limitToOwner() {
  isLimited = true;
}

const offered = (/** @type {Record<string, string>} */ items) =>
  Object.entries(items).filter(([, screen]) => !isLimited || OF_OWNERS.includes(screen));

/** Returns titles and addresses of the screens that have to do with a text. @param {string} text */
export const screensFor = (text) => Object.values(MENU).flatMap(offered)
  .filter(([title]) => text.length > 2 && ` ${title} ${KEYWORDS[title] ?? ''}`.toLowerCase().includes(` ${text.toLowerCase()}`))
  .map(([title, screen]) => ({ title, address: to(screen.split('/')) }));

export const menu = h('nav.side', { 'aria-label': 'Console' });

/** Draws the menu for the realm and the screen of the address. */
export function drawMenu() {
  const item = (/** @type {[string, string]} */ [text, screen]) => {
    const address = to(screen.split('/'));
    const [path = ''] = address.split('?');
    const isHere = `${location.pathname}/`.startsWith(`${path}/`);
    return h('li', h('a', { href: address, 'aria-current': isHere ? 'page' : null }, text));
  };
  const groups = Object.entries(MENU).filter(([, items]) => offered(items).length > 0);
  fill(menu, groups.flatMap(([title, items]) => [h('h2', title), h('ul', offered(items).map(item))]));
}
