/**
 * Proves, with scripted members, how the client handles each course of a request: what it resends
 * under the same session and sequence, what it never resends, and which outcome it reports.
 */
import { describe, expect, test } from 'vitest';
import { Script, type Sent } from './script.ts';

const under = ({ request }: Sent) =>
  'sequence' in request ? [request.sessionId, request.sequence] : null;
const commandsOf = ({ request }: Sent) =>
  request.type === 'Command' ? [request.command] : request.type === 'Batch' ? request.commands : [];
const firstIncompleteOf = ({ request }: Sent) =>
  'firstIncomplete' in request ? request.firstIncomplete : 0;

describe('a write with an unknown outcome', () => {
  test('is sent again under its session and sequence, and answered with the first result', () => {
    const s = new Script();
    const connection = s.withSession();
    const asked = s.command('x');
    const first = s.next();
    s.cut(connection);
    expect(asked.outcome).toBeNull();
    s.welcome();
    const second = s.next();
    expect(under(second)).toEqual(under(first));
    expect(commandsOf(second)).toEqual(['x']);
    s.ok(second, 'result');
    expect(asked.outcome).toEqual({ ok: true, index: 9, value: 'result' });
  });

  test('stays unknown when a retry is refused permanently', () => {
    const s = new Script();
    s.withSession();
    const asked = s.command('x');
    s.unknown(s.next());
    s.welcome();
    s.refuse(s.next(), 'STATE_LIMIT');
    expect(asked.outcome).toMatchObject({ code: 'STATE_LIMIT', outcome: 'unknown' });
  });

  test('stays unknown when its session expired meanwhile, and is not sent under another', () => {
    const s = new Script();
    s.withSession();
    const asked = s.command('x');
    s.unknown(s.next());
    s.welcome();
    s.refuse(s.next(), 'SESSION_EXPIRED');
    expect(asked.outcome).toMatchObject({ code: 'SESSION_EXPIRED', outcome: 'unknown' });
    s.wait(20_000);
    expect(s.news()).toEqual([]);
  });

  test('is not sent under another session either when it was still waiting to be sent again', () => {
    const s = new Script();
    const connection = s.withSession(3);
    const asked = [s.command('x'), s.command('y')];
    expect(s.news()).toHaveLength(2);
    s.cut(connection);
    s.welcome(null, 1);
    // With one credit, y waits for the outcome of x.
    s.refuse(s.next(), 'SESSION_EXPIRED');
    s.wait(20_000);
    expect(s.news()).toEqual([]);
    for (const { outcome } of asked) {
      expect(outcome).toMatchObject({ code: 'SESSION_EXPIRED', outcome: 'unknown' });
    }
  });

  test('keeps all commands of its group, also of callers that gave up', () => {
    const s = new Script();
    const connection = s.withSession();
    const k = s.ask({ type: 'query', mode: 'stale', query: 0 });
    s.ok(s.next(), 0);
    expect(k.outcome).toMatchObject({ ok: true });
    s.cut(connection);
    const hurried = s.command('x', 'x', 50);
    const patient = s.command('y', 'y');
    const again = s.welcome();
    const first = s.next();
    expect(commandsOf(first)).toEqual(['x', 'y']);
    s.cut(again);
    s.wait(100);
    expect(hurried.outcome).toMatchObject({ code: 'TIMEOUT', outcome: 'unknown' });
    s.welcome();
    const second = s.next();
    expect([under(second), commandsOf(second)]).toEqual([under(first), ['x', 'y']]);
    s.ok(second, ['rx', 'ry']);
    expect(patient.outcome).toMatchObject({ ok: true, value: 'ry' });
  });

  test('holds firstIncomplete back, whatever is answered after it', () => {
    const s = new Script();
    const connection = s.withSession();
    s.command('slow');
    const slow = s.next();
    for (let i = 0; i < 3; i += 1) {
      s.command('fast');
      const fast = s.next();
      expect(firstIncompleteOf(fast)).toBe(2);
      s.ok(fast, null);
    }
    s.cut(connection);
    s.welcome();
    const again = s.next();
    expect([under(again), firstIncompleteOf(again)]).toEqual([under(slow), 2]);
    s.ok(again, null);
    s.command('next');
    expect(firstIncompleteOf(s.next())).toBe(6);
  });
});

