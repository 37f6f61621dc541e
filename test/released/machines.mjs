/**
 * The machines of the fixtures. The recorder runs them on a release, and the tests on this version,
 * so a machine must not change once a fixture has used it. Add another one instead.
 *
 * - `since` is the first release that could run the machine.
 * - `pausesTimers` says that its commands can run while its timers are paused.
 * - `options(seedraft)` returns its options for the `createNode` of that module.
 * - `before` has the `options` and `write` of an earlier deployment, which the recorder runs first.
 * - `write(node, round)` changes the state. Each round writes other values.
 * - `read(node, round, options)` asks for the whole state. `round` is the last one that was written.
 */
import * as z from 'zod';
import { until } from '../dist/tools/until.js';
import { Counters } from '../node/rows/counters.mjs';

const PATIENTLY = { timeout: 120_000 };
const YEAR = 365 * 24 * 3_600_000;

/** Returns JSON data that still tells apart the types which JSON lacks. */
export function toJson(value) {
  if (value === undefined) return { undefined: true };
  if (typeof value === 'bigint') return { bigint: `${value}` };
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Date) return { date: value.getTime() };
  if (value instanceof Uint8Array) return { bytes: Buffer.from(value).toString('hex') };
  if (value instanceof Map) return { map: toJson([...value]) };
  if (value instanceof Set) return { set: toJson([...value]) };
  if (Array.isArray(value)) return value.map(toJson);
  return Object.fromEntries(Object.entries(value).map(([key, field]) => [key, toJson(field)]));
}

const keyValueStore = {
  pausesTimers: true,
  async write(node, round) {
    const commands = [
      ['put', 'a', `small ${round}`, round],
      ['put', 'a', `large é\0 ${round}`, 'x'.repeat(300)],
      ['put', 'a', `bytes ${round}`, Uint8Array.of(0, 255, round)],
      ['put', 'a', `expiring ${round}`, true, { ttl: YEAR }],
      ['put', 'a', 'overwritten', `round ${round}`],
      ['put', 'a', `deleted in round ${round + 1}`, 1],
      ['delete', 'a', `deleted in round ${round}`],
      ['increment', 'a', 'counter', 7],
      ...(round === 1 ? [['ringSize', 'b', 'ring', 16]] : []),
      ['ringAdd', 'b', 'ring', `node ${round}`],
      ['hllAdd', 'b', 'sketch', ['x', `y ${round}`]],
      ['bloomAdd', 'b', 'filter', [`x ${round}`]],
      ['put', 'flushed', 'key', 1],
      ['flush', 'flushed'],
    ];
    for (const command of commands) {
      const { status } = await node.propose(command, PATIENTLY);
      if (status === 'refused') throw new Error(`${command[0]} was refused`);
    }
  },
  async read(node) {
    return [
      await node.query(['scan', 'a', '', 1000, null]),
      await node.query(['count', 'b']),
      await node.query(['count', 'flushed']),
      await node.query(['ring', 'b', 'ring']),
      await node.query(['hllCount', 'b', ['sketch']]),
      await node.query(['bloomHas', 'b', 'filter', ['x 1', 'x 2', 'absent']]),
    ];
  },
};

