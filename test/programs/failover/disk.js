/** A register that ignores a repeated write. */
import { createSocket } from 'node:dgram';

const socket = createSocket('udp4').bind(7000);
const written = new Set();
let value = null;

socket.on('message', (bytes, { port, address }) => {
  const message = JSON.parse(bytes);
  if (message.value && !written.has(message.value)) {
    value = message.value;
    written.add(value);
  }
  socket.send(JSON.stringify({ ...message, value, version: written.size }), port, address);
});
