// Requests tokens (RFC 6749 §4.4, RFC 8693), and retries while the issuer is unavailable.
const { readFile } = process.getBuiltinModule('node:fs/promises');
const { setTimeout: sleep } = process.getBuiltinModule('node:timers/promises');
const { baseUrl } = require('./settings.js');

/** @import { TokenSourceOptions } from '../types.js' */

/** @typedef {{ scope: string, subjectToken?: string }} Grant With a subject token, it is an exchange. */
/** @typedef {{ value: string, lifetimeMs: number }} Token */
/** @typedef {{ reason: string | number, isTransient: boolean, retryAfterMs?: number }} Failure */

const TIMEOUT_MS = 10_000;
const MAX_ATTEMPTS = 6;
const FIRST_WAIT_MS = 250;
const TOKEN_EXCHANGE = 'urn:ietf:params:oauth:grant-type:token-exchange';
const ACCESS_TOKEN = 'urn:ietf:params:oauth:token-type:access_token';
const JWT_ASSERTION = 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer';

class TokenError extends Error {
  name = 'TokenError';

  /**
   * @param {string} code
   * @param {string} description
   */
  constructor(code, description) {
    super(`${code}: ${description}`);
    this.code = code;
  }
}

class TokenEndpoint {
  #issuer;
  #clientId;
  #secret;
  #workloadTokenFile;

  /** @param {TokenSourceOptions} options */
  constructor({ issuer, clientId, secret, workloadTokenFile }) {
    this.#issuer = baseUrl('issuer', issuer);
    if (!clientId) throw new TypeError('Set clientId.');
    if (Boolean(secret) === Boolean(workloadTokenFile)) throw new TypeError('Set either secret or workloadTokenFile.');

    this.#clientId = clientId;
    this.#secret = secret;
    this.#workloadTokenFile = workloadTokenFile;
  }

  /**
   * @param {Grant} grant
   * @returns {Promise<Token>}
   */
  async request(grant) {
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const deadline = Date.now() + TIMEOUT_MS;

    for (let attempt = 1; ; attempt += 1) {
      const outcome = await this.#attempt(grant, signal);
      if ('value' in outcome) return outcome;

      const waitMs = outcome.retryAfterMs ?? FIRST_WAIT_MS * 2 ** (attempt - 1);
      if (!outcome.isTransient || attempt === MAX_ATTEMPTS || Date.now() + waitMs >= deadline) {
        const description = `${this.#issuer} returned no token (${outcome.reason}). Check the URL, or try again.`;
        throw new TokenError('unavailable', description);
      }

      await sleep(waitMs);
    }
  }

  /**
   * @param {Grant} grant
   * @param {AbortSignal} signal
   * @returns {Promise<Token | Failure>}
   */
  async #attempt(grant, signal) {
    const url = `${this.#issuer}/access_token`;
    const headers = new Headers({ accept: 'application/json' });
    const body = parametersOf(grant);
    await this.#authenticate(headers, body);

    try {
      const response = await fetch(url, { method: 'POST', headers, body, signal, redirect: 'manual' });
      return readResponse(response, await response.text());
    } catch (error) {
      if (error instanceof TokenError) throw error;

      // A message can quote the response with its token, so only the kind of error is kept.
      const { name, cause } = /** @type {{ name: string, cause?: { code?: string } }} */ (error);
      return { reason: cause?.code ?? name, isTransient: true };
    }
  }

  /**
   * @param {Headers} headers
   * @param {URLSearchParams} body
   */
  async #authenticate(headers, body) {
    if (this.#secret) {
      const credentials = [this.#clientId, this.#secret].map(encodeURIComponent).join(':');
      headers.set('authorization', `Basic ${btoa(credentials)}`);
    }

    if (this.#workloadTokenFile) {
      body.set('client_id', this.#clientId);
      body.set('client_assertion_type', JWT_ASSERTION);
      body.set('client_assertion', await readWorkloadToken(this.#workloadTokenFile));
    }
  }
}

/** @param {Grant} grant */
function parametersOf({ scope, subjectToken }) {
  if (!subjectToken) return new URLSearchParams({ grant_type: 'client_credentials', scope });

  const subject = { subject_token: subjectToken, subject_token_type: ACCESS_TOKEN };
  return new URLSearchParams({ grant_type: TOKEN_EXCHANGE, scope, ...subject });
}

/**
 * The platform replaces the file before its token expires, so it is read for each request.
 * @param {string} file
 */
async function readWorkloadToken(file) {
  const content = await readFile(file, 'utf8').catch((error) => {
    const description = `The workload token cannot be read (${error.code}). Check workloadTokenFile.`;
    throw new TokenError('unavailable', description);
  });

  return content.trim();
}

/**
 * @param {Response} response
 * @param {string} text
 * @returns {Token | Failure}
 */
function readResponse({ status, headers }, text) {
  if (status === 429 || status >= 500) {
    const seconds = headers.get('retry-after') ?? '';
    const retryAfterMs = /^\d+$/.test(seconds) ? Number(seconds) * 1000 : undefined;
    return { reason: status, isTransient: true, retryAfterMs };
  }

  const body = parseObject(text);
  if (status >= 400 && typeof body.error === 'string') {
    throw new TokenError(body.error, String(body.error_description ?? 'The token request was rejected.'));
  }

  const value = body.access_token;
  const lifetimeMs = Number(body.expires_in ?? 0) * 1000;
  const isToken = status === 200 && typeof value === 'string' && /^[\x21-\x7e]+$/.test(value) && lifetimeMs >= 0;
  return isToken ? { value, lifetimeMs } : { reason: status, isTransient: false };
}

/**
 * @param {string} text
 * @returns {Record<string, unknown>}
 */
function parseObject(text) {
  try {
    return Object(JSON.parse(text));
  } catch {
    return {};
  }
}

module.exports = { TokenError, TokenEndpoint };