/** A class without a digest, whose snapshot has one chunk for each command. */
class Journal {
  #lines = [];
  apply(command, { index, time }) {
    return this.#lines.push({ command, index, time });
  }
  query() {
    return this.#lines;
  }
  snapshot() {
    return [...this.#lines].values();
  }
  restore(chunks) {
    this.#lines = [...chunks];
  }
}

/** The timer's deadline has passed when a command sets it, so below level 3 its time is 1. */
const jobs = ({ defineMachine, reject }) =>
  defineMachine({
    name: 'jobs',
    state: () => ({ waiting: [], started: new Map(), all: [] }),
    commands: {
      add: {
        input: z.object({ name: z.string(), isDue: z.boolean() }),
        run({ waiting, all }, { name, isDue }) {
          if (all.some((job) => job.name === name)) return reject('TWICE', { name });
          const job = { name, at: new Date(7), size: 2n ** 70n, tags: new Set(['é']) };
          all.push(job);
          if (isDue) waiting.push(job);
        },
      },
    },
    queries: {
      jobs: ({ started, all }) => all.map((job) => [job, started.get(job.name) === job]),
      waiting: ({ waiting }) => waiting.length,
    },
    timers: {
      start: {
        at: ({ waiting }) => (waiting.length > 0 ? 1 : undefined),
        run({ waiting, started }, { time }) {
          const job = waiting.pop();
          started.set(job.name, Object.assign(job, { time }));
        },
      },
    },
  });

/** The prices and references of the effects that each member has begun to run. */
const charges = new WeakMap();

const charge = z.object({
  price: z.number().transform((euros) => 100 * euros),
  reference: z.string().default(() => crypto.randomUUID()),
});

/** Unless `isProviderUp`, no effect ever ends, so all of them go on waiting. */
export function shop({ defineMachine, table }, isProviderUp = false) {
  const begun = new Map();
  const machine = defineMachine({
    name: 'shop',
    state: () => ({
      orders: table()
        .index('rank', ({ rank }) => rank)
        .unique('code', ({ code }) => code),
      paid: table(),
      count: 0,
    }),
    commands: {
      buy(state, _, { emit }) {
        const n = ++state.count;
        const note = 'x'.repeat(100 * n);
        state.orders.set(n, { rank: -n, code: `é${n}`, at: new Date(n), tags: new Set([n]), note });
        emit.charge({ price: n });
        return n;
      },
      charged: {
        internal: true,
        input: z.object({ input: charge, result: z.number() }),
        run: ({ paid }, { input, result }) => void paid.set(input.price, result),
      },
    },
    queries: {
      all: ({ orders, count }) => [count, [...orders], [...orders.by.rank], [...orders.by.code]],
      paid: ({ paid }) => [...paid],
    },
    effects: {
      charge: {
        input: charge,
        concurrency: 100,
        timeout: 600_000,
        run({ price, reference }) {
          begun.set(price, reference);
          return isProviderUp ? price : new Promise(() => {});
        },
        onResult: 'charged',
      },
    },
  });
  charges.set(machine, begun);
  return machine;
}

/** Buys under the round's idempotency key. A repetition gets the first answer. */
const buy = (node, round) =>
  until('an order', async () => {
    const response = await fetch(`http://${node.apis.http}/commands/buy`, {
      method: 'POST',
      headers: { 'idempotency-key': `round-${round}`, connection: 'close' },
    });
    return (await response.json()).result;
  });

/** Enough rows for several pages of a table. */
const articles = ({ defineMachine, table }) =>
  defineMachine({
    state: () => ({ articles: table().multiIndex('tag', ({ tags }) => tags) }),
    commands: {
      publish({ articles }) {
        for (let n = 0; n < 40; n += 1)
          articles.set(articles.size, {
            tags: [`a${n % 3}`, `b${n % 5}`],
            text: 'x'.repeat(9 * n),
          });
      },
    },
    queries: { all: ({ articles }) => [[...articles], [...articles.by.tag.keys()]] },
  });

/** Up to 0.8.0 all commands shared the schema's default. A log keeps the meaning that it had. */
const users = ({ defineMachine }) =>
  defineMachine({
    state: () => ({ users: [] }),
    commands: {
      add: {
        input: z.object({ roles: z.array(z.string()) }).default({ roles: [] }),
        run: ({ users }, access) => void users.push(access),
      },
      promote: ({ users }) => void users.at(-1).roles.push('admin'),
    },
    queries: { roles: ({ users }) => users.map(({ roles }) => roles.join()) },
  });

/** From level 6, a failed transaction is undone, and a guard notices a key that came and went. */
const transactions = {
  async write(node, round) {
    const transfer = (to) => [
      'transact',
      [['$atomic', '', ['absent']]],
      [
        ['increment', 'a', 'from', -round],
        ['increment', 'a', to, round],
      ],
    ];
    const commands = [
      ['put', 'a', 'closed', 'no number'],
      transfer('open'),
      transfer('closed'),
      ['put', 'a', `gone ${round}`, 1],
      ['delete', 'a', `gone ${round}`],
    ];
    for (const command of commands) await node.propose(command, PATIENTLY);
  },
  async read(node) {
    const guards = ['gone 1', 'gone 2', 'never'].map((key) => ['a', key, ['absentSince', 1]]);
    return [
      await node.query(['scan', 'a', '', 1000, null]),
      ...(await Promise.all(guards.map((guard) => node.query(['meets', [guard]])))),
    ];
  },
};

/** `others` are further tables and fields. Those that a deployment drops are marked as unused. */
export const notes = ({ defineMachine, table }, others = () => ({}), removed = undefined) =>
  defineMachine({
    ...(removed && { removed }),
    state: () => ({ notes: table().index('length', (text) => text.length), ...others() }),
    commands: {
      add: ({ notes }) => void notes.set(notes.size, 'x'.repeat(9 - notes.size)),
      draft(state) {
        state.drafts.set(1, 'draft');
        state.motto = 'kept';
      },
    },
    queries: {
      all: ({ notes }) => [...notes.by.length],
      dropped: ({ drafts, motto }) => [[...drafts], motto],
    },
  });

/** Its effects have an owner and bounds, and never end. Each order cancels the last but one. */
const reservations = ({ defineMachine, table }) =>
  defineMachine({
    state: () => ({ cancelled: table() }),
    commands: {
      order({ cancelled }, _, { emit, cancel }) {
        const id = cancelled.size + 1;
        emit.reserve(id);
        cancelled.set(id, cancel.reserve(id - 2));
      },
      abandoned: { internal: true, input: z.unknown(), run() {} },
    },
    queries: { cancelled: ({ cancelled }) => [...cancelled.values()] },
    effects: {
      reserve: {
        input: z.number(),
        timeout: 600_000,
        run: () => new Promise(() => {}),
        owner: (id) => `owner ${id}`,
        maxAttempts: 100,
        maxAge: YEAR,
        cancelBy: (id) => id,
        onAbandoned: 'abandoned',
      },
    },
  });

export const MACHINES = {
  'keys-in-memory': { since: '0.1.0', options: () => ({}), ...keyValueStore },
  'keys-on-disk': { since: '0.2.0', options: () => ({ state: 'disk' }), ...keyValueStore },
  class: {
    since: '0.1.0',
    options: () => ({ machine: () => new Journal() }),
    write: (node, round) => node.propose({ round, bytes: Uint8Array.of(round) }, PATIENTLY),
    read: (node) => node.query(null),
  },
  'class-on-disk': {
    since: '0.2.0',
    options: () => ({ machine: () => new Counters(), state: 'disk' }),
    write: (node, round) => node.propose(['add', `round ${round}`, 2 ** round], PATIENTLY),
    read: (node) => node.query(['sum', '', '~']),
  },
  replayed: {
    since: '0.3.0',
    options: (seedraft) => ({ machine: jobs(seedraft) }),
    async write(node, round) {
      const job = { name: `job ${round}`, isDue: round % 2 === 1 };
      await node.commands.add(job, PATIENTLY);
      // These are rejected, but reach the log, since `propose` does not validate.
      for (const command of [['add', job], ['add'], ['other']])
        await node.propose(command, PATIENTLY);
      await until('the timer', async () => (await node.queries.waiting()) === 0);
    },
    read: (node) => node.queries.jobs(undefined, PATIENTLY),
  },
  tables: {
    since: '0.4.0',
    options: (seedraft) => ({ machine: shop(seedraft), apis: { http: '127.0.0.1:0' } }),
    write: buy,
    async read(node, round, { machine }) {
      const repeated = [await buy(node, round - 1), await buy(node, round)];
      const { waiting } = node.status().rows.effects;
      const begun = charges.get(machine);
      await until('the effects', () => begun.size === waiting);
      const effects = [...begun].sort(([one], [other]) => one - other);
      return { repeated, effects, rows: await node.queries.all(undefined, PATIENTLY) };
    },
  },
  'multi-index': {
    since: '0.5.0',
    options: (seedraft) => ({ machine: articles(seedraft) }),
    write: (node) => node.commands.publish(undefined, PATIENTLY),
    read: (node) => node.queries.all(undefined, PATIENTLY),
  },
  'schema-default': {
    since: '0.8.0',
    options: (seedraft) => ({ machine: users(seedraft) }),
    async write(node, round) {
      // Only entries behind the snapshot show whether a replay shares the default.
      if (round % 2 === 1) return;
      for (const name of ['add', 'add', 'promote']) await node.commands[name](undefined, PATIENTLY);
    },
    read: (node) => node.queries.roles(undefined, PATIENTLY),
  },
  'keys-on-disk-in-transactions': {
    since: '0.10.0',
    options: () => ({ state: 'disk' }),
    ...transactions,
  },
  'unused-table': {
    since: '0.10.0',
    before: {
      options: (seedraft) => ({
        machine: notes(seedraft, () => ({ drafts: seedraft.table(), motto: '' })),
      }),
      write: (node) => node.commands.draft(undefined, PATIENTLY),
    },
    options: (seedraft) => ({ machine: notes(seedraft) }),
    write: (node) => node.commands.add(undefined, PATIENTLY),
    read: (node) => node.queries.all(undefined, PATIENTLY),
  },
  'bounded-effects': {
    since: '0.10.0',
    options: (seedraft) => ({ machine: reservations(seedraft) }),
    write: (node) => node.commands.order(undefined, PATIENTLY),
    read: (node) => node.queries.cancelled(undefined, PATIENTLY),
  },
};

/** Two lists of the same objects. With more than 65,536 of them, 0.3.0 wrapped its references. */
export const sharedObjects = ({ defineMachine }) =>
  defineMachine({
    state: () => ({ first: [], second: [] }),
    commands: {
      share({ first, second }) {
        for (let n = 0; n <= 65_536; n += 1) second.push(first[first.push([n % 3]) - 1]);
      },
      reverse: ({ second }) => void second.reverse(),
    },
    queries: {
      shared: ({ first, second }) => second.filter((object, at) => object === first[at]).length,
    },
  });

/** A protocol that keeps one record for each key. */
export const notebook = ({ defineProtocol }) =>
  defineProtocol({
    name: 'notebook',
    members: 1,
    messages: ['Unused'],
    member: ({ records }) => ({
      state: () => null,
      step({ type, request, tag }) {
        if (type === 'Persisted') return { replies: [{ request: tag, output: null }] };
        if (type !== 'Request') return undefined;
        if (request.f === 'write') return { persist: { records: request.input, tag: request.id } };
        return { replies: [{ request: request.id, output: [...records] }] };
      },
    }),
  });
