// @ts-check
// Labels and controls for the authentication settings of a realm, and for the settings of a client.
import { GRANTS } from '../clients/settings.js';
import { anyOf, oneOf } from '../controls.js';
import { may } from '../rights.js';
import { amended } from './schema.js';

/** @typedef {import('../schema.js').Schema} Schema */

/** @param {string} title @param {Schema} [more] @returns {Schema} */
const main = (title, more) => ({ title, isMain: true, ...more });

/** @type {Record<string, Schema>} */
const AUTHENTICATION = {
  orgConfig: main('Default journey', { description: 'It runs if a login names no other.' }),
  mfaPolicy: main('MFA policy', {
    control: oneOf({ off: 'Off', optional: 'Optional', required: 'Required' }),
  }),
  commonPasswords: main('Common passwords', {
    description: 'Leaked passwords, dictionary words and keyboard patterns',
    control: oneOf({ allow: 'Allow', rejectForUsers: 'Reject when users choose them', reject: 'Always reject' }),
  }),
  loginFailureLockoutMode: main('Lock accounts after failed logins'),
  adminAuthModule: { title: 'Journey for administrators' },
};

/** @param {Schema} schema */
export const authentication = (schema) => amended(schema, (name) => AUTHENTICATION[name]);

const RESPONSE_TYPES = ['code', 'token', 'id_token', 'code id_token', 'code token', 'token id_token', 'code token id_token'];

/** @type {Record<string, Schema>} */
const CLIENT = {
  scopes: main('Scopes'),
  redirectionUris: main('Redirect URIs'),
  grantTypes: main('Grant types', { control: anyOf(GRANTS) }),
  claimMappings: main('Claims from attributes'),
  responseTypes: { control: anyOf(Object.fromEntries(RESPONSE_TYPES.map((type) => [type, type]))) },
  statelessTokensEnabled: { title: 'JWT access tokens' },
};

/** @type {Record<string, string>} */
const PLUGINS = { PROVIDER: 'As the provider', SCRIPTED: 'Script', JAVA: 'Built in', POLICY: 'Policies' };

/** The settings that the form shows to an owner without privileges. The server rejects changes of the others. */
const OF_OWNERS = new Set([
  'status', 'clientType', 'clientName', 'name', 'descriptions', 'contacts', 'clientUri', 'policyUri', 'tosURI',
  'scopes', 'defaultScopes', 'grantTypes', 'responseTypes', 'scopeClaimsInIdToken', 'idTokenSignedResponseAlg',
  'redirectionUris', 'postLogoutRedirectUri', 'javascriptOrigins', 'loopbackInterfaceRedirection',
  'tokenEndpointAuthMethod', 'tokenEndpointAuthSigningAlgorithm', 'jwkSet', 'publicKeyLocation', 'mTLSSubjectDN', 'mTLSTrustedCert',
  'dpop_bound_access_tokens', 'dpop_nonce_required', 'require_pushed_authorization_requests', 'mTLSCertificateBoundAccessTokens',
  'refreshTokenGracePeriod', 'formerSecretLifetime',
]);

const GRANTS_OF_OWNERS = /^(authorization_code|refresh_token|client_credentials)$|:(device_code|token-exchange)$/;

/** @param {string} name @returns {Schema | undefined} */
function forOwner(name) {
  if (name !== 'grantTypes') return OF_OWNERS.has(name) ? CLIENT[name] : { isHidden: true };

  const grants = Object.entries(GRANTS).filter(([grant]) => GRANTS_OF_OWNERS.test(grant));
  return main('Grant types', { control: anyOf(Object.fromEntries(grants)) });
}

/** @param {Schema} schema */
export const client = (schema) => amended(schema, (name, { enum: types = [] }) => {
  if (!may('agents')) return forOwner(name);
  if (!name.endsWith('PluginType')) return CLIENT[name];

  return { control: oneOf(Object.fromEntries(types.map((type) => [type, PLUGINS[type] ?? type]))) };
});