describe('a write that was certainly not applied', () => {
  test('follows the redirect at once', () => {
    const s = new Script();
    s.withSession();
    const asked = s.command('x');
    s.refuse(s.next(), 'NOT_LEADER', 'z:1');
    expect([...s.dialed.values()].at(-1)).toBe('z:1');
    s.welcome();
    s.ok(s.next(), 'done');
    expect(asked.outcome).toMatchObject({ ok: true, value: 'done' });
  });

  test('is removed from its batch once its failure was reported to the caller', () => {
    const s = new Script();
    const connection = s.withSession();
    s.cut(connection);
    const hurried = s.command('x', 'x', 50);
    const patient = s.command('y', 'y');
    s.welcome();
    s.refuse(s.next(), 'NO_SPACE');
    // After the refusal no member holds it. Its deadline passes while the client waits.
    s.engine.abort(hurried.call);
    expect(hurried.outcome).toMatchObject({ code: 'ABORTED', outcome: 'not applied' });
    s.wait(400);
    const second = s.next();
    expect(commandsOf(second)).toEqual(['y']);
    s.ok(second, 'ry');
    expect(patient.outcome).toMatchObject({ ok: true, value: 'ry' });
  });

  test('goes under a new session when the old one expired while nothing was in doubt', () => {
    const s = new Script();
    s.withSession();
    const asked = s.command('x');
    s.refuse(s.next(), 'SESSION_EXPIRED');
    const opening = s.next();
    expect(opening.request.type).toBe('OpenSession');
    s.ok(opening, 8);
    const again = s.next();
    expect(under(again)).toEqual([8, 1]);
    s.ok(again, 'done');
    expect(asked.outcome).toMatchObject({ ok: true });
  });

  test('is retried alone when its batch made the entry too large', () => {
    const s = new Script();
    const connection = s.withSession();
    s.cut(connection);
    const asked = [s.command('x', 'x'), s.command('y', 'y')];
    s.welcome();
    s.refuse(s.next(), 'ENTRY_TOO_LARGE');
    const [x, y] = s.news();
    s.ok(x!, 'rx');
    s.refuse(y!, 'ENTRY_TOO_LARGE');
    expect(asked[0]!.outcome).toMatchObject({ ok: true, value: 'rx' });
    expect(asked[1]!.outcome).toMatchObject({ code: 'ENTRY_TOO_LARGE', outcome: 'not applied' });
  });

  test('reports its size and the limit when it is too large to send', () => {
    const s = new Script({ maxRequestBytes: 1000 });
    s.withSession();
    const asked = s.command('x'.repeat(2000));
    expect(asked.outcome).toMatchObject({
      code: 'ENTRY_TOO_LARGE',
      reason: expect.stringMatching(/has 20\d\d bytes, but the limit is 1000\. Split the value/),
    });
  });

  test('was never sent when no member answered in time', () => {
    const s = new Script();
    const asked = s.command('x', null, 3000);
    s.wait(3000);
    expect(asked.outcome).toMatchObject({ code: 'TIMEOUT', outcome: 'not applied' });
  });

  const family = { children: [] as unknown[] };
  family.children.push({ family }, { family }, { family });

  test.each<[string, unknown]>([
    ['not a number', Number.NaN],
    ['several cycles', family],
    [
      'a getter that throws',
      {
        get x() {
          throw new Error('not loaded');
        },
      },
    ],
  ])('that cannot be encoded (%s) fails alone, without the rest of its batch', (_, unfit) => {
    const s = new Script();
    const connection = s.withSession();
    s.cut(connection);
    const asked = [s.command(unfit, 'x'), s.command('y', 'y')];
    s.welcome();
    s.ok(s.next(), 'ry');
    expect(asked[0]!.outcome).toMatchObject({ code: 'BAD_REQUEST', outcome: 'not applied' });
    expect(asked[1]!.outcome).toMatchObject({ ok: true, value: 'ry' });
  });
});

describe('a request that must not be sent twice', () => {
  const change = {
    type: 'admin',
    request: { type: 'TransferLeadership', target: 2 },
    address: null,
  } as const;

  test('is unknown once its connection broke', () => {
    const s = new Script();
    const asked = s.ask(change);
    const connection = s.welcome();
    s.next();
    s.cut(connection);
    expect(asked.outcome).toMatchObject({ code: 'CONNECTION_LOST', outcome: 'unknown' });
  });

  test('is retried at another member as long as it was only refused', () => {
    const s = new Script();
    const asked = s.ask(change);
    s.welcome();
    s.refuse(s.next(), 'NOT_LEADER', 'b:1');
    s.welcome();
    s.ok(s.next(), 2);
    expect(asked.outcome).toMatchObject({ ok: true, value: 2 });
  });

  test('commands outside a session are not resent', () => {
    const s = new Script({ sessionTimeout: null });
    const asked = s.command('x');
    s.welcome();
    s.unknown(s.next());
    expect(asked.outcome).toMatchObject({ code: 'UNKNOWN_OUTCOME', outcome: 'unknown' });
  });
});

