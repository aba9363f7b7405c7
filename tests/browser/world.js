// A node with a fresh data directory, users, clients and journeys; a client application; and browsers.
import http from 'node:http';
import { chromium } from 'playwright-core';
import { freePort, startNodes } from './nodes.js';

export const PASSWORD = 'correct horse';
export const ADMIN = 'changeit-please';

const SUCCESS = '70e691a5-1e33-4ac3-a356-e7b6d60d92e0';
const FAILURE = 'e301438c-0bd0-429c-ab0c-66126501069a';
const TREES = '/realms/root/realm-config/authentication/authenticationtrees';

/** A web site of another origin, which answers with what it was asked. */
async function site(answer) {
  const server = http.createServer((request, response) => answer(new URL(request.url, 'http://site'), response));
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { url: `http://127.0.0.1:${server.address().port}`, close: () => server.close() };
}

/** `host` is the server's name: passkeys need one, and browsers trust `localhost` without https. `env` has more settings for the `count` nodes. */
export async function world({ host = '127.0.0.1', count = 1, env = {} } = {}) {
  const port = await freePort();
  const base = `http://${host}:${port}`;
  const { nodes, posted, stop } = await startNodes(count, port, { QUORATE_ADMIN_PASSWORD: ADMIN, QUORATE_BASE_URL: base, ...env });

  const headers = { 'Content-Type': 'application/json', 'Accept-API-Version': 'protocol=2.1,resource=1.0', 'X-Requested-With': 'test' };
  const login = await fetch(`${base}/am/json/authenticate`, {
    method: 'POST',
    headers: { ...headers, 'Accept-API-Version': 'resource=2.1', 'X-OpenAM-Username': 'amAdmin', 'X-OpenAM-Password': ADMIN },
  });
  const { tokenId } = await login.json();
  if (!tokenId) throw new Error('the administrator cannot sign in');
  const send = async (method, path, body, version = '1.0') => {
    const response = await fetch(`${base}/am/json${path}`, {
      method,
      headers: { ...headers, 'Accept-API-Version': `protocol=2.1,resource=${version}`, iPlanetDirectoryPro: tokenId },
      body: JSON.stringify(body),
    });
    if (!response.ok) throw new Error(`${path}: ${response.status} ${await response.text()}`);
    return response.json();
  };
  const put = (path, body, version = '1.0') => send('PUT', path, body, version);

  /** Creates a realm: by default an active one, below the top-level realm. */
  const realm = async (settings) => {
    const response = await fetch(`${base}/am/json/global-config/realms?_action=create`, {
      method: 'POST',
      headers: { ...headers, iPlanetDirectoryPro: tokenId },
      body: JSON.stringify({ parentPath: '/', active: true, aliases: [], ...settings }),
    });
    if (!response.ok) throw new Error(`realm ${settings.name}: ${response.status} ${await response.text()}`);
  };

  /** Stores a journey: the first node, and for each its type, configuration and connections. */
  const journey = async (name, nodes) => {
    const id = (to) => ({ SUCCESS, FAILURE })[to] ?? `${name}-${to}`;
    const placed = {};
    for (const [node, [nodeType, config, connections]] of Object.entries(nodes)) {
      await put(`${TREES}/nodes/${nodeType}/${id(node)}`, config);
      const ends = Object.fromEntries(Object.entries(connections).map(([outcome, to]) => [outcome, id(to)]));
      placed[id(node)] = { displayName: node, nodeType, connections: ends, x: 0, y: 0 };
    }
    await put(`${TREES}/trees/${name}`, { entryNodeId: id(Object.keys(nodes)[0]), nodes: placed, enabled: true });
  };

  // The client's callback redirects on to a third origin.
  const end = await site((url, response) => response.end(`<h1>arrived</h1><pre>${url.search.replace(/[<&]/g, '')}</pre>`));
  const shop = await site((url, response) => {
    response.writeHead(302, { Location: `${end.url}/home${url.search}` });
    response.end();
  });

  await put('/users/babs', { username: 'babs', userpassword: PASSWORD, mail: ['babs@example.com'] }, '4.1');
  await put('/realm-config/services/oauth-oidc', {});
  await put('/realm-config/agents/OAuth2Client/shop', {
    coreOAuth2ClientConfig: { redirectionUris: [`${shop.url}/cb`], scopes: ['read|Your orders', 'write|Change <i>orders</i>'], status: 'Active', clientType: 'Public' },
    advancedOAuth2ClientConfig: { name: ['<img src=x onerror=alert(1)>Shop'], responseTypes: ['code'], grantTypes: ['authorization_code'], tokenEndpointAuthMethod: 'none' },
  });

  const authorize = (more = {}) =>
    `${base}/am/oauth2/authorize?${new URLSearchParams({
      response_type: 'code', client_id: 'shop', redirect_uri: `${shop.url}/cb`, scope: 'read write', state: 's',
      code_challenge: 'E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM', code_challenge_method: 'S256', ...more,
    })}`;

  const browser = await chromium.launch({ executablePath: process.env.CHROMIUM, args: ['--no-sandbox'] });
  return {
    base, send, put, realm, journey, authorize, end, nodes, posted,
    /** Opens a browser window without cookies; every violation of the policy of a page is collected. */
    async page(options = {}) {
      const context = await browser.newContext({ locale: 'en-GB', ...options });
      const page = await context.newPage();
      page.setDefaultTimeout(15000);
      page.violations = [];
      page.on('console', (message) => {
        if (/Content Security Policy|Refused to/.test(message.text())) page.violations.push(message.text());
      });
      return page;
    },
    async close() {
      await browser.close();
      shop.close();
      end.close();
      await stop();
    },
  };
}

