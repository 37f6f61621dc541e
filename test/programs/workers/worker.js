import { once } from 'node:events';
import http from 'node:http';
import net from 'node:net';
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { operation } from 'seedraft/programs';

const isFirst = hostname() === 'worker-1';

async function repeat(every, job) {
  for (let count = 1; ; count += 1) {
    await operation('job', () => job(count));
    await sleep(every);
  }
}

const MODES = {
  hangs: () => operation('job', () => new Promise(() => {})),
  fails: () =>
    repeat(isFirst ? 300 : 70, () => {
      if (!isFirst) return;
      console.log('refused');
      throw new Error('unknown worker');
    }),
  async prints() {
    for (const lines of [['error: gave up', 'complete'], ['one'], ['two']]) {
      await sleep(100);
      for (const line of lines) console.log(line);
    }
  },
  listens: () => net.connect(7, 'server').resume().write('?'),
  reads() {
    const socket = net.connect(7, 'server');
    return repeat(10, async () => {
      socket.write('?');
      const [reply] = await once(socket, 'data');
      if (reply.length < 5) throw new Error('half a reply');
    });
  },
  chunks: () =>
    repeat(2, async () => {
      const [response] = await once(http.get('http://server/'), 'response');
      const [chunk] = await once(response, 'data');
      if (chunk.length < Number(response.headers['content-length']))
        throw new Error('half a reply');
    }),
  fetches: () =>
    repeat(700, async (count) => {
      await (await fetch('http://server/')).text();
      throw new Error(`no item-${count}`);
    }),
};

// A timer keeps the process alive.
setInterval(() => {}, 60_000);
await sleep(100);
await MODES[process.argv[2]]();