describe('connections', () => {
  test('a slow answer is awaited as long as the member answers probes', () => {
    const s = new Script();
    s.withSession();
    const asked = s.ask({ type: 'query', mode: 'linearizable', query: 'q' });
    const request = s.next();
    s.wait(6000);
    expect(s.hungUp.size).toBe(0);
    s.ok(request, 'late');
    expect(asked.outcome).toMatchObject({ ok: true, value: 'late' });
  });

  test('a live member that opens no session is abandoned, and the write goes to another', () => {
    const s = new Script();
    const asked = s.command('x');
    const first = s.welcome();
    const opening = s.next();
    s.wait(900);
    const second = s.welcome();
    expect(second).not.toBe(first);
    const again = s.next();
    expect([opening.request.type, again.request.type]).toEqual(['OpenSession', 'OpenSession']);
    // Both members now answer OpenSession. The client uses the session from the first member's late
    // reply, but sends the write to the second member.
    s.ok(opening, 5);
    s.ok(again, 7);
    const write = s.next();
    expect(write).toMatchObject({ connection: second, request: { sessionId: 5, sequence: 1 } });
    s.ok(write, 'stored');
    expect(asked.outcome).toMatchObject({ ok: true, value: 'stored' });
    expect(s.hungUp.size).toBe(0);
  });

  test('a member of another cluster is rejected, and the caller gets an error', () => {
    const s = new Script({ clusterId: 'other', endpoints: ['a:1'] });
    const asked = s.command('x');
    s.welcome();
    expect(asked.outcome).toMatchObject({ code: 'WRONG_CLUSTER', outcome: 'not applied' });
  });

  test('a token that no member accepts fails at once', () => {
    const s = new Script();
    const asked = s.command('x');
    for (let i = 0; i < 2; i += 1) {
      const connection = [...s.dialed.keys()].at(-1)!;
      s.engine.opened(connection);
      s.tell(connection, { type: 'goodbye', code: 'UNAUTHORIZED', reason: 'who are you?' });
    }
    expect(asked.outcome).toMatchObject({ code: 'UNAUTHORIZED', outcome: 'not applied' });
  });

  test('a read falls back to ReadIndex when the lease has expired', () => {
    const s = new Script();
    const asked = s.ask({ type: 'query', mode: 'lease', query: 'q' });
    s.welcome();
    s.refuse(s.next(), 'LEASE_EXPIRED');
    const again = s.next();
    expect(again.request).toMatchObject({ mode: 'linearizable' });
    s.ok(again, 1);
    expect(asked.outcome).toMatchObject({ ok: true });
  });

  test('only one request at a time searches for the leader', () => {
    const s = new Script();
    const connection = s.withSession();
    const asked = Array.from({ length: 6 }, (_, i) => s.command(i));
    expect(s.news()).toHaveLength(6);
    s.cut(connection);
    s.welcome();
    for (let turn = 0; turn < 5; turn += 1) {
      const scout = s.next();
      s.refuse(scout, 'NO_LEADER');
      s.wait(400);
      if (s.isDialing) s.welcome();
    }
    s.ok(s.next(), null);
    for (const request of s.news()) s.ok(request, null);
    for (const { outcome } of asked) expect(outcome).toMatchObject({ ok: true });
  });

  test('stale reads are served while there is no leader', () => {
    const s = new Script();
    s.withSession();
    s.command('x');
    s.refuse(s.next(), 'NO_LEADER');
    const asked = s.ask({ type: 'query', mode: 'stale', query: 'q' });
    s.ok(s.next(), 'old');
    expect(asked.outcome).toMatchObject({ ok: true, value: 'old' });
  });

  test('requests in flight stay within the credits, and the rest are sent as responses arrive', () => {
    const s = new Script();
    s.withSession(3);
    for (let i = 0; i < 5; i += 1) s.ask({ type: 'query', mode: 'linearizable', query: i });
    const sent = s.news();
    expect(sent).toHaveLength(3);
    s.ok(sent[1]!, 1);
    expect(s.next().request).toMatchObject({ query: 3 });
  });

  test('too many calls are refused at once', () => {
    const s = new Script({ maxCalls: 2 });
    const asked = [s.command(1), s.command(2), s.command(3)];
    expect(asked[2]!.outcome).toMatchObject({ code: 'QUEUE_FULL', outcome: 'not applied' });
    expect(asked[0]!.outcome).toBeNull();
  });

  test('an unexpected answer closes the connection', () => {
    const s = new Script();
    const connection = s.withSession();
    s.reply(connection, 99, { type: 'Ok', index: 1, value: null });
    expect(s.hungUp).toContain(connection);
  });
});

