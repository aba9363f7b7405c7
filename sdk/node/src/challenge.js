// Reads why an API has rejected a token (RFC 6750 §3).

// Quoted values are matched whole, so that text inside them is not read as a parameter.
const PARAMETER = /(?<![\w-])([\w-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,"]*))/g;

/**
 * @param {Response} response
 * @param {number} status
 * @param {string} error
 */
function hasChallenge(response, status, error) {
  if (response.status !== status) return false;

  const header = response.headers.get('www-authenticate') ?? '';
  const parameters = [...header.matchAll(PARAMETER)];
  return parameters.some(([, name, quoted, plain]) => name.toLowerCase() === 'error' && (quoted ?? plain) === error);
}

module.exports = { hasChallenge };
