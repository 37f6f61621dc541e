/**
 * Proves with scripted members when a client ends its search because a silent leader has responded
 * again, although no request has been committed.
 */
import { expect, test } from 'vitest';
import { Script } from './script.ts';

const timeouts = { dial: 2000, silence: 1000 };
const VALUE = 'x'.repeat(100_000);
const news = (leader) => ({ type: 'cluster', leader, leaderAddress: '', addresses: [] });
const sentTo = (s) => s.news().map(({ connection, request }) => [connection, request.command]);

/**
 * Member 1 has a large write and is silent. The client has sent a keep-alive to member 2, which
 * names `named` as the leader, and it holds two writes.
 */
function searching(named = 1) {
  const s = new Script({ timeouts });
  const leader = s.withSession();
  s.silent.add(leader);
  const large = s.command(VALUE);
  const sent = s.next();
  s.wait(600);
  const other = [...s.dialed.keys()].at(-1);
  s.engine.opened(other);
  const hello = { type: 'welcome', version: 1, clusterId: 'c', credits: 10, leaderAddress: '' };
  s.tell(other, { ...hello, id: 2, leader: named });
  const keepAlive = s.next();
  for (const command of 'ab') s.command(command, command);
  expect([keepAlive.connection, s.news()]).toEqual([other, []]);
  return { s, leader, other, large, sent, keepAlive };
}

test('the leader gets all held writes at once, and no copy of the one that it has', () => {
  const { s, leader, large, sent } = searching();
  s.tell(leader, news(1));
  expect(s.news()).toMatchObject([{ connection: leader, request: { commands: ['a', 'b'] } }]);
  s.command('c');
  expect(sentTo(s)).toEqual([[leader, 'c']]);
  s.ok(sent, 'stored');
  expect(large.outcome).toMatchObject({ ok: true, value: 'stored' });
});

test.each([
  ['another member knows no leader', 0, 1],
  ['another member names a new leader', 3, 1],
  ['the member itself has stepped down', 1, 0],
])('the search goes on if %s', (_, namedByOther, namedByItself) => {
  const { s, leader, other } = searching(namedByOther);
  s.tell(leader, news(namedByItself));
  for (const connection of [leader, other]) s.tell(connection, news(1));
  expect(s.news()).toEqual([]);
});

test('a member that is silent itself does not keep the client from the leader', () => {
  const { s, leader, other } = searching(0);
  s.silent.add(other);
  s.wait(500);
  s.news();
  s.tell(leader, news(1));
  expect(s.news().map(({ connection }) => connection)).toContain(leader);
  s.command('c');
  expect(sentTo(s)).toEqual([[leader, 'c']]);
});

test('nor does a member that has not accepted the connection yet', () => {
  const s = new Script({ timeouts });
  const leader = s.withSession();
  s.silent.add(leader);
  s.command(VALUE);
  s.wait(600);
  s.news();
  s.command('b');
  s.tell(leader, news(1));
  expect([s.isDialing, sentTo(s)]).toEqual([true, [[leader, 'b']]]);
});

test('the client stays with a member that has served it meanwhile', () => {
  const { s, leader, other, keepAlive } = searching();
  s.ok(keepAlive, []);
  s.news();
  s.tell(leader, news(1));
  s.command('c');
  expect(sentTo(s)).toEqual([[other, 'c']]);
});

test('the client returns at once, even if another member has made it back off', () => {
  const { s, leader, keepAlive } = searching();
  s.refuse(keepAlive, 'OVERLOADED');
  s.tell(leader, news(1));
  expect(s.news()).toMatchObject([{ connection: leader, request: { commands: ['a', 'b'] } }]);
});

test('after the return, a late refusal by another member delays no write', () => {
  const s = new Script({ timeouts });
  const leader = s.withSession();
  s.silent.add(leader);
  for (const command of ['small', VALUE]) s.command(command);
  s.wait(600);
  s.news();
  s.welcome();
  const copy = s.next();
  s.tell(leader, news(1));
  s.refuse(copy, 'OVERLOADED');
  s.command('c');
  expect(sentTo(s)).toEqual([[leader, 'c']]);
});