describe('a member that falls silent', () => {
  const timeouts = { dial: 2000, silence: 1000 };
  const read = { type: 'query', mode: 'linearizable', query: 'q' } as const;

  test('is bypassed after half a second, and abandoned after three', () => {
    const s = new Script({ timeouts });
    const silent = s.withSession();
    s.silent.add(silent);
    const asked = [s.command('x'), s.ask(read)];
    const first = s.news();
    s.wait(499);
    expect(s.dialed.size).toBe(1);
    s.wait(1);
    expect(s.dialed.size).toBe(2);
    s.welcome();
    const [write] = s.news();
    expect(under(write!)).toEqual(under(first[0]!));
    s.ok(write!, 'written');
    s.ok(s.next(), 'read');
    expect(asked.map(({ outcome }) => outcome)).toMatchObject([
      { ok: true, value: 'written' },
      { ok: true, value: 'read' },
    ]);
    s.wait(2499);
    expect(s.hungUp.has(silent)).toBe(false);
    s.wait(1);
    expect(s.hungUp.has(silent)).toBe(true);
  });

  test('members that cannot be reached cost half a second together, not each', () => {
    const s = new Script({ timeouts, endpoints: ['a:1', 'b:1', 'c:1', 'd:1', 'e:1'] });
    s.withSession();
    s.command('x');
    s.refuse(s.next(), 'NO_LEADER');
    s.wait(499);
    expect([...s.dialed.values()]).toEqual(['a:1', 'b:1']);
    s.wait(1);
    expect([...s.dialed.values()]).toEqual(['a:1', 'b:1', 'c:1', 'd:1', 'e:1']);
    const last = s.welcome();
    s.refuse(s.next(), 'NO_LEADER');
    expect(s.next().connection).toBe(last);
  });

  test('but was only slow has its answers accepted, and gets no request twice', () => {
    const s = new Script({ timeouts });
    const slow = s.withSession();
    s.silent.add(slow);
    const asked = [s.command('x'), s.command('y')];
    const [x, y] = s.news();
    s.wait(500);
    s.welcome({ id: 2, address: 'a:1' });
    // Its followers still name it as leader, but it gets no request until it responds.
    s.refuse(s.next(), 'NOT_LEADER', 'a:1');
    s.wait(50);
    s.ok(x!, 'first');
    expect(asked[0]!.outcome).toMatchObject({ ok: true, value: 'first' });
    for (const again of s.news()) s.refuse(again, 'NOT_LEADER', 'a:1');
    s.wait(400);
    expect(s.news()).toEqual([]);
    s.ok(y!, 'second');
    expect(asked[1]!.outcome).toMatchObject({ ok: true, value: 'second' });
    s.command('z');
    expect(s.next().connection).toBe(slow);
    expect(s.hungUp.size).toBe(0);
  });

  test('and answers a group too late does not make a retried command run twice', () => {
    const s = new Script({ timeouts });
    s.silent.add(s.withSession(1));
    s.command('holds the only credit');
    const retryAlone = (result) => result === 'alone';
    const [, y] = ['x', 'y'].map((command) =>
      s.ask({ type: 'command', command, apart: command, retryAlone }),
    );
    s.ok(s.next(), null);
    const first = s.next();
    expect(commandsOf(first)).toEqual(['x', 'y']);
    s.wait(500);
    s.welcome();
    s.ok(s.next(), ['done', 'alone']);
    expect(commandsOf(s.next())).toEqual(['y']);
    s.ok(first, ['done', 'alone']);
    s.wait(100);
    expect(s.news()).toEqual([]);
    expect(y.outcome).toBeNull();
  });

  test('is awaited by a request that must not be sent twice', () => {
    const s = new Script({ timeouts });
    const silent = s.withSession();
    s.silent.add(silent);
    const request = { type: 'TransferLeadership', target: 2 } as const;
    const asked = s.ask({ type: 'admin', request, address: null });
    s.next();
    s.wait(9999);
    expect(asked.outcome).toBeNull();
    s.wait(1);
    expect(asked.outcome).toMatchObject({ code: 'TIMEOUT', outcome: 'unknown' });
  });

  test('a large request is given the time that it needs to arrive', () => {
    const s = new Script({ timeouts, maxRequestBytes: 8_000_000 });
    s.silent.add(s.withSession());
    s.command('x'.repeat(4_096_000));
    s.wait(2400);
    expect(s.dialed.size).toBe(1);
    s.wait(200);
    expect(s.dialed.size).toBe(2);
  });

  test('one that cannot be reached delays a new client by half a second, and may still be the first to answer', () => {
    const s = new Script({ timeouts });
    const asked = s.ask({ type: 'greeting' });
    s.wait(500);
    expect([...s.dialed.values()]).toEqual(['a:1', 'b:1']);
    const [slow] = s.dialed.keys();
    s.engine.opened(slow!);
    const welcome = { type: 'welcome', version: 1, clusterId: 'c', id: 1, credits: 9 } as const;
    s.tell(slow!, { ...welcome, leader: 1, leaderAddress: 'a:1' });
    expect(asked.outcome).toMatchObject({ ok: true });
  });

  test('a watch on it is lost after four seconds', () => {
    const s = new Script({ timeouts });
    const connection = s.withSession();
    const asked = s.ask({ type: 'watch', query: 'w', onEvent: () => {} });
    s.tell(connection, { type: 'event', requestId: s.next().requestId, index: 4, value: null });
    s.silent.add(connection);
    s.wait(3999);
    expect(asked.outcome).toBeNull();
    s.wait(1);
    expect(asked.outcome).toMatchObject({ code: 'WATCH_LOST' });
  });
});

