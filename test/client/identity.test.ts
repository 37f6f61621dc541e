/**
 * Proves with scripted members that a client stays with its cluster, but switches to one that has
 * replaced it. The client never reuses a session after the log was replaced or rolled back, and
 * never rejects its cluster for good. A "stranger" is a member of another cluster of the same name.
 */

import { describe, expect, test } from 'vitest';
import { Call, Engine } from '#client/engine';

const ABC = ['a:1', 'b:1', 'c:1'];
/** In ms. */
const ROUND_TRIP = 10;

/** A client and scripted members. Connections to an address without a member are refused. */
class World {
  now = 0;
  members = new Map();
  /** The requests sent so far, except status requests, each as "cluster type session". */
  requests = [];
  dialed = new Set();
  onSend = () => {};
  #links = new Map();
  #due = [];

  constructor(endpoints = ABC) {
    const port = {
      dial: (id, address) => {
        const member = this.members.get(address);
        this.dialed.add(address);
        if (member) this.#links.set(id, member);
        this.#later(() =>
          member ? this.engine.opened(id, this.now) : this.engine.closed(this.now, id, 'refused'),
        );
      },
      send: (id, frame) => {
        this.onSend(frame);
        this.#later(() => this.#answer(id, frame));
        return 0;
      },
      hangUp: (id) => this.#links.delete(id),
    };
    this.engine = new Engine(port, {
      endpoints,
      clusterId: 'same',
      name: '',
      token: '',
      random: () => 0,
      timeouts: { dial: 2000, silence: 1000 },
      backoff: { initial: 10, max: 100 },
      sessionTimeout: 600_000,
      maxCalls: 100,
      batching: { maxCommands: 1, maxBytes: 1000 },
    });
  }

  /**
   * Starts a cluster whose first member leads. The cluster gives every session the same id: the
   * option `session`, or 7 by default.
   */
  start(cluster, addresses, { firstId = 1, ...more } = {}) {
    this.stop(...addresses);
    this.wait(1);
    const members = addresses.map((clientAddress, at) => ({
      id: firstId + at,
      incarnation: `${cluster}${firstId + at}`,
      clientAddress,
    }));
    const configuration = { members, highestId: members.at(-1).id };
    const shared = {
      cluster,
      configuration,
      leader: firstId,
      lastIndex: 50,
      session: 7,
      startedAt: this.now,
    };
    for (const one of members) this.members.set(one.clientAddress, { ...one, ...shared, ...more });
  }

  stop(...addresses) {
    for (const address of addresses) this.members.delete(address);
    for (const [id, { clientAddress }] of this.#links) {
      if (!addresses.includes(clientAddress)) continue;
      this.#links.delete(id);
      this.engine.closed(this.now, id, 'stopped');
    }
  }

  /** Makes all members vanish without closing their connections. */
  vanish() {
    this.members.clear();
    this.#links.clear();
  }

  /** Updates these members, which then announce their new leader or configuration to the client. */
  change(addresses, changes) {
    for (const address of addresses) Object.assign(this.members.get(address), changes);
    if (!('leader' in changes || 'configuration' in changes)) return;
    for (const [id, member] of this.#links) {
      if (!addresses.includes(member.clientAddress)) continue;
      const all = member.configuration.members.map(({ clientAddress }) => clientAddress);
      this.engine.received(this.now, id, { type: 'cluster', ...hintOf(member), addresses: all });
    }
  }

  ask(ask, timeout = Infinity) {
    const [asked, began] = [{}, this.now];
    const onSettled = (outcome) => Object.assign(asked, outcome, { took: this.now - began });
    this.engine.ask(began, new Call(ask, began + timeout, onSettled));
    return asked;
  }

  /** Sends a write, whose result is the label of the cluster that answered it. */
  write(waited = 1000, timeout = Infinity) {
    const asked = this.ask({ type: 'command', command: 1, apart: null }, timeout);
    this.wait(waited);
    return asked;
  }

  wait(ms) {
    for (const end = this.now + ms; this.now < end; ) {
      while (this.#due[0]?.at <= this.now) this.#due.shift().run();
      this.engine.tick(this.now);
      this.engine.flush(this.now);
      const next = Math.min(end, this.#due[0]?.at ?? end, this.engine.deadline(this.now));
      this.now = Math.max(this.now + 1, next);
    }
  }

  #later(run) {
    this.#due.push({ at: this.now + ROUND_TRIP, run });
  }

  #answer(link, { type, requestId, request }) {
    const member = this.#links.get(link);
    if (member === undefined || member.isHung) return;
    const { id, cluster, leader, lastIndex: index } = member;
    const tell = (frame) =>
      this.engine.received(this.now, link, { ...hintOf(member), requestId, ...frame });
    const ok = (value) => tell({ type: 'reply', reply: { type: 'Ok', index, value } });
    if (member.refuses === type) {
      const refusal = { type: 'reply', reply: { type: 'Refused', code: 'OVERLOADED' } };
      tell(type === 'hello' ? { type: 'goodbye', code: 'OVERLOADED', reason: '' } : refusal);
      return;
    }
    if (type === 'hello') tell({ type: 'welcome', clusterId: 'same', id, credits: 64 });
    if (type !== 'request') return;
    if (request.type === 'Status') {
      const role = id === leader ? 'leader' : 'follower';
      const uptime = this.now - member.startedAt;
      ok({ term: leader, commitIndex: index, ...member, role, uptime });
      return;
    }
    this.requests.push(`${cluster} ${request.type} ${request.sessionId ?? ''}`.trim());
    if (member.holdsWrites && request.type === 'Command') return;
    if (request.type === 'Watch') tell({ type: 'event', index, value: null });
    else if (id === leader || member.forwards)
      ok(request.type === 'OpenSession' ? member.session : cluster);
    else tell({ type: 'reply', reply: { type: 'Refused', code: 'NOT_LEADER' } });
  }
}

