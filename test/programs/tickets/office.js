/** Hands out ticket numbers, with two bugs: it takes no lock, and never reconnects to the store. */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

createServer((socket) => {
  const store = connect(80, 'store').on('error', () => {});
  const ask = (line) => {
    store.write(line);
    return once(store, 'data');
  };
  socket.on('data', async () =>
    socket.write(String(await ask(`set ${Number(await ask('get')) + 1}`))),
  );
}).listen(80);
