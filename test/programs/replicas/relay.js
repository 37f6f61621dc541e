/** Passes each message on to all other clients. */
import { createServer } from 'node:net';

const sockets = new Set();
createServer((socket) => {
  sockets.add(socket);
  socket.on('error', () => {}).on('close', () => sockets.delete(socket));
  socket.on('data', (bytes) => {
    for (const other of sockets)
      if (other !== socket) other.write(`${process.env.PREFIX ?? ''}${bytes}`);
  });
}).listen(80);