function hintOf({ leader, configuration }) {
  const leaderAddress = configuration.members.find(({ id }) => id === leader)?.clientAddress ?? '';
  return { leader, leaderAddress };
}

/** The client has session 7 in the cluster `old`, whose member at a:1 leads. */
function withSession(endpoints = ABC) {
  const world = new World(endpoints);
  world.start('old', ABC);
  expect(world.write().value).toBe('old');
  world.requests.length = 0;
  return world;
}

const UNKNOWN = { code: 'SESSION_EXPIRED', outcome: 'unknown' };
const WATCH = { type: 'watch', query: 1, onEvent: () => {} };

test('the first write takes a round trip each for dial, hello, session and write', () => {
  const world = new World();
  world.start('old', ABC);
  expect(world.write().took).toBe(4 * ROUND_TRIP);
});

describe('an ordinary failover', () => {
  test('keeps the session, and takes a round trip each for dial, hello and write', () => {
    const world = withSession();
    world.stop('a:1');
    world.change(['b:1', 'c:1'], { leader: 2 });
    expect(world.write().took).toBe(3 * ROUND_TRIP);
    expect(world.requests).toEqual(['old Command 7']);
  });

  test.each([
    ['a follower that lags', 3],
    ['a deposed leader', 2],
  ])('keeps the session past %s', (_, leader) => {
    const world = withSession();
    const open = world.write(1);
    world.stop('a:1');
    world.change(['b:1'], { leader, lastIndex: 40 });
    world.change(['c:1'], { leader: 3 });
    world.wait(1000);
    expect([open.ok, world.requests]).toEqual([true, ['old Command 7']]);
  });

  test('keeps the session past a deposed leader whose log grows without commits', () => {
    const world = withSession();
    const open = world.write(1);
    world.stop('a:1');
    world.change(['b:1', 'c:1'], { leader: 2, lastIndex: 40, commitIndex: 40 });
    world.wait(1000);
    world.change(['b:1', 'c:1'], { lastIndex: 60 });
    world.wait(1000);
    expect(world.requests).toEqual([]);
    world.change(['b:1', 'c:1'], { leader: 3, commitIndex: 60 });
    world.wait(1000);
    expect([open.ok, world.requests.at(-1)]).toEqual([true, 'old Command 7']);
  });

  test.each([true, false])('a stale follower is no rollback; a write is open: %s', (isOpen) => {
    const world = withSession();
    world.change(['a:1'], { holdsWrites: isOpen, session: 9 });
    world.change(['b:1'], { lastIndex: 40 });
    const write = world.write();
    world.ask({ type: 'status', address: 'b:1' });
    for (let round = 0; round < 3; round += 1) {
      world.wait(6000);
      world.change(['b:1'], { leader: 1 });
    }
    world.write();
    expect([write.code, world.requests]).toEqual([undefined, ['old Command 7', 'old Command 7']]);
  });

  test('a stale follower is no rollback if the leader gave its status before it won', () => {
    const world = withSession();
    world.stop('a:1');
    world.change(['b:1'], { lastIndex: 40 });
    world.change(['c:1'], { leader: 0 });
    world.write(500);
    world.change(['c:1'], { leader: 3 });
    world.wait(6500);
    world.change(['c:1'], { holdsWrites: true });
    const open = world.write(100);
    world.change(['b:1'], { leader: 3 });
    world.wait(500);
    expect([open.code, world.requests.at(-1)]).toEqual([undefined, 'old Command 7']);
  });

  test('keeps an open write through a rolling restart that the client has not heard of', () => {
    const world = withSession();
    world.change(['b:1', 'c:1'], { startedAt: world.now, leader: 2 });
    const open = world.write(1);
    world.stop('a:1');
    world.wait(1000);
    expect([open.ok, world.requests]).toEqual([true, ['old Command 7']]);
  });

  test('keeps the session after all members were replaced one by one', () => {
    const world = withSession();
    const { members } = world.members.get('a:1').configuration;
    world.start('old', ['d:1'], { firstId: 4 });
    world.change(['a:1'], { configuration: { members: [members[0], world.members.get('d:1')] } });
    world.wait(100);
    world.stop(...ABC);
    expect([world.write().ok, world.requests]).toEqual([true, ['old Command 7']]);
  });
});

