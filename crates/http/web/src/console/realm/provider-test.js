// @ts-check
// A test login at an identity provider. It shows the claims and the mapped groups, and creates no account or session.
import { go, parameter, realm, to } from '../address.js';
import { act } from '../api.js';
import { attempt, button, facts, h, link, message, problem, table } from '../dom.js';
import { asText } from '../fields.js';
import { groupLink, joined, userLink } from '../links.js';
import { badge, card, nothing } from '../page.js';

export const PROVIDER_TEST = 'realm-config/authentication/provider-test';

/** Key in the tab's session storage, which has the test while the browser is at the provider. */
const STORED = 'quorate-provider-test';

const RESPONSE = ['state', 'code', 'error', 'iss', 'form_post_entry'];

/** @typedef {{ realm: string, provider: string, request: unknown, response?: Record<string, string> }} Test */

/** The test whose response has arrived. @type {Test | null} */
let returned = null;

/** Leaves the console for the login page of a provider. @param {string} provider */
export async function startTest(provider) {
  const { url, request } = await act(PROVIDER_TEST, 'start', { provider });

  // The test waits in the storage of this origin, which another one cannot read.
  const back = new URL(new URL(url).searchParams.get('redirect_uri') ?? '', location.href).origin;
  if (back !== location.origin) throw new Error(`The provider sends users back to ${back}. Open the console at that address, and test again.`);

  sessionStorage.setItem(STORED, JSON.stringify({ realm: realm(), provider, request }));
  location.assign(url);
}

/** Takes the provider's response out of the address, and opens this screen again in the realm of the test. */
function receive() {
  /** @type {Test | null} */
  const test = JSON.parse(sessionStorage.getItem(STORED) ?? 'null');
  sessionStorage.removeItem(STORED);

  const response = Object.fromEntries(RESPONSE.filter(parameter).map((name) => [name, parameter(name)]));
  returned = test && { ...test, response };
  go(to(['provider-test'], { realm: test?.realm ?? realm() }), { replace: true });
}

/** @param {any} mapping */
function mappedGroups(mapping) {
  if (!mapping) return card('Groups', nothing('The provider has no groups claim. Set one with “Map groups”.'));

  const { values, groups, mappingsWithoutGroup, incomplete } = mapping;
  const rows = values.map((/** @type {any} */ { value, groups: mapped }) =>
    [h('span.id', value), mapped.length > 0 ? joined(mapped.map(groupLink)) : badge('off', 'Not mapped')]);

  return card({ title: 'Groups', hint: 'What a real login of this user would give' },
    incomplete && message('warn', 'The provider did not send a complete list of groups.'),
    facts([['Member of', groups.length > 0 ? joined(groups.map(groupLink)) : 'No group']]),
    rows.length > 0 ? h('div.values', table(['Value of the claim', 'Group'], rows)) : nothing('The groups claim has no value.'),
    mappingsWithoutGroup.map((/** @type {any} */ { value, group }) =>
      message('warn', `The mapping of ${value} names the group ${group}, which does not exist. Create it, or correct the mapping.`)));
}

/** @param {{ user?: string, problem?: string }} [account] what a real login would reach */
function reached({ user, problem: cause } = {}) {
  if (cause) return message('no', `A real login would be rejected, because ${cause}.`);

  return user ? message('yes', 'A real login would reach the account ', userLink(user), '.')
    : message('note', 'No account is linked to this person yet. A real login would create one, if its journey allows that.');
}

/** @param {Test} test */
async function result({ request, response }) {
  const { subject, account, claims, lacksUserInfo, mapping } = await act(PROVIDER_TEST, 'finish', { request, response });
  const rows = Object.entries(claims).map(([name, value]) => [h('span.id', name), h('span.id', asText(value))]);

  return [
    message('yes', `The provider has signed in the user ${subject}. No account or session was created.`),
    reached(account),
    lacksUserInfo && message('warn', 'The provider’s UserInfo endpoint did not respond, so claims may be missing.'),
    h('div.two.wide-first', card({ title: 'Claims', hint: 'As the provider sent them' }, h('div.values', table(['Claim', 'Value'], rows))), mappedGroups(mapping)),
  ];
}

/** @returns {Promise<import('../main.js').Screen>} */
export async function providerTest() {
  const head = { title: 'Test login', above: link('Identity providers', to(['identity-providers'])) };
  if (RESPONSE.some(parameter)) {
    receive();
    return { ...head, content: [] };
  }

  const test = returned;
  returned = null;
  if (!test) return { ...head, content: [message('note', 'No test is running in this tab. Start one from the list of identity providers.')] };

  const said = h('div');
  return {
    ...head,
    title: `Test login at ${test.provider}`,
    actions: [button('Test again', attempt(said, () => startTest(test.provider)))],
    content: [said, ...await result(test).catch((error) => [problem(error)])],
  };
}
