/** Tells its name and its clocks over HTTP, and echoes lines on port 7. */
import { createServer as createWebServer } from 'node:http';
import { createServer } from 'node:net';
import { hostname } from 'node:os';

createWebServer((request, response) => {
  request.resume().on('end', () => {
    response.end(JSON.stringify({ name: hostname(), date: Date.now(), now: performance.now() }));
  });
}).listen(80);

createServer((socket) => {
  socket.on('error', ({ code }) => console.log(`echo: ${code}`));
  socket.on('data', (bytes) => socket.write(`${hostname()} ${bytes}`));
}).listen(7);
