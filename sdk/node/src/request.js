// Reads a request of Node.js for the check, and prepares it for the handler.
const { SUBPROTOCOLS, mayReachHandler } = require('./headers.js');
const { withoutToken } = require('./subprotocols.js');
const { sentUpgrades } = require('./upgrades.js');

/** @import { IncomingMessage } from 'node:http' */
/** @import { OriginalRequest, Permit } from './check.js' */
/** @import { Header } from './headers.js' */

/** @typedef {Pick<import('express').Request, 'app' | 'originalUrl' | 'protocol' | 'ip'>} AddedByExpress */

/**
 * Node.js sets `upgrade` if it has passed the request to the listeners of that event.
 * @typedef {IncomingMessage & Partial<AddedByExpress> & { upgrade?: boolean }} Request
 */

/**
 * @param {Request} request
 * @returns {OriginalRequest}
 */
function originalRequest(request) {
  return {
    method: request.method ?? '',
    // In a mounted router, `url` lacks the mount path.
    target: request.originalUrl ?? request.url ?? '',
    ...sentUpgrades.get(request),
    isHandshake: /websocket/i.test(request.headers.upgrade ?? ''),
    // These three come from X-Forwarded-* only as far as Express's setting `trust proxy` allows.
    scheme: request.protocol ?? ('encrypted' in request.socket ? 'https' : 'http'),
    host: hostWithPort(request),
    address: request.ip ?? request.socket.remoteAddress ?? '',
    headers: headerLines(request),
  };
}

/**
 * In Express 4, `request.host` lacks the port.
 * @param {Request} request
 */
function hostWithPort(request) {
  const forwarded = request.headers['x-forwarded-host'];
  if (!forwarded || !isFromTrustedProxy(request)) return request.headers.host ?? '';

  const [first] = String(forwarded).split(',');
  return first.trim();
}

/**
 * Returns the headers that a handler would read. Serverless adapters and earlier middleware set only `headers`,
 * but only `rawHeaders` shows that one such as Authorization was repeated.
 * @param {Request} request
 * @returns {Header[]}
 */
function headerLines({ headers, rawHeaders }) {
  const received = valuesByName(rawHeaders);

  return Object.entries(headers).flatMap(([name, current]) => {
    const values = received[name]?.length > 1 ? received[name] : [current ?? []].flat();
    return values.map((value) => /** @type {Header} */ ([name.toLowerCase(), String(value)]));
  });
}

/** @param {string[]} rawHeaders */
function valuesByName(rawHeaders) {
  /** @type {Record<string, string[]>} */
  const values = Object.create(null);

  for (let index = 0; index < rawHeaders.length; index += 2) {
    const name = rawHeaders[index].toLowerCase();
    values[name] ??= [];
    values[name].push(rawHeaders[index + 1]);
  }
  return values;
}

/** @param {Request} request */
function isFromTrustedProxy({ app, socket }) {
  const trustsProxy = app?.get('trust proxy fn');
  return Boolean(trustsProxy?.(socket.remoteAddress, 0));
}

/**
 * Sets the caller, and replaces headers as a gateway does, in all three forms in which Node.js has them.
 * @param {Request} request
 * @param {Permit} permit
 * @param {boolean} keepProxyHeaders
 */
function attachIdentity(request, { caller, identity }, keepProxyHeaders) {
  const isProxyTrusted = keepProxyHeaders || isFromTrustedProxy(request);
  const { headers } = request;

  for (const name of Object.keys(headers)) {
    if (!mayReachHandler(name.toLowerCase(), isProxyTrusted)) delete headers[name];
  }

  const subprotocols = withoutToken(headers[SUBPROTOCOLS]);
  const added = subprotocols ? { ...identity, [SUBPROTOCOLS]: subprotocols } : identity;
  delete headers[SUBPROTOCOLS];

  request.rawHeaders = [...headerLines(request), ...Object.entries(added)].flat();
  request.headersDistinct = valuesByName(request.rawHeaders);
  Object.assign(headers, added);
  request.caller = caller;
}

module.exports = { originalRequest, attachIdentity };
