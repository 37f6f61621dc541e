/**
 * The first member leads, and the second takes over after TIMEOUT ms of silence, although the first
 * may still serve. All store each value on a disk that they share, so a crash loses nothing. The bug
 * is a leader that answers reads from its cache; with FIXED it asks the disk.
 */
import { createSocket } from 'node:dgram';
import { hostname } from 'node:os';

const socket = createSocket('udp4').bind(7000);
const send = (message, port, host) => socket.send(JSON.stringify(message), port, host, () => {});
const isFirst = hostname() === 'member-1';
let [leads, silence, cache] = [isFirst, 0, { version: 0 }];
const pending = new Set();

setInterval(() => {
  if (isFirst) send({ beat: true }, 7000, '10.0.0.2');
  else if (++silence === 10) {
    [leads, cache] = [true, { version: 0 }];
    console.log('taking over');
  }
}, process.env.TIMEOUT / 10);

socket.on('message', (bytes, { port, address }) => {
  const message = JSON.parse(bytes);
  const { id, value, version, client } = message;
  if (message.beat) [leads, silence] = [false, 0];
  else if (client) {
    if (pending.delete(id) && version > cache.version) cache = message;
    send({ id, value }, ...client);
  } else if (!leads) send({ id, isRefused: true }, port, address);
  else if (!value && cache.value && !process.env.FIXED)
    send({ id, value: cache.value }, port, address);
  else {
    pending.add(id);
    send({ id, value, client: [port, address] }, 7000, 'disk');
  }
});
