/** Keeps one number, and closes connections that are idle for a second. */
import { createServer } from 'node:net';

let number = '0';
createServer((socket) => {
  socket.on('error', () => {}).setTimeout(1000, () => socket.destroy());
  socket.on('data', (line) => {
    const [, written] = String(line).split(' ');
    number = written ?? number;
    socket.write(number);
  });
}).listen(80);
