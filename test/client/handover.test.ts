/** Proves with scripted members that a client leaves a former leader that forwards its writes. */
import { expect, test } from 'vitest';
import { Script } from './script.ts';

const news = (leader, leaderAddress) => ({ type: 'cluster', leader, leaderAddress, addresses: [] });
const dialed = (s) => [...s.dialed.values()];

/** The status by which a client recognises a member of its cluster. */
function statusOf(id, leader) {
  const members = ['a:1', 'b:1'].map((clientAddress, i) => ({
    id: i + 1,
    incarnation: `i${i + 1}`,
    clientAddress,
  }));
  const role = id === leader ? 'leader' : 'follower';
  const log = { term: 1, lastIndex: 99, commitIndex: 99, uptime: 1e6, followers: [] };
  return { ...members[id - 1], ...log, leader, role, members, configuration: { members } };
}

/** Welcomes the client as member 2. The returned function answers its request for the status. */
function welcomeWithoutStatus(s) {
  const connection = [...s.dialed.keys()].at(-1);
  const probes = [];
  s.silent.add(connection);
  s.onProbe = (probe) => probe.connection === connection && probes.push(probe);
  s.welcome({ id: 0, address: '' }, 10, 2);
  return { connection, answer: (status) => s.ok(probes[0], status) };
}

/** The client's member has handed over to the one at b:1, and forwards writes. */
function afterHandover(status = null) {
  const s = new Script();
  s.status = status;
  const follower = s.withSession();
  s.tell(follower, news(2, 'b:1'));
  const write = () => {
    s.command('x');
    const sent = s.next();
    s.ok(sent, null);
    return sent.connection;
  };
  return { s, follower, write };
}

test('a client follows a handover with its next write, once the new leader has accepted it', () => {
  const { s, follower, write } = afterHandover();
  s.wait(100);
  expect(s.dialed.size).toBe(1);
  expect([write(), write(), s.dialed.size]).toEqual([follower, follower, 2]);
  const leader = s.welcome();
  expect(write()).toBe(leader);
});

test('a client that cannot reach the new leader stays with the follower, and tries again later', () => {
  const { s, follower, write } = afterHandover();
  write();
  s.cut([...s.dialed.keys()].at(-1));
  expect([write(), write(), s.dialed.size]).toEqual([follower, follower, 2]);
  s.wait(10_000);
  expect([write(), write(), s.dialed.size]).toEqual([follower, follower, 3]);
  const leader = s.welcome();
  expect(write()).toBe(leader);
});

test('a client follows a second handover, although the leader between never served it', () => {
  const { s, write } = afterHandover();
  write();
  const second = s.welcome();
  s.tell(second, news(3, 'c:1'));
  expect([write(), dialed(s)]).toEqual([second, ['a:1', 'b:1', 'c:1']]);
});

test('a client follows if the member that it has dialed has handed over too', () => {
  const { s, follower, write } = afterHandover();
  write();
  s.welcome({ id: 3, address: 'c:1' });
  s.tell(follower, news(3, 'c:1'));
  expect([write(), dialed(s)]).toEqual([follower, ['a:1', 'b:1', 'c:1']]);
});

test('a client follows if it hears last from the new leader, to which it is still connected', () => {
  const { s, follower: first, write } = afterHandover();
  write();
  const second = s.welcome(null, 10, 2);
  s.tell(second, news(1, 'a:1'));
  expect(write()).toBe(second);
  s.tell(first, news(1, 'a:1'));
  expect([write(), dialed(s)]).toEqual([first, ['a:1', 'b:1']]);
});

test('a client follows if the new leader reports its election before its status', () => {
  const { s, follower, write } = afterHandover(statusOf(1, 1));
  write();
  const { connection: leader, answer } = welcomeWithoutStatus(s);
  s.tell(leader, news(2, 'b:1'));
  expect(write()).toBe(follower);
  answer(statusOf(2, 2));
  expect(write()).toBe(leader);
});

test('a client ignores the leader that a member names before its status', () => {
  const s = new Script();
  s.status = statusOf(1, 1);
  s.cut(s.withSession());
  s.command('first');
  s.tell(welcomeWithoutStatus(s).connection, news(3, 'c:1'));
  s.command('next');
  expect(dialed(s)).toEqual(['a:1', 'b:1']);
});

test('the report of another follower causes no second attempt to reach the leader', () => {
  const { s, follower: first, write } = afterHandover();
  write();
  const second = s.welcome(null, 10, 2);
  s.tell(second, news(3, 'c:1'));
  write();
  s.cut([...s.dialed.keys()].at(-1));
  s.tell(first, news(3, 'c:1'));
  expect([write(), dialed(s)]).toEqual([second, ['a:1', 'b:1', 'c:1']]);
});

test('a client that has only connected follows a handover', () => {
  const s = new Script();
  s.ask({ type: 'greeting' });
  s.tell(s.welcome(), news(2, 'b:1'));
  s.command('first');
  expect(dialed(s)).toEqual(['a:1', 'b:1']);
});

test('a client follows a handover although it wrote during the election', () => {
  const s = new Script();
  const former = s.withSession();
  s.tell(former, news(0, ''));
  s.command('during');
  s.tell(former, news(2, 'b:1'));
  s.command('after');
  expect(dialed(s)).toEqual(['a:1', 'b:1']);
});

test('a client ignores the leader that a member names after the client has left it', () => {
  const s = new Script();
  const former = s.withSession();
  s.command('refused');
  s.refuse(s.next(), 'NOT_LEADER', 'b:1');
  s.welcome();
  s.refuse(s.next(), 'MACHINE_ERROR');
  s.tell(former, news(3, 'c:1'));
  s.command('next');
  expect(dialed(s)).toEqual(['a:1', 'b:1']);
});