describe('another cluster of the same name', () => {
  test('a stranger gets no request, and its hints are ignored', () => {
    const world = withSession();
    world.start('new', ['x:1', 'a:1', 'b:1']);
    world.change(['c:1'], { leader: 0 });
    world.ask(WATCH);
    const named = world.ask({ type: 'status', address: 'b:1' });
    expect(world.write(100_000, 99_000)).toMatchObject({
      code: 'TIMEOUT',
      reason: expect.stringContaining('b:1: it belongs to another cluster of the same name'),
    });
    expect(named.value.cluster).toBe('new');
    world.change(['c:1'], { leader: 3 });
    expect(world.write().value).toBe('old');
    expect(new Set(world.requests)).toEqual(new Set(['old Watch', 'old Command 7']));
    expect(world.dialed).toEqual(new Set(ABC));
  });

  test('a stranger at the only endpoint is not adopted while a learned member is slow', () => {
    const world = withSession(['a:1']);
    world.start('new', ['a:1']);
    world.change(['b:1', 'c:1'], { isHung: true });
    expect(world.write(1900)).toEqual({});
  });

  test.each(['hello', 'request'])('overloaded members that refuse a %s hold it off', (refuses) => {
    const world = withSession(['a:1']);
    world.start('new', ['a:1']);
    world.change(['b:1', 'c:1'], { refuses, leader: 2 });
    const write = world.write(20_000);
    expect(write).toEqual({});
    world.change(['b:1', 'c:1'], { refuses: null });
    world.wait(1000);
    expect(write.value).toBe('old');
  });

  test('a new cluster at most endpoints is adopted at once, in a new session', () => {
    const world = withSession();
    world.stop(...ABC);
    world.start('new', ['b:1', 'c:1'], { session: 9 });
    expect(world.write(300).value).toBe('new');
    expect(world.requests.slice(-2)).toEqual(['new OpenSession', 'new Command 9']);
  });

  test('a write in doubt is not sent there, and the watch of a live query begins again', () => {
    const world = withSession();
    const open = world.write(1);
    world.start('new', ABC);
    const watch = world.ask({ ...WATCH, needsLeader: true });
    world.wait(1000);
    expect([open, watch, world.requests]).toMatchObject([UNKNOWN, { code: 'WATCH_LOST' }, []]);
  });

  test.each([false, true])('at one endpoint it is adopted after 30 s; others hang: %s', (hang) => {
    const world = withSession();
    world.start('new', ['a:1']);
    if (hang) world.change(['b:1', 'c:1'], { isHung: true });
    else world.stop('b:1', 'c:1');
    world.ask(WATCH);
    world.wait(30_000);
    expect(world.requests).toEqual([]);
    world.wait(6000);
    expect(world.requests).toEqual(['new Watch']);
  });

  test('rare and short calls adopt it too, but a pause counts for only 5 s', () => {
    const world = withSession();
    world.stop(...ABC);
    world.start('new', ['a:1']);
    const answered = Array.from({ length: 7 }, () => world.write(31_000, 1000).ok);
    expect(answered.indexOf(true)).toBe(6);
  });

  test('a member that missed the replacement of all members delays the client by only 30 s', () => {
    const world = withSession();
    world.start('later', ['a:1', 'b:1'], { firstId: 4, lastIndex: 90 });
    world.change(['c:1'], { leader: 0 });
    expect(world.write(32_000).value).toBe('later');
  });

  test('a first member that never gets to bootstrap does not hold the client', () => {
    const world = new World();
    world.start('old', ABC, { leader: 2 });
    world.start('wiped', ['a:1'], { leader: 0, lastIndex: 0 });
    expect(world.write(300).value).toBe('old');
  });
});

