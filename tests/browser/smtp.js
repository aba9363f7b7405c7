// A mail server on loopback that accepts every message.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';

/**
 * Returns the text of a message, whether it is quoted-printable or Base64.
 * @param {string} message
 */
function decoded(message) {
  const body = message.slice(message.indexOf('\n\n'));
  if (/^Content-Transfer-Encoding: base64/im.test(message)) return Buffer.from(body, 'base64').toString();
  return body.replaceAll('=\n', '').replace(/=([0-9A-F]{2})/g, (_, code) => String.fromCharCode(parseInt(code, 16)));
}

export async function mailServer() {
  /** @type {string[]} */
  const messages = [];
  const server = createServer((socket) => {
    /** @type {string | null} */
    let message = null;
    socket.write('220 ready\r\n');
    createInterface(socket).on('error', () => socket.destroy()).on('line', (line) => {
      if (message === null) {
        message = line === 'DATA' ? '' : null;
        socket.write(line === 'DATA' ? '354 go on\r\n' : '250 ok\r\n');
      } else if (line === '.') {
        messages.push(decoded(message));
        message = null;
        socket.write('250 ok\r\n');
      } else {
        message += `${line.replace(/^\./, '')}\n`;
      }
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  return { messages, port, close: () => server.close() };
}
