/**
 * Proves with scripted members that a client stays with its cluster, and refuses any other. Only a
 * proved rollback ends it, and it never reuses a session after a suspected one. A "stranger" is a
 * member of another cluster of the same name.
 */

import { describe, expect, test } from 'vitest';
import { Call, Engine } from '../../packages/client/src/engine/index.ts';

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

  constructor(endpoints = ABC, options = {}) {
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
      ...options,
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
      role: 'voter',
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
    for (const end = this.now + ms; this.now < end;) {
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
function withSession(endpoints = ABC, more = {}) {
  const world = new World(endpoints);
  world.start('old', ABC, more);
  expect(world.write().value).toBe('old');
  world.requests.length = 0;
  return world;
}

const UNKNOWN = { code: 'SESSION_EXPIRED', outcome: 'unknown' };
const REFUSED = { code: 'WRONG_CLUSTER', outcome: 'not applied' };
const HISTORY = { id: 'first', parent: '' };
const READ = { type: 'query', query: 1, mode: 'linearizable' };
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

describe('members that have all been replaced while the client was away', () => {
  const LATER = { firstId: 4, history: HISTORY };

  test('are recognised by their history, beside a member that was left behind', () => {
    const world = withSession(ABC, { history: HISTORY });
    world.start('later', ['a:1', 'b:1'], LATER);
    world.change(['c:1'], { leader: 0 });
    expect([world.write(300).value, world.requests.at(-1)]).toEqual(['later', 'later Command 7']);
  });

  test('are recognised by a client that connected before the history began', () => {
    const world = new World();
    world.start('old', ABC);
    world.ask({ type: 'greeting' });
    world.wait(100);
    world.change(ABC, { history: HISTORY });
    world.write();
    world.start('later', ABC, LATER);
    expect(world.write().value).toBe('later');
  });

  test("get no request until they have the client's entries", () => {
    const world = withSession(ABC, { history: HISTORY });
    world.start('later', ABC, { ...LATER, lastIndex: 40 });
    const write = world.write();
    expect([write, world.requests]).toEqual([{}, []]);
    world.change(ABC, { lastIndex: 60 });
    world.wait(500);
    expect(write.value).toBe('later');
  });

  test.each([
    ['below level 5', undefined, undefined],
    ['if neither has an id yet', { id: '' }, { id: '' }],
    ['if their history is a fork', HISTORY, { id: 'second', parent: 'first' }],
  ])('are refused %s', (_, known, history) => {
    const world = withSession(ABC, { history: known });
    world.start('later', ABC, { firstId: 4, lastIndex: 90, history });
    expect([world.write(), world.requests]).toMatchObject([REFUSED, []]);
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

  test.each([{ isHung: true }, { refuses: 'hello' }, { refuses: 'request' }])(
    'a call waits for learned members with %o, although a stranger has the only endpoint',
    (trouble) => {
      const world = withSession(['a:1']);
      world.start('new', ['a:1']);
      world.change(['b:1', 'c:1'], { ...trouble, leader: 2 });
      const write = world.write(60_000);
      expect(write).toEqual({});
      world.change(['b:1', 'c:1'], { isHung: false, refuses: null });
      world.wait(5000);
      expect(write.value).toBe('old');
    },
  );

  test('a new cluster is refused at once, until the old one is back', () => {
    const world = withSession();
    const open = world.write(1);
    world.start('new', ABC, { lastIndex: 90 });
    const calls = [world.ask(WATCH), world.ask(READ), world.write(500), world.write(60_000)];
    expect(calls).toMatchObject([REFUSED, REFUSED, REFUSED, REFUSED]);
    expect([open, world.requests]).toMatchObject([{ ...REFUSED, outcome: 'unknown' }, []]);
    world.start('old', ABC);
    expect(world.write().value).toBe('old');
  });

  test.each([false, true])(
    'at one endpoint it is named at the timeout; others hang: %s',
    (hang) => {
      const world = withSession();
      world.start('new', ['a:1']);
      if (hang) world.change(['b:1', 'c:1'], { isHung: true });
      else world.stop('b:1', 'c:1');
      world.ask(WATCH);
      expect(world.write(61_000, 60_000)).toMatchObject({ code: 'WRONG_CLUSTER', took: 60_000 });
      expect(world.requests).toEqual([]);
    },
  );

  test('members that have not recorded the incarnations yet are not refused', () => {
    const world = new World(['a:1']);
    world.start('old', ABC);
    const { configuration } = world.members.get('a:1');
    const knowing = (id) => ({
      members: configuration.members.map((one) =>
        one.id === id ? one : { ...one, incarnation: '' },
      ),
    });
    for (const member of world.members.values()) member.configuration = knowing(member.id);
    expect(world.write().value).toBe('old');
    world.stop('a:1');
    world.change(['b:1', 'c:1'], { leader: 2 });
    expect(world.write(1000, 900).code).toBe('TIMEOUT');
    world.change(['b:1', 'c:1'], { configuration });
    expect(world.write().value).toBe('old');
  });

  test('a first member that never gets to bootstrap does not hold the client', () => {
    const world = new World();
    world.start('old', ABC, { leader: 2 });
    world.start('wiped', ['a:1'], { leader: 0, lastIndex: 0 });
    expect(world.write(300).value).toBe('old');
  });
});

describe('the member of dev', () => {
  const DEV = { isDev: true, session: 9 };

  test.each([
    ['new data', 'new', {}],
    ['older data', 'old', { lastIndex: 5 }],
  ])('takes its client to %s at once, in a new session', (_, cluster, more) => {
    const world = withSession(ABC, { isDev: true });
    const open = world.write(1);
    world.start(cluster, ABC, { ...DEV, ...more });
    const watch = world.ask({ ...WATCH, needsLeader: true });
    expect([world.write(300).ok, open, watch]).toMatchObject([
      true,
      UNKNOWN,
      { code: 'WATCH_LOST' },
    ]);
    expect(world.requests.slice(-2)).toEqual([`${cluster} OpenSession`, `${cluster} Command 9`]);
  });

  test.each([
    ['takes no client of another cluster', {}, DEV],
    ['loses no client to another cluster', DEV, {}],
  ])('%s', (_, before, after) => {
    const world = withSession(ABC, before);
    world.start('new', ABC, after);
    expect(world.write()).toMatchObject(REFUSED);
  });
});

describe('rolled-back volumes', () => {
  const ENDED = { code: 'WRONG_CLUSTER', reason: expect.stringContaining('rolled back') };

  test('end the client, also if the log grows after the election', () => {
    const world = withSession();
    const open = world.write(1);
    world.start('old', ABC, { leader: 0, lastIndex: 49, session: 9 });
    world.wait(1000);
    world.change(ABC, { leader: 1, lastIndex: 60 });
    expect([world.write(), open]).toMatchObject([ENDED, { ...ENDED, outcome: 'unknown' }]);

    world.dialed.clear();
    const later = [world.ask(READ), world.ask(WATCH), world.write(600_000)];
    expect(later).toMatchObject([ENDED, ENDED, { ...ENDED, outcome: 'not applied' }]);
    expect([world.requests, world.dialed]).toEqual([[], new Set()]);
    world.engine.close();
    world.wait(1);
    expect(world.engine.isEnded).toBe(true);
  });

  test.each([
    ['a leader that has not restarted', { startedAt: 0 }],
    ['followers of a leader that is out of reach', { leader: 9, forwards: true }],
  ])('are only suspected at %s, so calls fail until a leader has the entries', (_, more) => {
    const world = withSession();
    const open = world.write(1);
    world.start('old', ABC, { lastIndex: 5, session: 9, ...more });
    expect(world.write(61_000, 60_000)).toMatchObject({
      code: 'TIMEOUT',
      reason: expect.stringContaining('it lacks entries that were committed'),
    });
    world.change(ABC, { leader: 2, lastIndex: 60 });
    expect([world.write(), open]).toMatchObject([{ ok: true }, UNKNOWN]);
    expect(world.requests).not.toContain('old Command 7');
  });

  test('are not proved by a deposed leader whose status is delayed', () => {
    const world = withSession();
    world.stop('a:1');
    world.change(['b:1'], { leader: 2, lastIndex: 40 });
    world.change(['c:1'], { leader: 3 });
    const received = world.engine.received.bind(world.engine);
    let delays = 0;
    world.engine.received = (_, link, frame) => {
      if (frame.reply?.value?.id === 2 && delays++ === 0) world.now += 400;
      received(world.now, link, frame);
    };
    expect([world.write(2000).value, delays > 0]).toEqual(['old', true]);
  });

  test('are suspected although a follower with the old log still serves a watch', () => {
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

  test('end the client if the log grows in the term of a leader that lacked entries', () => {
    const world = withSession();
    const open = world.write(1);
    world.start('old', ABC, { lastIndex: 49, session: 9, startedAt: 0, forwards: true });
    world.wait(1000);
    world.change(ABC, { lastIndex: 60 });
    expect([world.write(), open, world.requests]).toMatchObject([ENDED, ENDED, []]);
  });

  test.each([true, false])('a restart that closes no connection counts; reset: %s', (isReset) => {
    const world = withSession();
    world.vanish();
    world.start('old', ABC, { lastIndex: 60, session: 9, leader: 2 });
    world.wait(1000);
    if (isReset) world.engine.closed(world.now, 1, 'reset');
    world.ask(READ);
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

describe('a member of a release that is too old', () => {
  const refusal = {
    code: 'VERSION',
    reason: expect.stringMatching(/runs seedraft 0\.9\.0.*Run 0\.10\.0 on every member/),
  };

  test('gets no call, even as the first one that the client reaches', () => {
    const world = new World(ABC, { checksFirstMember: true });
    world.start('old', ABC, { version: '0.9.0' });
    const greeting = world.ask({ type: 'greeting' });
    expect([world.write(), greeting]).toMatchObject([refusal, refusal]);
    expect(world.requests).toEqual([]);
  });

  test('gets no call after a rollback, and the client goes on once it is upgraded again', () => {
    const world = new World(ABC, { checksFirstMember: true });
    world.start('own', ABC, { version: '0.10.0' });
    expect(world.write().value).toBe('own');
    world.start('own', ABC, { version: '0.9.0' });
    world.requests.length = 0;
    expect(world.write()).toMatchObject(refusal);
    expect(world.requests).toEqual([]);
    world.start('own', ABC, { version: '0.11.0' });
    expect(world.write().value).toBe('own');
  });
});
