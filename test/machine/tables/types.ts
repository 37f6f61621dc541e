/**
 * Proves, by being compiled with the build: handlers and callers get the types of a table's keys,
 * rows and indexes, and code for definitions without tables keeps its types. Nothing here runs.
 */
import {
  createNode,
  defineConfig,
  defineMachine,
  type Index,
  type MachineDefinition,
  type Range,
  reject,
  type StateMachine,
  type Table,
  table,
} from 'seedraft';
import { connect as connectPage } from 'seedraft/browser';
import { connect } from 'seedraft/client';
import { z } from 'zod';

interface User {
  email: string;
  city: string;
  age?: number;
}

const state = () => ({
  users: table<number, User>()
    .unique('email', ({ email }) => email)
    .index('age', ({ age }) => age)
    .index('city', ({ city }, id) => [city, id]),
  posts: table<[author: number, slug: string], string>().set([1, 'hello'], 'Hello'),
  lastId: 0,
});
declare const { users, posts }: ReturnType<typeof state>;

// --- keys and rows

users.get(1) satisfies User | undefined;
[...users] satisfies [number, User][];
[...posts.keys()] satisfies [number, string][];
// @ts-expect-error: the row may be missing.
users.get(1).email satisfies string;
// @ts-expect-error: a wrong key.
users.get('1');
// @ts-expect-error: a part of the key is missing.
posts.get([1]);
// @ts-expect-error: an incomplete row.
users.set(1, { email: 'a' });
// @ts-expect-error: a date is no key.
table<Date, User>();
// @ts-expect-error: indexes are no argument.
table<number, User>({ email: (user: User) => user.email });

// --- ranges

users.values({ after: undefined, to: 5, reverse: true, limit: 10 });
posts.values({ prefix: [1], from: [1, 'a'], before: [2] });
// @ts-expect-error: numbers have no prefix.
users.values({ prefix: 1 });
// @ts-expect-error: a wrong part.
posts.values({ prefix: ['1'] });
// @ts-expect-error: too many parts.
posts.values({ from: [1, 'a', 'b'] });
declare const path: string[];
table<string[], string>().values({ from: [...path, -Infinity] });
// @ts-expect-error: a wrong option.
users.values({ until: 5 });

// --- indexes

users.by.email.get('a') satisfies User | undefined;
users.by.age.getAll(30) satisfies User[];
[...users.by.email.keys({ prefix: 'a' })] satisfies number[];
users.by.city.first({ prefix: ['Oslo'], after: ['Oslo', 7] });
// @ts-expect-error: a wrong name.
users.by.mail.get('a');
// @ts-expect-error: a table without indexes.
posts.by.email.get('a');
// @ts-expect-error: a wrong key.
users.by.email.get(1);
// @ts-expect-error: rows without a key are not in the index.
users.by.age.get(undefined);
// @ts-expect-error: the parts are swapped.
users.by.city.get([7, 'Oslo']);
// @ts-expect-error: a boolean is no key.
table<number, User>().index('isAdult', ({ age = 0 }) => age >= 18);

// --- functions that handlers share

declare function rename(users: Table<number, User>, id: number): void;
declare function find(users: Table<number, User, { email: string }>): void;
declare function page(index: Index<string, number, User>, range: Range<string>): void;
rename(users, 1);
find(users);
page(users.by.email, { after: 'a' });
// @ts-expect-error: it lacks the index.
find(table<number, User>());

// --- migrations

const commands = { nothing: () => {} };
defineMachine({
  state,
  commands,
  migrate: {
    users: (row, version, { key }) => (version < 2 ? { email: key.toFixed(), city: '' } : row),
    posts: (_, __, { key: [, slug] }) => slug,
    lastId: (time, _, { dateOf }) => dateOf(time),
  },
});
// @ts-expect-error: an incomplete row.
defineMachine({ state, commands, migrate: { users: () => ({ email: '' }) } });
// @ts-expect-error: a wrong value of a field.
defineMachine({ state, commands, migrate: { lastId: () => '0' } });
// @ts-expect-error: a wrong name.
defineMachine({ state, commands, migrate: { user: () => ({ email: '', city: '' }) } });

