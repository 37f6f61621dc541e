/** Charges an order on every request, and counts the charges. */
import { createServer } from 'node:net';

const charges = new Map<string, number>();

createServer((socket) => {
  socket.on('error', () => {});
  let text = '';
  socket.on('data', (data) => {
    text += data;
    if (!text.endsWith('\n')) return;
    const [what, order = ''] = text.trim().split(' ');
    if (what === 'charge') charges.set(order, (charges.get(order) ?? 0) + 1);
    socket.end(`${charges.get(order) ?? 0}\n`);
  });
}).listen(80);
