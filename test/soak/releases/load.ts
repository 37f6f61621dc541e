/**
 * The simulated program of the clients. Operations begin on a fixed schedule, whether or not the
 * earlier ones have ended, so that a slow release gets the same load as a fast one. Only an import
 * waits for its replies.
 */
import { EventEmitter, once } from 'node:events';
import { hostname } from 'node:os';
import { setTimeout as wait } from 'node:timers/promises';
import { connect } from 'seedraft/client';
import { operation } from 'seedraft/programs';
import { machine } from './machine.ts';
import { CLIENT_PORT, LOAD_BEGINS, LOAD_ENDS, MEMBERS, timeoutOf } from './setting.ts';

interface Store {
  put(key: string, text: string): Promise<unknown>;
  get(key: string): Promise<unknown>;
  /**
   * Yields each value of the key named `prefix`. The subscription covers all keys that begin with
   * `prefix`, so that key must be the only one.
   */
  follow(prefix: string): AsyncIterable<unknown>;
}

/** This is more than a connection sends before it waits for a flow control receipt. */
const LARGE = 'x'.repeat(400_000);

/**
 * The callers of an import each write one value after the other, until the time `ends`. On links
 * of 2 Mbit/s a value then waits for about 5 s, which is more than the leader queues.
 */
const IMPORT = { callers: 16, value: 'x'.repeat(70_000), ends: 19_000 };

const optionsFor = (operation: string) => ({
  endpoints: MEMBERS.map((name) => `${name}:${CLIENT_PORT}`),
  timeouts: { connect: LOAD_ENDS, call: timeoutOf(operation) },
});

async function openKv(operation = ''): Promise<Store> {
  const kv = (await connect(optionsFor(operation))).kv();
  return {
    put: (key, text) => kv.put(key, text),
    get: (key) => kv.get(key),
    async *follow(prefix) {
      for await (const event of kv.watch(prefix)) {
        if (event.type === 'reset') yield event.items[0]?.value;
        else if (event.type === 'put') yield event.item.value;
      }
    },
  };
}

async function openTables(operation = ''): Promise<Store> {
  const { commands, queries, live } = await connect({ ...optionsFor(operation), machine });
  return {
    put: (key, text) => commands.put([key, text]),
    get: (key) => queries.list(key),
    async *follow(prefix) {
      for await (const texts of live.list(prefix)) yield texts[0];
    },
  };
}

const open = process.env.STORE === 'tables' ? openTables : openKv;
const hasLargeValues = process.env.LARGE_VALUES === 'true';
const loadBegins = wait(LOAD_BEGINS);
// A client that connects while a new cluster is still forming may subscribe on a follower instead
// of the leader. A fault of the leader or a follower would then strike the releases differently.
const clusterHasFormed = wait(LOAD_BEGINS - 1000);

type Action = (count: number) => Promise<unknown>;

async function repeat(name: string, every: number, action: Action): Promise<void> {
  await loadBegins;
  for (let count = 1; count * every <= LOAD_ENDS - LOAD_BEGINS; count += 1) {
    void operation(name, async () => void (await action(count)));
    await wait(every);
  }
}

/** Returns an action that writes a key, and ends when the subscriber has seen that or a later write. */
function update(writer: Store, subscriber: Store, key: string): Action {
  const changes = new EventEmitter().setMaxListeners(0);
  let shown = 0;
  const follow = async (): Promise<void> => {
    for await (const text of subscriber.follow(key)) {
      shown = Number(text);
      changes.emit('change');
    }
  };
  // A subscription must outlast outages. If it ends, all later updates count as failed.
  follow().catch(console.error);

  return async (count) => {
    await writer.put(key, `${count}`);
    while (shown < count) await once(changes, 'change');
  };
}

async function importValues(store: Store, caller: number): Promise<void> {
  await loadBegins;
  await wait((caller + 1) * 100);
  while (performance.now() < IMPORT.ends)
    await operation('import', async () => void (await store.put(`import/${caller}`, IMPORT.value)));
}

const store = await open();
if (hostname() === 'app-1') {
  await store.put('page', '0');
  if (hasLargeValues) await store.put('page/body', LARGE);
  void repeat('write', 300, (count) => store.put('small', `${count}`));
  void repeat('read', 700, () => store.get('small'));
  void repeat('update of a busy client', 3000, update(store, store, 'page'));
} else {
  await store.put('counter', '0');
  if (hasLargeValues) void repeat('large write', 2500, () => store.put('large', LARGE));
  await clusterHasFormed;
  const importers = await Promise.all(
    Array.from({ length: Number(process.env.IMPORTERS) }, () => open('import')),
  );
  for (let caller = 0; importers.length > 0 && caller < IMPORT.callers; caller += 1)
    void importValues(importers[caller % importers.length]!, caller);
  void repeat('update of an idle client', 1000, update(store, await open(), 'counter'));
}