describe('rolled-back volumes', () => {
  test('a write in doubt stays unknown, also if the log grows after the election', () => {
    const world = withSession();
    const open = world.write(1);
    world.start('old', ABC, { leader: 0, lastIndex: 49, session: 9 });
    world.wait(1000);
    world.change(ABC, { leader: 1, lastIndex: 60 });
    expect([world.write(), open]).toMatchObject([{ ok: true }, UNKNOWN]);
    expect(world.requests).not.toContain('old Command 7');
  });

  test.each([
    ['a leader that has not restarted', { startedAt: 0 }],
    ['followers of a leader that is out of reach', { leader: 9, forwards: true }],
  ])('are noticed at %s', (_, more) => {
    const world = withSession();
    world.start('old', ABC, { lastIndex: 5, session: 9, ...more });
    expect(world.write(6000).ok).toBe(true);
    expect(world.requests).not.toContain('old Command 7');
  });

  test('are noticed although a follower with the old log still serves a watch', () => {
    const world = withSession();
    world.change(ABC, { leader: 9, forwards: true });
    world.change(['b:1'], { lastIndex: 40 });
    world.ask({ type: 'status', address: 'b:1' });
    world.wait(1000);
    const events = [];
    world.ask({ ...WATCH, onEvent: (index) => events.push(index) });
    world.wait(5000);
    expect(events).toEqual([50]);
    world.change(['b:1'], { leader: 9 });
    world.wait(100);
    world.write();
    expect(world.requests).toContain('old OpenSession');
  });

  test('are noticed if the log grows in the term of a leader that lacked entries', () => {
    const world = withSession();
    const open = world.write(1);
    world.start('old', ABC, { lastIndex: 49, session: 9, startedAt: 0, forwards: true });
    world.wait(1000);
    world.change(ABC, { lastIndex: 60 });
    expect([world.write(), open]).toMatchObject([{ ok: true }, UNKNOWN]);
    expect(world.requests).not.toContain('old Command 7');
  });

  test.each([true, false])('a restart that closes no connection counts; reset: %s', (isReset) => {
    const world = withSession();
    world.vanish();
    world.start('old', ABC, { lastIndex: 60, session: 9, leader: 2 });
    world.wait(1000);
    if (isReset) world.engine.closed(world.now, 1, 'reset');
    world.ask({ type: 'query', query: 1, mode: 'linearizable' });
    world.wait(1000);
    world.write();
    expect(world.requests.slice(-2)).toEqual(['old OpenSession', 'old Command 9']);
  });

  test('after a restart of all members, only writes in doubt keep the session', () => {
    const world = withSession();
    world.write(1);
    world.start('old', ABC, { lastIndex: 60, session: 9 });
    world.write();
    expect(world.requests.slice(-3)).toEqual(['old Command 7', 'old OpenSession', 'old Command 9']);
  });

  test('closing the client does not close the session of another', () => {
    const world = withSession();
    world.start('old', ABC, { lastIndex: 60, leader: 2 });
    world.ask(WATCH);
    world.wait(1000);
    const sent = [];
    world.onSend = ({ type }) => sent.push(type);
    world.engine.close();
    world.wait(100);
    expect(sent).toEqual(['cancel', 'goodbye']);
  });
});

test.each([
  ['the leader', false],
  ['a follower if the leader hangs', true],
])("a watch that begins between the leader's welcome and its status goes to %s", (_, isHung) => {
  const world = new World(['b:1']);
  world.start('follower', ABC);
  world.change(['a:1'], { cluster: 'leader' });
  const beginWatch = () => {
    world.change(['a:1'], { isHung });
    world.ask(WATCH);
  };
  const received = world.engine.received.bind(world.engine);
  world.engine.received = (at, link, frame) => {
    received(at, link, frame);
    if (frame.type !== 'welcome' || frame.id !== 1) return;
    beginWatch();
    world.engine.flush(at);
  };
  world.ask({ type: 'greeting' });
  world.wait(1500);
  expect(world.requests).toEqual([isHung ? 'follower Watch' : 'leader Watch']);
});
