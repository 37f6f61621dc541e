/**
 * Proves, with scripted members, how the client treats slow and distant links, and pauses of its
 * own process.
 */
import { describe, expect, test } from 'vitest';
import { Script } from './script.ts';

const timeouts = { dial: 2000, silence: 1000 };
const LARGE = 'x'.repeat(900_000);

/**
 * Returns a client that is sending a large write. Its member answers no probes (checks that it is
 * alive), as if they were queued behind that upload.
 */
function uploading({ hasReceipts, roundTrip = 0 }) {
  const s = new Script({ timeouts });
  s.command('first');
  s.silent.add([...s.dialed.keys()][0]);
  s.wait(roundTrip);
  const connection = s.welcome();
  for (const value of [7, null]) {
    s.wait(roundTrip);
    s.ok(s.next(), value);
  }
  if (hasReceipts) s.tell(connection, { type: 'receipt', bytes: 0 });
  const asked = s.command(LARGE, null, 60_000);
  return { s, connection, asked, request: s.next() };
}

/** Lets bytes arrive at the member or at the client, at `rate` bytes per ms. */
const MOVES = {
  upload: (s, connection, rate) => s.tell(connection, { type: 'receipt', bytes: rate * s.now }),
  download: (s, connection, rate) => s.engine.heard(s.now, connection, rate * 100),
};

describe.each(Object.entries(MOVES))('a slow %s', (_, move) => {
  function runFor(ms, rate) {
    const begun = uploading({ hasReceipts: true });
    while (begun.s.now < ms) {
      begun.s.wait(100);
      move(begun.s, begun.connection, rate);
    }
    return begun;
  }

  test('is not resent, and may last until the deadline of its call', () => {
    const { s, asked } = runFor(59_900, 17);
    const copies = s.news().filter(({ request }) => request.type === 'Command');
    expect([s.dialed.size, s.hungUp.size, copies, asked.outcome]).toEqual([1, 0, [], null]);
    s.wait(100);
    expect(asked.outcome).toMatchObject({ code: 'TIMEOUT', outcome: 'unknown' });
  });

  test('is abandoned if it is below the minimum bandwidth', () => {
    const { s, connection } = runFor(8000, 8);
    expect(s.hungUp).toContain(connection);
  });
});

test('a timeout error blames the slow link if the answer is still arriving', () => {
  const s = new Script({ timeouts });
  const connection = s.withSession();
  const asked = s.ask({ type: 'query', mode: 'linearizable', query: 'q' }, 3000);
  while (asked.outcome === null) {
    s.engine.heard(s.now, connection, 25_000);
    s.wait(100);
  }
  expect(asked.outcome.reason).toMatch(/link to a:1 is slow: .* about 20\d\d kbit.*`timeout`/);
});

test('the client closes a connection that is only uploading an aborted request', () => {
  const { s, connection, asked } = uploading({ hasReceipts: true });
  s.unconfirmed = 800_000;
  s.command('small', null, 100);
  s.wait(100);
  expect(s.hungUp.size).toBe(0);
  s.engine.abort(asked.call);
  s.turn();
  expect(s.hungUp).toContain(connection);
});

describe('a large write to a member that has stopped responding', () => {
  test('is resent to another member at once if the latency is low', () => {
    const { s } = uploading({ hasReceipts: true, roundTrip: 9 });
    s.wait(1500);
    s.welcome();
    s.ok(s.next(), []);
    expect(s.next().request.type).toBe('Command');
  });

  test('is resent at high latency only once a new leader is named and confirmed', () => {
    const { s } = uploading({ hasReceipts: true, roundTrip: 10 });
    s.wait(1500);
    const other = s.welcome();
    expect(s.news()).toEqual([]);
    s.tell(other, { type: 'cluster', leader: 2, leaderAddress: 'b:1', addresses: [] });
    const search = s.next();
    expect(search.request).toMatchObject({ type: 'Batch', commands: [] });
    s.ok(search, []);
    expect(s.next().request.type).toBe('Command');
  });

  test('gets more time on the next connection, if members do not report how many bytes have arrived', () => {
    const { s, connection, asked } = uploading({ hasReceipts: false, roundTrip: 10 });
    s.wait(1500);
    const other = s.welcome();
    s.wait(2000);
    expect(s.hungUp).toContain(connection);
    s.ok(s.next(), []);
    s.silent.add(other);
    const again = s.next();
    s.wait(6000);
    s.ok(again, 'stored');
    expect(asked.outcome).toMatchObject({ ok: true });
  });
});

