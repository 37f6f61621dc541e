/** Proves with scripted members when a client dials the address of a load balancer a second time. */
import { expect, test } from 'vitest';
import { Script } from './script.ts';

const BALANCER = 'lb:1';

/** Members 1 to 3. Their own addresses cannot be dialed, unless the test gives one. */
function statusOf(id, leader, clientAddress = '') {
  const members = [1, 2, 3].map((one) => ({
    id: one,
    incarnation: `i${one}`,
    clientAddress: one === id ? clientAddress : '',
  }));
  const log = { lastIndex: 99, commitIndex: 99, term: 1, uptime: 1e6 };
  return { id, leader, incarnation: `i${id}`, configuration: { members }, ...log };
}

/** The newest connection reaches this member. */
function reach(script, id, leader, more = {}) {
  const connection = [...script.dialed.keys()].at(-1);
  script.status = { ...statusOf(id, leader, more.clientAddress), ...more.log };
  script.engine.opened(connection);
  const hello = { type: 'welcome', version: 1, clusterId: 'c', credits: 10, leaderAddress: '' };
  script.tell(connection, { ...hello, id, leader });
  script.turn();
  return connection;
}

/** Waits for the next dial, while the member refuses all that needs a leader. */
function untilDial(script, code = 'NO_LEADER', within = 5000) {
  const [dials, began] = [script.dialed.size, script.now];
  while (script.dialed.size === dials && script.now - began < within) {
    for (const sent of script.news()) if (sent.request.mode !== 'stale') script.refuse(sent, code);
    script.wait(5);
  }
  return script.dialed.size > dials ? script.now - began : null;
}

const nameLeader = (script, connection, leader) =>
  script.tell(connection, { type: 'cluster', leader, leaderAddress: '', addresses: [] });
const read = (script, mode) => script.ask({ type: 'query', mode, query: 1 }, 60_000);
const start = () => new Script({ endpoints: [BALANCER], random: () => 0.99 });

test('it backs off, and moves only to a member that has a leader', () => {
  const script = start();
  const call = read(script, 'linearizable');
  const first = reach(script, 1, 0);
  const delays = [];
  for (let attempt = 0; attempt < 4; attempt += 1) {
    delays.push(untilDial(script));
    expect(script.hungUp).toContain(reach(script, 2, 0));
  }
  expect(delays).toEqual([150, 300, 600, 600]);

  untilDial(script);
  for (const sent of script.news()) script.refuse(sent, 'NO_LEADER');
  const last = reach(script, 3, 2);
  const sent = script.next();
  expect(sent.connection).toBe(last);
  script.ok(sent, 'value');
  expect(call.outcome).toMatchObject({ ok: true, value: 'value' });
  expect(script.hungUp).not.toContain(first);
  script.wait(60_000);
  expect([script.hungUp.has(first), script.hungUp.has(last)]).toEqual([true, false]);
  expect(script.dialed.size).toBe(last);
});

test('a move ends watches, and lets a stale read finish on the old connection', () => {
  const script = start();
  const watch = script.ask({ type: 'watch', query: 1, onEvent() {} }, Infinity);
  const first = reach(script, 1, 0);
  script.tell(first, { type: 'event', requestId: script.next().requestId, index: 5, value: null });
  const stale = read(script, 'stale');
  const open = script.next();
  expect(untilDial(script)).toBe(150);
  const second = reach(script, 2, 2);
  expect(watch.outcome).toMatchObject({ code: 'WATCH_LOST' });
  expect(script.news()).toEqual([]);
  script.ok(open, 'old');
  expect(stale.outcome).toMatchObject({ ok: true, value: 'old' });
  read(script, 'stale');
  expect(script.next().connection).toBe(second);
});

test('a second connection that fails costs the first nothing', () => {
  const script = start();
  read(script, 'linearizable');
  const first = reach(script, 1, 0);
  untilDial(script);
  script.tell(first + 1, { type: 'goodbye', code: 'UNAUTHORIZED', reason: '' });
  expect(untilDial(script)).toBe(300);
  expect([script.engine.open, script.hungUp.has(first)]).toEqual([1, false]);
});

test('a sound connection to an address that members no longer report prevents no second dial', () => {
  const script = start();
  const report = (leader, leaderAddress) =>
    script.tell(first, { type: 'cluster', leader, leaderAddress, addresses: [BALANCER] });
  read(script, 'linearizable');
  const first = reach(script, 1, 0);
  for (const sent of script.news()) script.refuse(sent, 'NO_LEADER');
  report(3, 'former:3');
  untilDial(script);
  expect([...script.dialed.values()]).toEqual([BALANCER, 'former:3']);
  reach(script, 3, 3, { clientAddress: 'former:3' });
  report(0, '');
  untilDial(script);
  expect([...script.dialed.values()]).toEqual([BALANCER, 'former:3', BALANCER]);
});

test.each([
  ['that only reads stale values', 'stale', ''],
  ["at a member's own address", 'linearizable', BALANCER],
])('a client %s dials once', (_, mode, clientAddress) => {
  const script = start();
  read(script, mode);
  reach(script, 1, 0, { clientAddress });
  expect(untilDial(script)).toBeNull();
});