/** Fills in name and password. */
export async function signIn(page, name = 'babs', password = PASSWORD) {
  await page.getByLabel('User name').fill(name);
  await page.getByLabel('Password', { exact: true }).fill(password);
  await page.getByRole('button', { name: 'Sign in' }).click();
}

export async function signOut(page) {
  await page.getByRole('link', { name: 'Sign out' }).click();
  await page.getByRole('button', { name: 'Sign out' }).click();
  await page.getByRole('heading', { name: 'You are signed out' }).waitFor();
}

/** Gives the page's browser an authenticator, whose user agrees to everything at once. */
export async function authenticator(page, options = {}) {
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('WebAuthn.enable');
  const { authenticatorId } = await devtools.send('WebAuthn.addVirtualAuthenticator', {
    options: {
      protocol: 'ctap2', transport: 'internal', hasResidentKey: true, hasUserVerification: true, isUserVerified: true,
      automaticPresenceSimulation: true, ...options,
    },
  });
  return {
    agrees: (enabled) => devtools.send('WebAuthn.setAutomaticPresenceSimulation', { authenticatorId, enabled }),
    credentials: async () => (await devtools.send('WebAuthn.getCredentials', { authenticatorId })).credentials,
  };
}

/** Lets people of `am` sign in with an account at `employer`. */
export async function trustProvider(am, employer) {
  await employer.put('/realm-config/agents/OAuth2Client/am', {
    coreOAuth2ClientConfig: { userpassword: 'secret', redirectionUris: [`${am.base}/am/UI/Login`], scopes: ['openid', 'profile'] },
    advancedOAuth2ClientConfig: { name: ['Our shop'], grantTypes: ['authorization_code'], tokenEndpointAuthMethod: 'client_secret_basic' },
  });
  await am.put('/realm-config/services/SocialIdentityProviders/oidcConfig/employer', {
    clientId: 'am', clientSecret: 'secret', clientAuthenticationMethod: 'CLIENT_SECRET_BASIC', scopes: ['openid', 'profile'], managesUsers: false,
    wellKnownEndpoint: `${employer.base}/am/oauth2/.well-known/openid-configuration`, uiConfig: { buttonDisplayName: 'Example Ltd' },
  });
}
