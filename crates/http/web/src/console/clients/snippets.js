// @ts-check
// Programs that get a token for a client. The secret is a variable: it does not stay in the history of a shell.
import { realm } from '../address.js';
import { realmPath } from '../api.js';
import { publicUrl } from '../public-url.js';

/** @typedef {import('./settings.js').Client} Client */

const DEVICE = 'urn:ietf:params:oauth:grant-type:device_code';

/** Path of the OAuth 2.0 endpoints of the realm, below the context path. */
export const endpoints = () => `/oauth2/${realmPath(realm())}`;
const base = () => publicUrl(endpoints());

/** @param {string} text */
export const inShell = (text) => (/^[\w:/.@-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`);

/** A string literal of JavaScript, Python and Go. @param {string} text */
export const literal = (text) => JSON.stringify(text)
  .replace(/[\x7f-\x9f\u2028\u2029\ufffe\uffff]/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** How the client proves itself to curl. @param {Client} client */
function credentials({ id, method, isPublic }) {
  if (isPublic || method === 'none') return `-d client_id=${inShell(id)}`;
  if (method === 'client_secret_post') return `-d client_id=${inShell(id)} --data-urlencode client_secret="$SECRET"`;
  return `-u ${inShell(`${encodeURIComponent(id)}:`)}"$SECRET"`;
}

/** @param {Client} client */
export function curl(client) {
  const { id, grants, scopes, redirects, isPublic } = client;
  const who = credentials(client);
  const scope = scopes.length ? [`  --data-urlencode scope=${inShell(scopes.join(' '))}`] : [];
  const token = (/** @type {string[]} */ ...lines) => [`curl -s $O/access_token ${who}`, ...lines].join(' \\\n');
  const start = [...(isPublic ? [] : ['read -rs SECRET   # paste the secret, press Enter']), `O=${base()}`];

  if (grants.includes('client_credentials') && !isPublic) {
    return [...start, token('  -d grant_type=client_credentials', ...scope)].join('\n');
  }
  if (grants.includes(DEVICE)) {
    return [
      ...start,
      [`curl -s $O/device/code ${who}`, ...scope].join(' \\\n'),
      '# Show user_code and verification_uri to the user, and ask every 5 seconds:',
      token(`  -d grant_type=${DEVICE}`, '  -d device_code=…'),
    ].join('\n');
  }
  const redirect = redirects[0] ?? '';
  const query = new URLSearchParams({ response_type: 'code', client_id: id, redirect_uri: redirect, state: 'try' });
  if (scopes.length) query.set('scope', scopes.join(' '));
  return [
    ...start,
    'V=$(openssl rand -hex 32)   # proves that the same program asks twice (RFC 7636)',
    'C=$(printf %s "$V" | openssl dgst -sha256 -binary | basenc --base64url | tr -d =)',
    `echo "$O/authorize?${query}&code_challenge_method=S256&code_challenge=$C"`,
    '# Open that address, sign in, and copy "code" from the address that you come back to:',
    'read -r CODE',
    token(
      '  -d grant_type=authorization_code -d code="$CODE" -d code_verifier="$V"',
      `  --data-urlencode redirect_uri=${inShell(redirect)}`,
    ),
  ].join('\n');
}

/** @param {Client} client */
export function node({ id, scopes, method }) {
  const scope = JSON.stringify(scopes.join(' '));
  const isInBody = method === 'client_secret_post';
  const header = "  headers: { Authorization: 'Basic ' + btoa([id, secret].map(encodeURIComponent).join(':')) },";
  return [
    '// SECRET=… node token.mjs',
    `const id = ${JSON.stringify(id)}, secret = process.env.SECRET;`,
    `const body = new URLSearchParams({ grant_type: 'client_credentials', scope: ${scope} });`,
    ...(isInBody ? ["body.set('client_id', id);", "body.set('client_secret', secret);"] : []),
    `const answer = await fetch(${JSON.stringify(`${base()}/access_token`)}, {`,
    "  method: 'POST',",
    ...(isInBody ? [] : [header]),
    '  body,',
    '});',
    'console.log(await answer.json());',
  ].join('\n');
}

/** @param {Client} client */
export function java({ id, scopes, method }) {
  const isInBody = method === 'client_secret_post';
  const basic = '.header("Authorization", "Basic " + Base64.getEncoder().encodeToString(pair.getBytes()))';
  return `// SECRET=… java Token.java
import java.net.*;
import java.net.http.*;
import java.util.Base64;
import static java.nio.charset.StandardCharsets.UTF_8;

class Token {
    static String encoded(String text) { return URLEncoder.encode(text, UTF_8); }

    public static void main(String[] args) throws Exception {
        String id = encoded(${JSON.stringify(id)}), secret = encoded(System.getenv("SECRET"));
        String pair = id + ":" + secret;
        String form = "grant_type=client_credentials&scope=" + encoded(${JSON.stringify(scopes.join(' '))});
${isInBody ? '        form += "&client_id=" + id + "&client_secret=" + secret;\n' : ''}\
        var request = HttpRequest.newBuilder(URI.create(${JSON.stringify(`${base()}/access_token`)}))
            .header("Content-Type", "application/x-www-form-urlencoded")
${isInBody ? '' : `            ${basic}\n`}\
            .POST(HttpRequest.BodyPublishers.ofString(form)).build();
        System.out.println(HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString()).body());
    }
}`;
}