test('a client with a large write leaves a member whose status names no leader', () => {
  const s = new Script({ timeouts });
  const first = s.withSession();
  s.ask({ type: 'watch', query: 1, needsLeader: true, onEvent() {} }, Infinity);
  s.tell(first, { type: 'event', requestId: s.next().requestId, index: 9, value: null });
  s.command(VALUE);
  s.news();
  s.status = { leader: 0 };
  s.wait(300);
  s.command('c');
  expect([s.news(), s.isDialing]).toEqual([[], true]);
});

test('the client does not return to the leader of a log that was rolled back', () => {
  const s = new Script({ timeouts });
  const members = [1, 2].map((id) => ({ id, incarnation: `i${id}`, clientAddress: '' }));
  const common = { role: 'leader', term: 1, commitIndex: 1, configuration: { members } };
  s.status = { ...common, id: 1, incarnation: 'i1', leader: 1, lastIndex: 9, uptime: 1e6 };
  const old = s.withSession();
  s.silent.add(old);
  s.command(VALUE);
  const { requestId } = s.next();
  s.wait(600);
  const held = s.command('held');
  const restored = [...s.dialed.keys()].at(-1);
  s.silent.add(restored);
  const probes = [];
  s.onProbe = (probe) => probes.push(probe);
  s.welcome({ id: 2, address: '' });

  // The old leader's reply and the restored member's status arrive in the same turn.
  const reply = { type: 'Ok', index: 9, value: null };
  s.engine.received(s.now, old, { type: 'reply', requestId, reply, reason: '', leaderAddress: '' });
  s.status = { ...common, id: 2, incarnation: 'i2', leader: 2, lastIndex: 1, uptime: 0 };
  s.silent.delete(restored);
  s.ok(probes[0], s.status, 1);
  expect([s.news(), held.outcome]).toMatchObject([[], { code: 'WRONG_CLUSTER' }]);
});

test('a leader that was too busy before it fell silent does not get all retries at once', () => {
  const s = new Script({ timeouts, endpoints: ['a:1'] });
  const leader = s.withSession();
  for (const command of [VALUE, 'a', 'b', 'c']) s.command(command);
  for (const sent of s.news().slice(1)) s.refuse(sent, 'OVERLOADED');
  s.silent.add(leader);
  s.wait(600);
  s.tell(leader, news(1));
  expect(s.news().some(({ request }) => request.command === 'c')).toBe(false);
});

/** The leader is distant, so its large writes stay with it while it is silent. */
function distant(options = {}) {
  const s = new Script({ timeouts, ...options });
  s.command('first');
  s.silent.add([...s.dialed.keys()][0]);
  s.wait(40);
  const leader = s.welcome();
  for (const value of options.sessionTimeout === null ? [null] : [7, null]) {
    s.wait(40);
    s.ok(s.next(), value);
  }
  s.command(VALUE);
  const sent = s.next();
  s.wait(600);
  s.command('held');
  expect([s.dialed.size, s.news()]).toEqual([2, []]);
  return { s, leader, sent };
}

test('a large write is not uploaded again to a leader that responds, and then hands over', () => {
  const { s, leader, sent } = distant();
  s.tell(leader, news(1));
  expect(sentTo(s)).toEqual([[leader, 'held']]);
  s.unknown(sent);
  expect(s.news()).toEqual([]);
  const other = s.welcome();
  expect(s.next().connection).toBe(other);
});

test('the client also returns if the response is the result of its large write', () => {
  const { s, leader, sent } = distant();
  s.ok(sent, 'stored');
  expect(sentTo(s)).toEqual([[leader, 'held']]);
});

test.each(['OVERLOADED', 'NOT_LEADER'])('the search goes on if the response is %s', (code) => {
  const { s, sent } = distant();
  s.refuse(sent, code);
  expect(s.news()).toEqual([]);
});

test('a client without a session goes on searching', () => {
  const { s, leader } = distant({ sessionTimeout: null });
  s.tell(leader, news(1));
  expect(s.news()).toEqual([]);
});

test.each([
  ['reads', { type: 'query', mode: 'linearizable', query: 1 }],
  ['small writes', { type: 'command', command: 1, apart: null }],
])('a client with only %s goes on searching', (_, ask) => {
  const s = new Script({ timeouts });
  const leader = s.withSession();
  s.silent.add(leader);
  s.ask(ask);
  s.wait(600);
  s.news();
  s.tell(leader, news(1));
  s.ask(ask);
  expect(s.news()).toEqual([]);
});
