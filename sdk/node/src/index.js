// CommonJS, so that Jest can load the package. Its modules get those of Node.js from `getBuiltinModule`,
// because `require` does not exist in a bundle in the format ESM.
const { protect } = require('./express.js');
const { protectServer } = require('./server.js');
const { TokenError } = require('./token-endpoint.js');
const { tokenSource } = require('./token-source.js');

module.exports = { protect, protectServer, TokenError, tokenSource };
