/** Proves: which machine may continue the data of which, and that the refusal's remedy works. */
import { expect, test } from 'vitest';
import { KvMachine } from '../../packages/kv/src/index.ts';
import { defineMachine, table } from '../../packages/machine/src/index.ts';
import {
  announcementOf,
  identityOf,
  readIdentity,
  recordOf,
  whyNameRefused,
  whyNotContinue,
} from '../../packages/replica/src/index.ts';

const classCalled = (name, more = {}) => Object.assign(new { [name]: class {} }[name](), more);
const literal = (apply, query) => ({ apply, query, snapshot: () => [], restore: () => {} });
const [one, two, three, four] = [() => 1, () => 2, () => 3, () => 4];
const run = () => null;
const replayed = (field, command, more = {}) =>
  defineMachine({ state: () => ({ [field]: 0 }), commands: { [command]: run }, ...more })();
const tables = (names, command, more = {}) =>
  defineMachine({
    state: () => Object.fromEntries(names.map((name) => [name, table()])),
    commands: { [command]: run },
    ...more,
  })();

const refusal = (owner, own, previous?) =>
  whyNotContinue(readIdentity(recordOf(identityOf(owner))), identityOf(own, previous));

test.each([
  ['a class in a bundle', classCalled('Bank'), classCalled('_Bank')],
  ['a minified class', classCalled('Bank'), classCalled('t', { machineName: 'Bank' })],
  [
    'a static name',
    classCalled('Bank'),
    new (class {
      static machineName = 'Bank';
      apply = run;
    })(),
  ],
  ['the rollback of many tables', tables([...'abcdef'], 'put'), tables(['a'], 'put')],
  ['a class with one edited method', literal(one, two), literal(one, three)],
  ['a class that gets a name', literal(run, run), classCalled('Bank', literal(run, run))],
  ['a new table', tables(['a'], 'put'), tables(['a', 'b'], 'put')],
  ['a renamed table', tables(['a'], 'put'), tables(['b'], 'set', { renamed: { a: 'b' } })],
  ['a migrated field', replayed('a', 'x'), replayed('b', 'x', { version: 2, migrate: Object })],
  ['a definition that gets a name', replayed('a', 'x'), replayed('a', 'y', { name: 'n' })],
  ['a named one', replayed('a', 'x', { name: 'n' }), replayed('b', 'y', { name: 'n' })],
])('%s is the same machine', (_, owner, own) => {
  expect(refusal(owner, own)).toBeNull();
});

test.each([
  ['classes', classCalled('Bank'), classCalled('Visits')],
  ['classes with odd names', classCalled('$ä'), classCalled('$ö')],
  [
    'declared names',
    classCalled('A', { machineName: 'a' }),
    classCalled('A', { machineName: 'b' }),
  ],
  ['classes without names', literal(one, two), literal(three, four)],
  ['the store and a class', new KvMachine(), new (class Cache extends KvMachine {})()],
  ['a class and the store', classCalled('Bank'), new KvMachine()],
  ['definitions without names', replayed('a', 'x'), replayed('b', 'y')],
  ['tables without names', tables(['a'], 'x'), tables(['b'], 'y')],
  ['tables that share a command', tables(['a', 'b'], 'add'), tables(['c', 'd'], 'add')],
  ['definitions that share their commands', replayed('a', 'x'), replayed('b', 'x')],
  [
    'classes, one of bound methods',
    { apply: Map, query: Map, snapshot: Map, restore: Map },
    classCalled('A'),
  ],
  ['named tables', tables(['a'], 'x', { name: 'm' }), tables(['a'], 'x', { name: 'n' })],
])('two %s differ, unless the change is declared', (_, owner, own) => {
  const [, previous] = /`--previous-machine ([\w:@%.-]+)`/.exec(refusal(owner, own));
  expect(refusal(owner, own, previous)).toBeNull();
  // The declaration admits no third machine.
  for (const third of [classCalled('C'), literal(run, run), replayed('c', 'z'), tables(['z'], 'z')])
    expect(refusal(third, own, previous)).not.toBeNull();
  expect(readIdentity(announcementOf(identityOf(own, previous)))).toEqual(
    identityOf(own, previous),
  );
});

test.each([
  ['store', new KvMachine(), replayed('a', 'x')],
  ['definition:n', replayed('a', 'x', { name: 'n' }), classCalled('n')],
  ['definition:n', replayed('a', 'x', { name: 'n' }), tables(['a'], 'x', { name: 'n' })],
])('no declaration opens %s with a machine of another format', (previous, owner, own) => {
  expect(refusal(owner, own, previous)).not.toContain('--previous-machine');
});

test('a malformed name or record is refused', () => {
  for (const machineName of ['', 'a b', 'a/b', 7, 'x'.repeat(65)])
    expect(whyNameRefused(classCalled('A', { machineName }))).toContain('machineName must');
  for (const text of ['', 'classy', 'class:%', '\0\0']) expect(readIdentity(text)).toBeNull();
});
