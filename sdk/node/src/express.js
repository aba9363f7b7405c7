// Connects the check to Express, and to the `upgrade` event of its server.
const { Guard } = require('./guard.js');
const { recordUpgrades, sentUpgrades } = require('./upgrades.js');

/** @import { ServerResponse } from 'node:http' */
/** @import { UpgradeListener } from '../types.js' */
/** @import { Request } from './request.js' */

/** @type {typeof import('../types.js').protect} */
function protect(options) {
  const guard = new Guard(options);
  recordUpgrades();

  /**
   * @param {Request} request
   * @param {ServerResponse} response
   * @param {(error?: unknown) => void} next
   */
  async function middleware(request, response, next) {
    if (request.upgrade && !sentUpgrades.has(request)) {
      request.socket.destroy();
      return next(new Error('The original path of this upgrade is unknown. Use protectServer in place of protect.'));
    }

    try {
      const isAdmitted = await guard.admit(request, response);
      if (!isAdmitted) return;
    } catch (error) {
      // Express 4 ignores a rejected promise, which would end the process.
      return next(error);
    }

    next();
  }

  /** @type {(listener: UpgradeListener) => UpgradeListener} */
  middleware.upgrade = (listener) => (request, socket, head) => {
    guard.admitUpgrade(request, socket).then(
      (isAdmitted) => isAdmitted && listener(request, socket, head),
      () => socket.destroy(),
    );
  };

  return middleware;
}

module.exports = { protect };