test('the timeout for an unresponsive member rises and falls with its latency', () => {
  const s = new Script({ timeouts });
  const connection = s.withSession();
  const probes = [];
  s.silent.add(connection);
  s.onProbe = (probe) => probes.push(probe);
  const read = () => s.ask({ type: 'query', mode: 'stale', query: 'q' });
  const isBypassedIn = (roundTrip) => {
    const asked = read();
    const request = s.next();
    s.wait(roundTrip);
    const isBypassed = asked.call.unit.doubt;
    s.ok(request, null);
    s.wait(249);
    for (const probe of probes.splice(0)) s.ok(probe, null);
    return isBypassed;
  };
  expect([600, 600, 600, 600, 1, 600].map(isBypassedIn)).toEqual([
    true,
    true,
    false,
    false,
    false,
    true,
  ]);
});

describe('after the client process was paused', () => {
  const GAPS = {
    freeze: (s) => {
      s.engine.deadline(s.now);
      s.now += 64_000;
    },
    suspension: (s) => s.engine.suspended(s.now, 64_000),
  };

  test.each(Object.entries(GAPS))(
    'a long %s makes new writes open a new session, while a write already sent is retried in the old',
    (_, gap) => {
      const s = new Script({ timeouts });
      const connection = s.withSession();
      s.command('before', null, Infinity);
      s.next();
      s.cut(connection);
      s.now += 1;
      gap(s);
      s.command('after');
      s.wait(100);
      while (s.isDialing) s.welcome();
      const repeated = s.next();
      expect(repeated.request).toMatchObject({ command: 'before', sessionId: 7 });
      s.ok(repeated, null);
      s.ok(s.next(), 8);
      expect(s.next().request).toMatchObject({ command: 'after', sessionId: 8 });
    },
  );

  test('the session is kept if the pause was short', () => {
    const s = new Script({ timeouts });
    s.withSession();
    s.engine.suspended(s.now, 10_000);
    s.command('after');
    expect(s.next().request).toMatchObject({ sessionId: 7 });
  });
});

test('urgent commands and liveness probes are still sent when ordinary requests are at their limit', () => {
  const s = new Script({ timeouts });
  const connection = s.withSession(48);
  for (let n = 0; n < 60; n += 1) s.ask({ type: 'query', mode: 'linearizable', query: n }, 60_000);
  expect(s.news()).toHaveLength(45);
  for (const command of 'abc')
    s.ask({ type: 'command', command, apart: null, isUrgent: true }, 60_000);
  const renewals = s.news();
  expect(renewals.map(({ request }) => request.command)).toEqual(['a', 'b']);
  s.wait(10_000);
  expect(s.hungUp).not.toContain(connection);
  s.ok(renewals[0], null);
  expect(s.next().request.command).toBe('c');
});

test('connecting succeeds at a distant follower, even after a slow TLS handshake', () => {
  const s = new Script({ timeouts, endpoints: ['a:1'] });
  const greeted = s.ask({ type: 'greeting' }, 5000);
  const [connection] = s.dialed.keys();
  s.wait(1500);
  s.engine.opened(connection, s.now);
  s.wait(750);
  s.welcome({ id: 2, address: 'b:1' });
  expect([s.hungUp.size, greeted.outcome?.ok]).toEqual([0, true]);
});

test.each([
  [65_536, 'the write itself', true],
  [65_537, 'a keep-alive', false],
])('a client with a write of %i bytes looks for the leader with %s', (bytes, _, isSent) => {
  const s = new Script({ timeouts });
  s.cut(s.withSession());
  // The client counts three bytes for the header of a string.
  const command = 'x'.repeat(bytes - 3);
  s.command(command);
  s.wait(100);
  s.welcome({ id: 0, address: '' });
  expect(s.next().request.command === command).toBe(isSent);
});

test.each(['linearizable', 'stale'])('%s reads leave credits for commands', (mode) => {
  const s = new Script({ timeouts });
  s.withSession(64);
  for (let n = 0; n < 80; n += 1) s.ask({ type: 'query', mode, query: n });
  expect(s.news()).toHaveLength(59);
  s.ask({ type: 'command', command: 'plain', apart: null });
  s.ask({ type: 'command', command: 'urgent', apart: null, isUrgent: true });
  expect(s.news().map(({ request }) => request.command)).toEqual(['plain', 'urgent']);
});