describe('watches', () => {
  const watch = (heard: unknown[]) =>
    ({
      type: 'watch',
      query: 'w',
      onEvent: (index: number, value: unknown) => heard.push([index, value]),
    }) as const;

  test('receive events, hold no credit while waiting, and are lost with their connection', () => {
    const s = new Script();
    const connection = s.withSession(2);
    const heard: unknown[] = [];
    const asked = s.ask(watch(heard));
    const { requestId } = s.next();
    s.tell(connection, { type: 'event', requestId, index: 4, value: null });
    s.tell(connection, { type: 'event', requestId, index: 6, value: 'v' });
    expect(heard).toEqual([
      [4, null],
      [6, 'v'],
    ]);
    s.ask({ type: 'query', mode: 'linearizable', query: 1 });
    s.ask({ type: 'query', mode: 'linearizable', query: 2 });
    expect(s.news()).toHaveLength(2);
    s.wait(2000);
    s.cut(connection);
    expect(asked.outcome).toMatchObject({ code: 'WATCH_LOST', outcome: 'not applied' });
  });

  test('begin at once at a member that had no leader, and has answered a read since', () => {
    const s = new Script({ endpoints: ['a:1'] });
    const connection = s.withSession();
    const needsLeader = { ...watch([]), needsLeader: true };
    const first = s.ask(needsLeader);
    s.tell(connection, { type: 'event', requestId: s.next().requestId, index: 4, value: null });
    s.status = { leader: 0 };
    while (first.outcome === null && s.now < 5000) s.wait(10);
    expect(first.outcome).toMatchObject({ code: 'WATCH_LOST' });

    s.ask({ type: 'query', mode: 'linearizable', query: 1 });
    s.ok(s.next(), null);
    s.ask(needsLeader);
    expect(s.next().request.type).toBe('Watch');
  });

  test('are asked for again if their connection ends before they begin', () => {
    const s = new Script();
    const connection = s.withSession();
    const asked = s.ask(watch([]));
    s.next();
    s.cut(connection);
    s.welcome();
    expect(asked.call.open).toBe(true);
    expect(s.news().map(({ request }) => request.type)).toContain('Watch');
  });

  test('end when their caller cancels them', () => {
    const s = new Script();
    const connection = s.withSession();
    const heard: unknown[] = [];
    const asked = s.ask(watch(heard));
    const request = s.next();
    s.tell(connection, { type: 'event', requestId: request.requestId, index: 4, value: null });
    s.engine.abort(asked.call);
    expect(s.others.at(-1)).toEqual({ type: 'cancel', requestId: request.requestId });
    s.tell(connection, { type: 'event', requestId: request.requestId, index: 5, value: 'late' });
    s.ok(request, null);
    expect(heard).toEqual([[4, null]]);
    expect(s.hungUp.size).toBe(0);
  });
});

