/**
 * Proves that no function of a definition begins between a hard stop and the end of its reload, and
 * that all functions are those of the new evaluation afterwards.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { defineBase, defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { encodeRequest } from '../../packages/machine/src/index.ts';
import { command, TableCluster } from './table-cluster.ts';

/** Each function of the definition adds its name to `calls`. */
function evaluated(version = 1) {
  const calls = new Set();
  const spy =
    (name, run = () => true) =>
    (...given) =>
      calls.add(name) && run(...given);
  const schema = (name) => ({ '~standard': { validate: spy(name, (value) => ({ value })) } });
  const base = defineBase({
    state: () => ({ rows: table().index('size', spy('index', Number)), isDue: false }),
    caller: { schema: schema('caller schema'), fromToken: spy('fromToken', (id) => ({ id })) },
    effects: { mail: { input: schema('effect schema'), run: spy('effect') } },
  });
  const add = (state, key, { emit }) => {
    state.rows.set(key, 1);
    state.isDue = true;
    emit.mail(key);
    return key;
  };
  const definition = defineMachine({
    ...base,
    version,
    migrate: { rows: spy('migrate', Number) },
    commands: {
      add: base.guard(spy('guard')).command({ input: schema('input'), run: spy('command', add) }),
    },
    queries: { one: spy('query'), size: spy('live query', ({ rows }) => rows.size) },
    timers: {
      reset: {
        at: spy('deadline', ({ isDue }) => (isDue ? 0 : undefined)),
        run: spy('timer', (state) => void Object.assign(state, { isDue: false })),
      },
    },
  });
  return { definition, calls };
}

/** Ends the member's next job by a hard stop. The returned function ends the reload. */
function stopNextJob(cluster, old) {
  const { supervisor } = cluster.member(1);
  const { inTime } = supervisor;
  let resume;
  supervisor.inTime = (action) => !inTime(action);
  supervisor.onHardStop = () => {
    old.calls.clear();
    supervisor.inTime = inTime;
    supervisor.reloading = new Promise((resolve) => {
      resume = resolve;
    });
  };
  return ({ definition }) => {
    cluster.evaluation(1).replaceCode(definition());
    supervisor.reloading = null;
    resume();
  };
}

test('all kinds of work wait for the reload, and then run the new functions', async () => {
  const [old, fresh] = [evaluated(), evaluated()];
  const cluster = new TableCluster(old.definition);
  const sizes = cluster.follow(1, 'size');
  cluster.command('add', 'before');
  cluster.run(5);
  const endReload = stopNextJob(cluster, old);
  const query = { type: 'Query', mode: 'stale', query: encodeRequest('one') };
  const ids = cluster.askAll(1, [command('add', 'stopped'), query]);
  ids.push(cluster.ask(1, command('add', 'after')));
  const caller = cluster.member(1).machine.callers.of('ada');
  // Followers share the old functions here, and check the index with them.
  const oldCalls = () => [...old.calls].filter((name) => name !== 'index');
  cluster.run(50);
  await nextTurn();
  expect([oldCalls(), cluster.answers(ids)]).toEqual([[], ['stopped', undefined, undefined]]);

  endReload(fresh);
  cluster.run(30);
  await caller;
  expect([oldCalls(), cluster.answers(ids)]).toEqual([[], ['stopped', true, 'after']]);
  expect([sizes.at(-1), cluster.leader()]).toEqual([3, 1]);
  expect([...fresh.calls].sort().join()).toBe(
    'caller schema,command,deadline,effect,effect schema,fromToken,guard,index,input,live query,query,timer',
  );
});

test('a migration in progress goes on with the new functions', () => {
  const [old, fresh] = [evaluated(2), evaluated(2)];
  const cluster = new TableCluster(evaluated().definition, { members: 1 });
  cluster.command('add', 'row');
  cluster.deploy(old.definition, 1);
  const endReload = stopNextJob(cluster, old);
  cluster.run(500);
  endReload(fresh);
  cluster.run(500);
  expect(cluster.evaluation(1).head().version).toBe(2);
  expect([...old.calls]).toEqual([]);
  expect([...fresh.calls]).toEqual(expect.arrayContaining(['migrate', 'index']));
});

const run = () => {};
const ANY = { '~standard': { validate: (value) => ({ value }) } };
const FIRST = { state: () => ({ a: table().index('i', Number), b: table() }), commands: { run } };

test.each([
  [{ version: 2 }, 'now declares the version 2'],
  [{ removed: ['old'] }, 'now declares the removal of old'],
  [{ name: 'other' }, 'now declares the name other'],
  [{ commands: { run: { run, access: 'public' } } }, 'now declares the public command run'],
  [{ commands: { run: { run, internal: true } } }, 'now declares the internal command run'],
  [{ queries: { ask: run } }, 'now declares the query ask'],
  [{ timers: { tick: { at: run, run } } }, 'now declares the timer tick'],
  [{ effects: { mail: { run } } }, 'now declares the effect mail'],
  [{ migrate: { a: run } }, 'now declares the migration of a'],
  [{ caller: { schema: ANY, fromToken: run } }, 'now declares a caller'],
  [{ state: () => ({ ...FIRST.state(), count: 0 }) }, 'now declares the field count'],
  [{ state: () => ({ a: table(), b: table() }) }, 'no longer declares the index a.i'],
  [{ state: () => ({ a: table().unique('i', Number) }) }, 'now declares the unique index a.i'],
  [{ state: () => ({ b: table(), ...FIRST.state() }) }, 'in another order'],
  [{ state: () => ({}) }, 'now has no tables'],
])('other declarations are refused: %#', (change, message) => {
  const machine = defineMachine(FIRST)();
  const { spec } = machine;
  const other = defineMachine({ ...FIRST, ...change })();
  expect(() => machine.evaluation.replaceCode(other)).toThrow(message);
  expect(machine.spec).toBe(spec);
});
