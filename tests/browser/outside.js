// A mail server and an LDAP directory on loopback, which can go away and come back. They speak just enough for a login.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { createInterface } from 'node:readline';
import { freePort } from './nodes.js';

async function server(talk) {
  const [port, sockets] = [await freePort(), new Set()];
  const listener = createServer((socket) => {
    sockets.add(socket.on('error', () => {}));
    talk(socket);
  });
  const comeBack = () => once(listener.listen(port, '127.0.0.1'), 'listening');
  const goAway = () => {
    listener.close();
    for (const socket of sockets) socket.destroy();
  };
  await comeBack();
  return { port, goAway, comeBack };
}

/** `mails` has the texts that have arrived. */
export async function mailServer() {
  const mails = [];
  const talk = (socket) => {
    let message = null;
    socket.write('220 ready\r\n');
    createInterface({ input: socket, crlfDelay: Infinity }).on('error', () => {}).on('line', (line) => {
      if (message && line !== '.') return message.push(line);
      if (message) mails.push(Buffer.from(message.slice(message.indexOf('')).join(''), 'base64').toString());
      message = line === 'DATA' ? [] : null;
      return socket.write(message ? '354 go on\r\n' : '250 fine\r\n');
    });
  };
  return { mails, ...(await server(talk)) };
}

/** Writes a BER element of less than 128 bytes. */
function element(tag, ...parts) {
  const content = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.from([tag, content.length]), content]);
}

/** A directory (RFC 4511) below `dc=example` with one person. The service account has the same password. */
export function directory(name, password) {
  const [BIND, SEARCH, SEQUENCE, SET, TEXT] = [0x60, 0x63, 0x30, 0x31, 0x04];
  const result = (tag, code) => element(tag, element(0x0a, [code]), element(TEXT), element(TEXT));
  const uid = element(SEQUENCE, element(TEXT, 'uid'), element(SET, element(TEXT, name)));
  const person = element(0x64, element(TEXT, `uid=${name},dc=example`), element(SEQUENCE, uid));
  return server((socket) => socket.on('data', (request) => {
    const content = request.subarray(request[1] < 0x80 ? 2 : request[1] - 0x80 + 2);
    const id = content.subarray(0, 2 + content[1]);
    const answers = {
      [BIND]: [result(0x61, request.includes(password) ? 0 : 49)],
      [SEARCH]: [...(request.includes(name) ? [person] : []), result(0x65, 0)],
    };
    for (const answer of answers[content[id.length]] ?? []) socket.write(element(SEQUENCE, id, answer));
  }));
}