describe('cluster updates', () => {
  const lead = (s: Script, connection: number, leaderAddress: string, addresses = ['a:1', 'b:1']) =>
    s.tell(connection, { type: 'cluster', leader: 2, leaderAddress, addresses });
  /** Refuses the request at every member until the client backs off. */
  function searching(s: Script) {
    const asked = s.command('x');
    for (let turn = 0; turn < 8; turn += 1) {
      if (s.isDialing) s.welcome();
      for (const sent of s.news()) s.refuse(sent, 'NO_LEADER');
    }
    expect(s.engine.deadline(s.now)).toBeGreaterThan(s.now);
    return asked;
  }

  test('end the backoff of a leader search', () => {
    const s = new Script({ backoff: { initial: 1000, max: 1000 } });
    const asked = searching(s);
    const [first] = s.dialed.keys();
    lead(s, first!, 'b:1');
    s.turn();
    if (s.isDialing) s.welcome();
    const sent = s.news().filter((one) => one.request.type !== 'Status');
    expect(sent.map(({ connection }) => s.dialed.get(connection))).toEqual(['b:1']);
    if (sent[0]!.request.type === 'OpenSession') s.ok(sent[0]!, 7);
    s.ok(s.next(), 'done');
    expect(asked.outcome).toMatchObject({ ok: true, value: 'done' });
  });

  test('do not move a client whose leader answers', () => {
    const s = new Script();
    const connection = s.withSession();
    lead(s, connection, 'b:1');
    s.command('x');
    expect(s.next().connection).toBe(connection);
  });

  test('carry new addresses of members, without a new connection', () => {
    const s = new Script({ endpoints: ['a:1'] });
    const connection = s.withSession();
    lead(s, connection, '', ['z:9']);
    s.cut(connection);
    s.command('x');
    s.wait(1000);
    expect([...s.dialed.values()]).toContain('z:9');
  });

  test('are a protocol error before the welcome', () => {
    const s = new Script();
    s.command('x');
    const [connection] = s.dialed.keys();
    s.engine.opened(connection!);
    lead(s, connection!, 'b:1');
    s.turn();
    expect(s.hungUp.has(connection!)).toBe(true);
  });
});

describe('a call that only one member can answer', () => {
  const snapshot = (address) => ({ type: 'admin', request: { type: 'Snapshot' }, address });
  const transfer = {
    type: 'admin',
    request: { type: 'TransferLeadership', target: 2 },
    address: null,
  };

  test.each([snapshot('a:1'), snapshot(null), transfer])('waits for a busy member: %j', (ask) => {
    const s = new Script();
    const connection = s.withSession();
    s.silent.add(connection);
    const asked = s.ask(ask, 200_000);
    const sent = s.next();
    s.wait(199_000);
    s.ok(sent, null);
    expect(asked.outcome).toMatchObject({ ok: true });
  });

  test('waits for the welcome of a busy member', () => {
    const s = new Script();
    const asked = s.ask(snapshot('a:1'), 200_000);
    s.wait(199_000);
    s.welcome();
    s.ok(s.next(), null);
    expect(asked.outcome).toMatchObject({ ok: true });
  });

  test('keeps a silent connection until its own timeout, but not for watches or later calls', () => {
    const s = new Script();
    const connection = s.withSession();
    const watch = s.ask({ type: 'watch', query: 'q', onEvent: () => {} });
    s.tell(connection, { type: 'event', requestId: s.next().requestId, index: 1, value: null });
    s.silent.add(connection);
    const asked = s.ask(snapshot('a:1'), 5000);
    s.wait(4000);
    expect(watch.outcome).toMatchObject({ code: 'WATCH_LOST' });
    s.ask(snapshot('a:1'), 5000);
    s.wait(1000);
    expect(asked.outcome).toMatchObject({ code: 'TIMEOUT' });
    expect(s.hungUp).toContain(connection);
  });
});
