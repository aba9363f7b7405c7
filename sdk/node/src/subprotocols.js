// A browser cannot set Authorization for a WebSocket, so it offers its token as a subprotocol.

const TOKEN_PREFIX = 'base64url.bearer.quorate.';

/** @param {string} header */
function entries(header) {
  return header.split(',').map((entry) => entry.trim());
}

/** @param {string} [header] */
function offeredToken(header = '') {
  const entry = entries(header).find((offered) => offered.startsWith(TOKEN_PREFIX)) ?? '';
  return Buffer.from(entry.slice(TOKEN_PREFIX.length), 'base64url').toString();
}

/** @param {string} [header] */
function withoutToken(header = '') {
  const others = entries(header).filter((entry) => !entry.startsWith(TOKEN_PREFIX));
  return others.join(', ');
}

module.exports = { offeredToken, withoutToken };
