// Remembers how each upgrade was sent. Libraries such as express-ws change it before any middleware runs.
const { subscribe } = process.getBuiltinModule('node:diagnostics_channel');

/** @import { EventEmitter } from 'node:events' */
/** @import { IncomingMessage } from 'node:http' */

/** @type {WeakMap<IncomingMessage, { method: string, target: string }>} */
const sentUpgrades = new WeakMap();

/** @type {WeakSet<EventEmitter>} */
const observed = new WeakSet();
let isRecording = false;

/** Middleware does not know its server, so this finds the servers by their connections. */
function recordUpgrades() {
  if (isRecording) return;
  isRecording = true;

  subscribe('net.server.socket', (message) => {
    const { server } = /** @type {{ socket: { server?: EventEmitter } }} */ (message).socket;
    if (server && !observed.has(server)) observe(server);
  });
}

/**
 * A listener cannot do this: its presence changes how Node.js treats upgrades.
 * @param {EventEmitter} server
 */
function observe(server) {
  const emit = server.emit.bind(server);
  observed.add(server);

  server.emit = (event, ...parameters) => {
    const [request] = parameters;
    if (event === 'upgrade' && request?.url) sentUpgrades.set(request, { method: request.method, target: request.url });

    return emit(event, ...parameters);
  };
}

module.exports = { sentUpgrades, recordUpgrades };
