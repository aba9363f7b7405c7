// @ts-check
// What the console knows of OAuth 2.0 clients.
import { badge } from '../page.js';

export const CLIENTS = 'realm-config/agents/OAuth2Client';

/** Grant types in words. @type {Record<string, string>} */
export const GRANTS = {
  'authorization_code': 'Authorization code',
  'client_credentials': 'Client credentials',
  'refresh_token': 'Refresh token',
  'password': 'Password',
  'implicit': 'Implicit',
  'urn:ietf:params:oauth:grant-type:device_code': 'Device code',
  'urn:ietf:params:oauth:grant-type:jwt-bearer': 'JWT bearer',
  'urn:ietf:params:oauth:grant-type:saml2-bearer': 'SAML bearer',
  'urn:ietf:params:oauth:grant-type:token-exchange': 'Token exchange',
  'urn:ietf:params:oauth:grant-type:uma-ticket': 'UMA',
  'urn:openid:params:grant-type:ciba': 'CIBA',
};

/** The types that a client can declare, in words. @type {Record<string, string>} */
const TYPES = { service: 'Service', web: 'Web application', app: 'App', device: 'Device' };

/** A scope may have a description for users: `read|Your orders`. @param {string} scope */
export const scopeName = (scope) => scope.split('|')[0] ?? scope;

/** Values of a client that is read alone are wrapped. @param {any} value */
const plain = (value) => (value !== null && typeof value === 'object' && 'inherited' in value ? value.value : value);

/**
 * The settings that most screens need.
 * @param {any} client
 */
export function summary(client) {
  const core = (/** @type {string} */ name) => plain(client.coreOAuth2ClientConfig?.[name]);
  const advanced = (/** @type {string} */ name) => plain(client.advancedOAuth2ClientConfig?.[name]);
  return {
    id: /** @type {string} */ (client._id),
    name: String(advanced('name')?.[0] ?? core('clientName')?.[0] ?? ''),
    type: /** @type {string} */ (advanced('declaredType') ?? ''),
    isActive: core('status') !== 'Inactive',
    isPublic: core('clientType') === 'Public',
    grants: /** @type {string[]} */ (advanced('grantTypes') ?? []),
    scopes: /** @type {string[]} */ (core('scopes') ?? []).map(scopeName),
    redirects: /** @type {string[]} */ (core('redirectionUris') ?? []),
    prefixes: /** @type {string[]} */ (advanced('redirectUriPrefixes') ?? []),
    origins: /** @type {string[]} */ (advanced('javascriptOrigins') ?? []),
    method: /** @type {string} */ (advanced('tokenEndpointAuthMethod') ?? 'client_secret_basic'),
    lifetime: Number(core('accessTokenLifetime') ?? 0),
    isConsentImplied: advanced('isConsentImplied') === true,
  };
}
/** @typedef {ReturnType<typeof summary>} Client */

/** @param {Client} client */
export const state = (client) => (client.isActive ? badge('yes', 'Active') : badge('off', 'Inactive'));

/** Returns its declared type, or else that of RFC 6749. @param {Client} client */
export const typeName = ({ type, isPublic }) => TYPES[type] ?? (isPublic ? 'Public' : 'Confidential');

/** @param {Client} client */
export const grantNames = ({ grants }) => grants.map((grant) => GRANTS[grant] ?? grant).join(', ');
