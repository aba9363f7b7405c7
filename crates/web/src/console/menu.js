// @ts-check
// The menu: the screens that are needed most.
import { to } from './address.js';
import { fill, h } from './dom.js';

/** @type {Record<string, Record<string, string>>} */
const MENU = {
  Access: {
    'APIs': 'apis',
    'Service map': 'service-map',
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
    'Sessions': 'sessions',
    'What is this token?': 'token',
  },
  Realm: {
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

export const menu = h('nav.side', { 'aria-label': 'Console' });

/** Draws the menu for the realm and the screen of the address. */
export function drawMenu() {
  const item = (/** @type {[string, string]} */ [text, screen]) => {
    const address = to(screen.split('/'));
    const [path = ''] = address.split('?');
    const isHere = `${location.pathname}/`.startsWith(`${path}/`);
    return h('li', h('a', { href: address, 'aria-current': isHere ? 'page' : null }, text));
  };
  const group = (/** @type {Record<string, string>} */ items) => h('ul', Object.entries(items).map(item));
  fill(menu, Object.entries(MENU).flatMap(([title, items]) => [h('h2', title), group(items)]));
}
