// The test double. No other module loads it.
const { callerOf } = require('./caller.js');
const { Check } = require('./check.js');
const { IDENTITY, pick } = require('./headers.js');
const { CachedToken } = require('./token-cache.js');

/** @import { Caller } from '../types.js' */

const TOKEN = 'test-token';
const { decide } = Check.prototype;
const { get } = CachedToken.prototype;

/** @type {typeof import('../testing.js').mockCaller} */
function mockCaller(fields = {}) {
  const identity = fields ? identityOf(fields) : {};
  const caller = callerOf(identity, fields?.token ?? TOKEN);

  Check.prototype.decide = async () => ({ caller, identity });
  CachedToken.prototype.get = async () => TOKEN;
}

/** @type {typeof import('../testing.js').resetCaller} */
function resetCaller() {
  Check.prototype.decide = decide;
  CachedToken.prototype.get = get;
}

/** @param {Partial<Caller>} caller */
function identityOf({ subject = 'test-user', subjectType = 'user', client = 'test-client', scopes, groups, actor }) {
  const headers = {
    'x-auth-subject': encodeURI(subject),
    'x-auth-subject-type': subjectType,
    'x-auth-client': encodeURI(client),
    'x-auth-scope': scopes?.map(encodeURI).join(' '),
    'x-auth-groups': groups?.map(encodeURIComponent).join(','),
    'x-auth-actor': encodeURI(actor ?? ''),
  };

  return pick(headers, IDENTITY);
}

module.exports = { mockCaller, resetCaller };
