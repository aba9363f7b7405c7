// HTTP requests to one node. They use no proxy and follow no redirect, because they carry the caller's token.
const http = process.getBuiltinModule('node:http');
const https = process.getBuiltinModule('node:https');

/** @import { IncomingHttpHeaders, IncomingMessage, RequestOptions } from 'node:http' */

const MAX_CONNECTIONS = 64;
const IDLE_MS = 4000;
const MAX_HEADER_BYTES = 64 * 1024;
const MAX_BODY_BYTES = 256 * 1024;

/** @typedef {{ status: number, headers: IncomingHttpHeaders, body: Buffer }} Reply */

class Connections {
  #url;
  #protocol;
  #persistent;
  #singleUse;

  /**
   * @param {string} url
   * @param {string} [ca]
   */
  constructor(url, ca) {
    const options = { ca, maxSockets: MAX_CONNECTIONS };

    this.#url = url;
    this.#protocol = url.startsWith('https:') ? https : http;
    this.#persistent = new this.#protocol.Agent({ ...options, keepAlive: true, timeout: IDLE_MS });
    this.#singleUse = new this.#protocol.Agent(options);
  }

  /**
   * @param {string} path
   * @param {Record<string, string>} headers
   * @param {AbortSignal} signal
   */
  async get(path, headers, signal) {
    try {
      return await this.#send(path, { headers, signal, agent: this.#persistent });
    } catch (error) {
      const { code } = /** @type {NodeJS.ErrnoException} */ (error);
      if (signal.aborted || (code !== 'ECONNRESET' && code !== 'EPIPE')) throw error;

      // A healthy node may close an idle connection just as it is reused, and the other idle ones with it.
      return this.#send(path, { headers, signal, agent: this.#singleUse });
    }
  }

  /**
   * @param {string} path
   * @param {RequestOptions} options
   * @returns {Promise<Reply>}
   */
  async #send(path, options) {
    /** @type {IncomingMessage} */
    const response = await new Promise((resolve, reject) => {
      const request = this.#protocol.get(this.#url + path, { ...options, maxHeaderSize: MAX_HEADER_BYTES }, resolve);
      request.on('error', reject);
      // After the status 101, there is neither a response nor an error.
      request.on('upgrade', (upgraded, socket) => {
        socket.destroy();
        reject(new Error(`it responded with status ${upgraded.statusCode}`));
      });
    });

    let body = Buffer.alloc(0);
    for await (const chunk of response) {
      body = Buffer.concat([body, chunk]);
      if (body.length > MAX_BODY_BYTES) throw new Error('the response is too large');
    }

    return { status: response.statusCode ?? 0, headers: response.headers, body };
  }
}

module.exports = { Connections };
