/** A service that starts in the way that its first argument names. */
import { existsSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

let isWarm = true;
const listen = (port = 80) =>
  http
    .createServer((request, response) => {
      if (request.url === '/crash') throw new Error('a handler throws');
      response.writeHead(isWarm ? 200 : 503).end();
    })
    .listen(port);
const connect = () => fetch('http://store', { signal: AbortSignal.timeout(2000) });

const starts = {
  quick: () => listen(),
  slow: () => sleep(6000).then(() => listen()),
  'slow in the background': () => void starts.slow(),
  'very slow': () => sleep(50_000).then(() => listen()),
  async cold() {
    isWarm = false;
    listen();
    await sleep(3000);
    isWarm = true;
    listen(81);
    console.log('the cache is warm');
  },
  ticking: () => setInterval(() => console.log('tick'), 100),
  worker: () => setInterval(() => {}, 1000),
  'connects first': () => connect().then(() => listen()),
  'connects in the background': () => void starts['connects first'](),
  'connects after listening': () => listen() && connect(),
  'connects as a worker': () => connect().then(starts.worker),
  'leaves a lock'() {
    if (existsSync('/lock')) throw new Error('the lock is taken');
    writeFileSync('/lock', '');
    listen();
  },
  'exits at a lock': () => (existsSync('/lock') ? process.exit(3) : starts['leaves a lock']()),
};
await starts[process.argv[2]]();
