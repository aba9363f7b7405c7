// Follows the links and tabs that the console offers to a user, and collects its buttons and the server's refusals.
import assert from 'node:assert/strict';

/** Maximum number of screens for one user. */
const MAX_SCREENS = 80;

/** Returns the kind of a screen, with `*` for the name of its object. One screen of each kind is opened. @param {string} address */
const kindOf = (address) => new URL(address).pathname.replace('/am/console', '')
  .replace(/^\/(apis|clients|teams|users|groups|journeys|scripts|workload-issuers|edit-user)\/[^/]+/, '/$1/*')
  .replace(/^(\/edit\/.+)\/[^/]+$/, '$1/*');

/**
 * Runs in the browser: opens a screen and each of its tabs.
 * @param {string} address @returns {Promise<{ links: string[], buttons: string[], errors: string[] }>}
 */
async function visit(address) {
  const all = (/** @type {string} */ selector) => /** @type {HTMLAnchorElement[]} */ ([...document.querySelectorAll(selector)]);
  const found = { links: /** @type {string[]} */ ([]), buttons: /** @type {string[]} */ ([]), errors: /** @type {string[]} */ ([]) };

  async function collect() {
    const isReady = () => all('main:not([aria-busy]) h1').length > 0 && all('.loading, .rows:empty').length === 0;
    for (let tries = 0; !isReady(); tries++) {
      if (tries > 3000) throw new Error(`${address} does not finish loading`);
      await new Promise((resolve) => setTimeout(resolve, 10));
    }

    found.links.push(...all('nav a, main a').map(({ href }) => href));
    found.buttons.push(...all('main button:not([role=tab], thead *, .quiet, .node, .ring *)').map(({ textContent }) => textContent ?? ''));
    found.errors.push(...all('main [role=alert]').map(({ textContent }) => `${address}: ${textContent}`));
  }

  document.querySelector('main')?.replaceChildren();
  history.pushState(null, '', address);
  dispatchEvent(new PopStateEvent('popstate'));
  await collect();

  for (const tab of all('.sections > .tabs [aria-selected=false]')) {
    tab.click();
    await collect();
  }
  return found;
}

/** @param {import('playwright-core').Page} page */
export async function explore(page) {
  /** @type {string[]} */
  const refusals = [];
  page.on('response', (response) => response.status() === 403 && refusals.push(`${page.url()}: 403 from ${response.url()}`));

  const addresses = new Map([[kindOf(page.url()), page.url()]]);
  const buttons = new Set();

  for (const [kind, address] of addresses) {
    assert.ok(addresses.size <= MAX_SCREENS, [...addresses.keys()].join());
    const found = await page.evaluate(visit, address);

    refusals.push(...found.errors);
    for (const button of found.buttons) buttons.add(button);

    // These screens list all of AM's resources and services, which console.test.js opens.
    if (['/everything', '/list/realm-config/services'].includes(kind)) continue;

    const links = found.links.filter((link) => link.includes('/am/console'));
    for (const link of links) addresses.set(kindOf(link), addresses.get(kindOf(link)) ?? link);
  }

  return { screens: [...addresses.keys()], buttons: [...buttons], refusals };
}
