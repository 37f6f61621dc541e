// The fixed work against which the costs of tests are measured (costs.mjs). It prints its own CPU
// seconds. Like a test, it starts Node, compiles much code that runs briefly, and then moves small
// objects through queues, maps and codecs. It imports nothing of the product.
//
// Any change to this work changes the unit, and so outdates every number in test/costs.json.
import { createHash } from 'node:crypto';

const HANDLERS = 400;
const EVENTS = 30_000;
const QUEUE_LENGTH = 64;

const handlers = Array.from(
  { length: HANDLERS },
  (_, n) =>
    new Function(
      'state',
      'event',
      `const key = 'key ' + ((event.value + ${n}) % 4096);
       const row = state.get(key) ?? { count: 0, recent: [], field${n % 16}: key };
       const recent = [...row.recent.filter(({ at }) => at % 3 !== ${n % 3}).slice(-3), event];
       state.set(key, { ...row, count: row.count + 1, recent });
       return { key, count: row.count, times: recent.map(({ at }) => at) };`,
    ),
);

const state = new Map();
const hash = createHash('sha256');
const queue = [];
let random = 1;
for (let now = 0; now < EVENTS; now++) {
  random = (random * 48_271) % 2_147_483_647;
  const at = now + (random % 100);
  queue.splice(queue.findLastIndex((event) => event.at <= at) + 1, 0, { at, value: random });
  if (queue.length < QUEUE_LENGTH) continue;

  const event = queue.shift();
  const bytes = Buffer.from(JSON.stringify(handlers[event.value % HANDLERS](state, event)));
  hash.update(JSON.parse(bytes.toString()).key);
  if (now % 16 === 0) await null;
}

const { user, system } = process.cpuUsage();
console.log((user + system) / 1e6);
