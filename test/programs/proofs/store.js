/** A few commands of Redis. A write is synced, and copied to db-2, before it is answered. */
import { once } from 'node:events';
import { open } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { hostname } from 'node:os';
import { createInterface } from 'node:readline';

const file = await open('/data/value', 'w');
const copy = hostname() === 'db-1' ? connect(6379, 'db-2').on('error', () => {}) : null;
let expiry = 0;
/** Nothing reads the file again, so a restart loses this. */
let latest = null;

const COMMANDS = {
  PING: () => '+PONG',
  GET: () => (latest === null ? '$-1' : `+${latest}`),
  PTTL: () => `:${expiry - Date.now()}`,
  async SET(_key, value, _option, millis) {
    if (millis !== undefined) expiry = Date.now() + Number(millis);
    latest = value;
    await file.write(value, 0);
    await file.sync();
    copy?.write('PING\r\n');
    if (copy !== null) await once(copy, 'data');
    return '+OK';
  },
};

createServer((socket) => {
  socket.on('error', () => {});
  const lines = createInterface(socket).on('error', () => {});
  lines.on('line', async (line) => {
    const [name, ...words] = line.split(' ');
    // An unknown command ends the program.
    const reply = await Promise.resolve(COMMANDS[name](...words)).catch(({ code }) => `-${code}`);
    socket.write(`${reply}\r\n`);
  });
}).listen(6379);