test("an operator's request looks for the leader itself", () => {
  const script = start();
  script.ask({ type: 'admin', request: { type: 'TransferLeadership', target: 1 }, address: null });
  reach(script, 1, 3);
  untilDial(script, 'NOT_LEADER');
  expect(script.hungUp).toContain(reach(script, 2, 3));
  untilDial(script, 'NOT_LEADER');
  for (const sent of script.news()) script.refuse(sent, 'NOT_LEADER');
  const leader = reach(script, 3, 3);
  expect(script.next().connection).toBe(leader);
});

test('a member that the client has left is no reason to stay with the next one', () => {
  const script = start();
  read(script, 'linearizable');
  const first = reach(script, 1, 0);
  untilDial(script);
  for (const sent of script.news()) script.refuse(sent, 'NO_LEADER');
  const second = reach(script, 2, 3);
  nameLeader(script, first, 3);
  nameLeader(script, second, 0);
  expect(untilDial(script)).not.toBeNull();
});

test('it does not return to a silent leader once it has moved to a follower', () => {
  const script = start();
  script.command('x'.repeat(100_000));
  const leader = reach(script, 1, 1);
  script.ok(script.next(), 7);
  script.silent.add(leader);
  script.wait(400);
  const follower = reach(script, 2, 1);
  const keepAlive = script.news().at(-1);
  nameLeader(script, leader, 1);
  script.ok(keepAlive, []);
  script.command('next');
  expect(script.sent.at(-1)).toMatchObject({ connection: follower, request: { command: 'next' } });
});

test('it keeps its watch if its member finds a leader during the second dial', () => {
  const script = start();
  const watch = script.ask({ type: 'watch', query: 1, onEvent() {} }, Infinity);
  const first = reach(script, 1, 0);
  script.tell(first, { type: 'event', requestId: script.next().requestId, index: 5, value: null });
  untilDial(script);
  nameLeader(script, first, 2);
  expect(script.hungUp).toContain(reach(script, 2, 2));
  expect(watch.outcome).toBeNull();
});

test('it does not move to a member that lacks committed entries', () => {
  const script = start();
  read(script, 'stale');
  reach(script, 1, 0);
  script.ok(script.next(), 'committed', 50);
  read(script, 'linearizable');
  untilDial(script);
  const behind = reach(script, 2, 3, { log: { lastIndex: 5, commitIndex: 5 } });
  expect(script.hungUp).toContain(behind);
});

test('it leaves a member that has a leader, but lacks committed entries', () => {
  const script = start();
  read(script, 'stale');
  const first = reach(script, 1, 3);
  script.ok(script.next(), 'committed', 50);
  script.cut(first);
  const call = read(script, 'linearizable');
  script.wait(100);
  reach(script, 2, 3, { log: { lastIndex: 5, commitIndex: 5 } });
  expect(untilDial(script)).toBeLessThan(300);

  const current = reach(script, 1, 3);
  const sent = script.next();
  expect(sent.connection).toBe(current);
  script.ok(sent, 'value', 60);
  expect(call.outcome).toMatchObject({ ok: true, value: 'value' });
});

/** The client has a watch on a member that lacked one committed entry when the client connected. */
function watchingBehind() {
  const script = start();
  read(script, 'linearizable');
  const first = reach(script, 1, 3);
  script.ok(script.next(), 'committed', 50);
  script.cut(first);
  const watch = script.ask({ type: 'watch', query: 1, onEvent() {} }, Infinity);
  script.wait(100);
  const second = reach(script, 2, 3, { log: { lastIndex: 49, commitIndex: 49 } });
  script.tell(second, { type: 'event', requestId: script.next().requestId, index: 50, value: 1 });
  return { script, watch, second };
}

test('a watch stays with a member that lacked an entry only when the client connected', () => {
  const { script, watch } = watchingBehind();
  script.status = statusOf(2, 3);
  expect(untilDial(script)).toBeNull();
  expect(watch.outcome).toBeNull();
});

test('that watch also stays if the member finds its leader again in time', () => {
  const { script, watch, second } = watchingBehind();
  script.wait(500);
  nameLeader(script, second, 0);
  expect(script.dialed.size).toBe(2);
  expect(untilDial(script)).toBe(150);
  nameLeader(script, second, 3);
  expect(script.hungUp).toContain(reach(script, 1, 3));
  expect(watch.outcome).toBeNull();
});

test('that watch also stays if the member has caught up since a read timed out', () => {
  const { script, watch } = watchingBehind();
  script.ask({ type: 'query', mode: 'linearizable', query: 1 }, 20);
  script.wait(30);
  script.status = statusOf(2, 3);
  expect(untilDial(script)).not.toBeNull();
  expect(script.hungUp).toContain(reach(script, 1, 3));
  expect(watch.outcome).toBeNull();
});

test('calls with a short timeout also leave a member that lacks committed entries', () => {
  const script = start();
  read(script, 'stale');
  const first = reach(script, 1, 3);
  script.ok(script.next(), 'committed', 50);
  script.cut(first);
  const readBriefly = () => script.ask({ type: 'query', mode: 'linearizable', query: 1 }, 60);
  readBriefly();
  script.wait(20);
  reach(script, 2, 3, { log: { lastIndex: 5, commitIndex: 5 } });
  while (script.dialed.size === 2 && script.now < 1000) {
    script.wait(70);
    readBriefly();
  }
  expect(script.dialed.size).toBe(3);

  // The new member answers between two calls.
  script.wait(70);
  const current = reach(script, 1, 3);
  readBriefly();
  expect(script.next().connection).toBe(current);
});
