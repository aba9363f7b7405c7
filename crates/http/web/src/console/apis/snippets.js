// @ts-check
// Commands, code and the file for an API. The server limits the names of APIs and scopes to characters that are safe in
// comments; all other text is quoted.
import { inShell } from '../clients/snippets.js';
import { gateways } from './gateways.js';

/** @typedef {import('./rules.js').Api} Api */
/** @typedef {Record<'issuer' | 'token_endpoint' | 'introspection_endpoint' | 'jwks_uri', string>} Metadata */

/** A string literal of JavaScript, Python and YAML. @param {string} text */
const literal = (text) => JSON.stringify(text)
  .replace(/[\x7f-\x9f\u2028\u2029\ufffe\uffff]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** A value in YAML's flow style. @param {any} value @returns {string} */
function flow(value) {
  if (Array.isArray(value)) return `[${value.map(flow).join(', ')}]`;
  if (typeof value === 'object') return `{${Object.entries(value).map(member).join(', ')}}`;
  const isPlain = /^[a-z][\w-]*$/i.test(value)
    && !/^(y|n|yes|no|on|off|true|false|null|inf|infinity|nan)$/i.test(value);
  return typeof value === 'string' && !isPlain ? literal(value) : String(value);
}

/** @param {[string, unknown]} entry */
const member = ([name, value]) => `${flow(name)}: ${flow(value)}`;

/** The server omits these fields while they have their default values. */
const OPTIONAL_FIELDS = [
  'hosts', 'basePath', 'enforcement', 'allowPreflight', 'allowEncodedSlashes', 'allowEncodedDelimiters',
  'senderConstraint', 'forwardGroups', 'maxStaleSeconds', 'owners', 'requireSecondPerson',
];

/** @param {Api} api */
function yaml(api) {
  const { name, description, resources, scopes, tokenFormat, tokenLifetime, access, routes, introspectors } = api;
  const optional = Object.entries(api).filter(([field]) => OPTIONAL_FIELDS.includes(field));
  const set = (/** @type {object} */ object) =>
    Object.entries(object).filter(([, value]) => value && value.length !== 0).map(member);
  const block = (/** @type {string} */ title, /** @type {string[]} */ lines) =>
    (lines.length ? [`${title}:`, ...lines.map((line) => `  ${line}`)] : []);
  const lines = [
    ...set({ description, resources, tokenFormat, tokenLifetime, introspectors, ...Object.fromEntries(optional) }),
    ...block('scopes', Object.entries(scopes).map(member)),
    ...block('access', access.map((rule) => `- ${flow(rule)}`)),
    ...block('routes', routes.map((route) => `- ${flow(route)}`)),
    ...block('tests', (api.tests ?? []).map((test) => `- ${flow(test)}`)),
  ];
  return [`# ${name}.yaml, for quorate apply`, ...block('apis', block(flow(name), lines))].join('\n');
}

/** @param {Api} api @param {Metadata} metadata */
function commands({ name, access, scopes }, metadata) {
  const rule = access.find(({ client, user, group }) => client && !user && !group);
  const scope = (rule?.scopes ?? Object.keys(scopes).slice(0, 1)).map((one) => `api://${name}/${one}`).join(' ');
  const curl = (/** @type {string} */ endpoint, /** @type {string} */ client) =>
    `read -rs SECRET   # paste the client's secret, press Enter
curl -s ${inShell(endpoint)} \\
  -u ${inShell(`${encodeURIComponent(client)}:`)}"$SECRET" \\`;
  return {
    'Token request': `${curl(metadata.token_endpoint, rule?.client ?? 'CLIENT_ID')}
  -d grant_type=client_credentials --data-urlencode scope=${inShell(scope)}`,
    'Introspection': `# As the client ${name}, or as an introspector. Check "active", "aud" and "scope" in the response.
${curl(metadata.introspection_endpoint, name)}
  --data-urlencode token="$TOKEN"`,
  };
}

/** @param {Api} api @param {Metadata} metadata */
function libraries({ name, resources, tokenLifetime }, { issuer, jwks_uri: keys }) {
  const audience = `[${[name, ...resources].map(literal).join(', ')}]`;
  const caveat = `Offline validation: a withdrawn or revoked token passes for up to ${tokenLifetime} seconds.`;
  return {
    PyJWT: `# pip install 'pyjwt[crypto]'
# ${caveat}
import jwt

keys = jwt.PyJWKClient(${literal(keys)})


def verify(token: str, scope: str) -> dict:
    key = keys.get_signing_key_from_jwt(token)
    claims = jwt.decode(token, key, [key.algorithm_name], audience=${audience},
                        issuer=${literal(issuer)}, options={"require": ["quorate_api"]})
    if jwt.get_unverified_header(token).get("typ") != "at+jwt" or scope not in claims.get("scope", "").split():
        raise PermissionError(f"an access token with the scope {scope} is required")
    return claims`,
    jose: `// npm install jose
// ${caveat}
import { createRemoteJWKSet, jwtVerify } from "jose";

const keys = createRemoteJWKSet(new URL(${literal(keys)}));

export async function verify(token, scope) {
  const { payload } = await jwtVerify(token, keys, {
    issuer: ${literal(issuer)},
    audience: ${audience},
    typ: "at+jwt",
    requiredClaims: ["quorate_api"],
  });
  if (!payload.scope?.split(" ").includes(scope)) throw new Error(\`the scope \${scope} is required\`);
  return payload;
}`,
  };
}

/**
 * Returns the snippets by title.
 * @param {Api} api
 * @param {Metadata} metadata the realm's discovery document
 * @returns {Promise<Record<string, string>>}
 */
export const snippets = async (api, metadata) => ({
  ...commands(api, metadata),
  ...await gateways(api, metadata.token_endpoint.replace(/\/access_token$/, '')),
  ...(api.tokenFormat === 'jwt' && libraries(api, metadata)),
  'YAML file': yaml(api),
});