// --- callers

// biome-ignore lint/suspicious/noExplicitAny: no other type matches all operations.
type AnyDefinition = MachineDefinition<object, any, any>;

const machine = defineMachine({
  state,
  commands: {
    move: {
      input: z.object({ id: z.int(), city: z.string() }),
      run({ users }, { id, city }) {
        const user = users.get(id);
        if (user === undefined) return reject('NO_USER', { id });
        user.city = city;
        return user;
      },
    },
  },
  queries: { slugs: ({ posts }) => [...posts.keys()].map(([, slug]) => slug) },
  timers: { never: { at: ({ users }) => users.by.age.first()?.age, run: () => {} } },
  invariants: { 'ids are used': ({ users, lastId }) => users.size <= lastId },
});
machine satisfies AnyDefinition;
machine satisfies () => StateMachine;
defineConfig({ machine, before: machine });

const node = await createNode({ id: 1, address: '', data: '', machine });
const client = await connect({ endpoints: [], machine });
for (const { commands, queries } of [node, client]) {
  (await commands.move({ id: 1, city: 'Oslo' })) satisfies User;
  (await queries.slugs()) satisfies string[];
  // @ts-expect-error: a wrong input.
  await commands.move({ id: '1', city: 'Oslo' });
}
// @ts-expect-error: only handlers can read tables.
node.stateMachine.state.users.get(1);
// @ts-expect-error: the same without a member.
machine().state.users.get(1);

declare const error: unknown;
if (machine.isRejection(error)) {
  if (error.code === 'NO_USER') error.details.id satisfies number;
  if (error.code === 'DUPLICATE_KEY' || error.code === 'LIMIT_EXCEEDED') error.details.trim();
  if (error.code === 'MACHINE_ERROR' || error.code === 'STATE_LIMIT') error.details.trim();
  if (error.code === 'TRY_AGAIN') error.details?.trim();
  // @ts-expect-error: a wrong code.
  if (error.code === 'DUPLICATE') throw error;
}

// --- without tables

const replayed = defineMachine({
  state: () => ({ seats: new Map<number, string>(), anything: JSON.parse('0') }),
  migrate: (old) => ({ seats: old.seats, anything: 0 }),
  commands: { book: () => reject('TAKEN') },
});
replayed satisfies AnyDefinition;
replayed().state.seats satisfies Map<number, string>;
if (replayed.isRejection(error))
  error.code satisfies 'TAKEN' | 'UNKNOWN_OPERATION' | 'INVALID_INPUT';

export async function generic<State extends object>(state: () => State): Promise<State[]> {
  const machine = defineMachine({ state, migrate: state, commands });
  machine satisfies MachineDefinition<State, typeof commands, Record<never, never>>;
  machine satisfies AnyDefinition;
  machine().onTime(machine().nextDeadline());
  const node = await createNode({ id: 1, address: '', data: '', machine });
  return [machine().state, node.stateMachine.state];
}

defineMachine({
  state,
  commands: { nothing() {} },
  timers: {
    byRow: {
      table: 'users',
      index: 'age',
      run({ users }, { key, row }, { time }) {
        users.set(key satisfies number, { ...row, age: time });
      },
    },
    whole: {
      at: ({ users }) => users.first()?.age,
      run: ({ users }, { time }) => void users.delete(time),
    },
    // @ts-expect-error The keys of this index are no deadlines.
    byText: { table: 'users', index: 'email', run() {} },
  },
});

export function asOnAMap(users: Table<number, User>, ada: User): string[] {
  users.getOrInsert(1, ada).city = 'London';
  users.getOrInsertComputed(2, (id) => ({ ...ada, age: id })).city = 'Paris';
  // @ts-expect-error The row lacks its fields.
  users.getOrInsert(3, {});
  return users
    .values()
    .filter(({ age }) => age === 2)
    .map(({ city }) => city)
    .toArray();
}

export async function withUsing(): Promise<void> {
  await using node = await createNode({ address: '', data: '' });
  await using client = await connect({ endpoints: [node.clientAddress] });
  await using _lock = await client.lock('job');
  using _page = connectPage({ urls: ['/'] });
}
