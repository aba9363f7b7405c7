// @ts-check
// Commands, code and the file for an API. The server limits the names of APIs and scopes to characters that are safe in
// comments; all other text is quoted.
import { inShell, literal } from '../clients/snippets.js';
import { fileOf } from '../files.js';
import { gateways } from './gateways.js';
import { packages } from './packages.js';

/** @typedef {import('./rules.js').Api} Api */
/** @typedef {Record<'issuer' | 'token_endpoint' | 'introspection_endpoint' | 'jwks_uri', string>} Metadata */

/** @param {Api} api @param {Metadata} metadata */
function commands({ name, access, scopes, implementedBy = [name] }, metadata) {
  const [service = 'CLIENT_ID'] = implementedBy;
  const rule = access.find(({ client, user, group }) => client && !user && !group);
  const scope = (rule?.scopes ?? Object.keys(scopes).slice(0, 1)).map((one) => `api://${name}/${one}`).join(' ');
  const curl = (/** @type {string} */ endpoint, /** @type {string} */ client) =>
    `read -rs SECRET   # paste the client's secret, press Enter
curl -s ${inShell(endpoint)} \\
  -u ${inShell(`${encodeURIComponent(client)}:`)}"$SECRET" \\`;
  return {
    'Token request': `${curl(metadata.token_endpoint, rule?.client ?? 'CLIENT_ID')}
  -d grant_type=client_credentials --data-urlencode scope=${inShell(scope)}`,
    'Introspection': `# As a client that implements ${name}, or as an introspector. Check "active", "aud" and "scope" in the response.
${curl(metadata.introspection_endpoint, service)}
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
export async function snippets(api, metadata) {
  const endpoints = metadata.token_endpoint.replace(/\/access_token$/, '');
  const [configurations, file] = await Promise.all([gateways(api, endpoints), fileOf('apis', api.name, api)]);

  return {
    ...packages(api.name, endpoints),
    ...configurations,
    ...commands(api, metadata),
    ...(api.tokenFormat === 'jwt' && libraries(api, metadata)),
    'YAML file': file,
  };
}
