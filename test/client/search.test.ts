/**
 * Proves with scripted members when a client that searches for the leader sends its other requests,
 * if the reply to the first one takes long.
 */
import { expect, test } from 'vitest';
import { Script } from './script.ts';

const timeouts = { dial: 2000, silence: 1000 };
const VALUE = 'x'.repeat(100_000);
const READ = { type: 'query', mode: 'linearizable', query: 'q' };
const WRITE = { type: 'command', command: 'first', apart: null };
const commandsOf = (sent) => sent.map(({ request }) => request.command);

/** Returns a client that has sent `first` to a member that names `leader`, and holds a write. */
function searching(first, leader) {
  const s = new Script({ timeouts });
  s.cut(s.withSession());
  s.ask(first);
  const connection = s.welcome({ id: leader, address: '' });
  const search = s.next();
  s.command('second');
  return { s, connection, search };
}

test.each([
  ['the leader keeps a write', WRITE, 1],
  ['the leader keeps a read', READ, 1],
  ['a follower forwards a write', WRITE, 2],
])('the other requests follow once %s beyond the time for a refusal', (_, first, leader) => {
  const { s } = searching(first, leader);
  s.wait(249);
  expect(s.news()).toEqual([]);
  s.wait(1);
  s.command(VALUE);
  expect(commandsOf(s.news()).map((command) => command.slice(0, 6))).toEqual(['second', 'xxxxxx']);
});

test.each([
  ['a follower keeps a read', READ, 2],
  ['the member knows no leader', WRITE, 0],
])('the other requests wait while %s', (_, first, leader) => {
  const { s } = searching(first, leader);
  s.wait(3000);
  expect(s.news()).toEqual([]);
});

test('the other requests wait while the member sends nothing', () => {
  const { s, connection } = searching(WRITE, 1);
  s.silent.add(connection);
  s.wait(499);
  expect(s.news()).toEqual([]);
});

test('the next member gets only one request again', () => {
  const { s, connection } = searching(WRITE, 1);
  s.wait(250);
  expect(commandsOf(s.news())).toEqual(['second']);
  s.cut(connection);
  s.welcome();
  expect(commandsOf(s.news())).toEqual(['first']);
});

test('a request that the leader took before it was too busy releases no retries', () => {
  const { s, search } = searching(WRITE, 1);
  s.wait(250);
  s.refuse(s.next(), 'OVERLOADED');
  s.wait(3000);
  expect(s.news()).toEqual([]);
  s.ok(search, null);
  expect(commandsOf(s.news())).toEqual(['second']);
});

test('a refused value waits until the queue has drained, but a small write does not', () => {
  const s = new Script({ timeouts });
  s.withSession();
  s.command(VALUE);
  s.refuse(s.next(), 'UNCOMMITTED_LIMIT');
  s.wait(20);
  const keepAlive = s.next();
  s.command('small');
  s.wait(3000);
  expect(commandsOf(s.news())).toEqual(['small']);
  s.ok(keepAlive, []);
  expect(s.next().request.command.length).toBe(VALUE.length);
});

test('a leader that was silent for a while keeps its large write, and gets the next at once', () => {
  const s = new Script({ timeouts });
  const leader = s.withSession();
  s.silent.add(leader);
  s.command(VALUE);
  s.next();
  s.wait(600);
  s.welcome({ id: 0, address: '' });
  const keepAlive = s.next();
  s.command('next');
  s.engine.heard(s.now, leader);
  s.refuse(keepAlive, 'NOT_LEADER', 'a:1');
  expect(s.news()).toMatchObject([{ connection: leader, request: { command: 'next' } }]);
});
