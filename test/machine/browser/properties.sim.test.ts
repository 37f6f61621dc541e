/**
 * Proves that the browser client's commands run at most once, in order and without needless delay,
 * under random faults, refusals, slow queries and changing tokens.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runDetails } from '../../tools/run-details.ts';
import {
  after,
  callerOf,
  FAULTS,
  fail,
  finish,
  jwt,
  network,
  open,
  range,
  useVirtualTime,
} from './cluster-double.ts';

useVirtualTime();

const refresh = (serial) => after(1500 - ((serial * 370) % 1500)).then(() => `t${serial}`);
const TOKENS = {
  none: () => undefined,
  renewed: () => `t${Math.floor(performance.now() / 150)}`,
  signedEachTime: (serial) => `t${serial}`,
  slow: (serial) => after((serial * 370) % 1000).then(TOKENS.renewed),
  cached: async (serial, cache) => (cache.token ??= await refresh(serial)),
  expiring: async (serial, cache) =>
    (cache[Math.floor(performance.now() / 700)] ??= await refresh(serial)),
  oldWhileRenewing: (serial) => (serial % 5 === 0 ? after(3000).then(() => 'new') : 'old'),
  visitorWhoLogsIn: (serial) => (serial < 4 ? undefined : 'ada'),
  renewedOpaque: (serial) => `user-${Math.floor(serial / 5)}/${serial}`,
  renewedJwt: (serial) => jwt('ada', serial),
  jwtsOfSeveralUsers: (serial) => jwt(`user ${serial % 3}`, serial),
  jwtsWithoutSubject: (serial) => jwt(undefined, serial),
  failing: (serial) => (serial % 4 === 1 ? fail() : 'ada'),
};

const delay = fc.oneof(fc.nat(200), fc.nat(10_000));
const rarely = (value) => fc.oneof({ weight: 4, arbitrary: fc.constant(undefined) }, value);
const story = fc.record({
  token: fc.constantFrom(...Object.keys(TOKENS)),
  faults: fc.array(fc.record({ fault: fc.constantFrom(...Object.keys(FAULTS)), delay }), {
    maxLength: 40,
    size: 'max',
  }),
  calls: fc.array(
    fc.record({
      gap: fc.nat(200),
      timeout: rarely(delay),
      abortAfter: rarely(delay),
      logsIn: rarely(fc.constant(true)),
    }),
    { minLength: 2 },
  ),
});

const SLOW_QUERY = { fault: 'indexBuild', delay: 2500 };

const inOrder = (options, seen = new Set()) =>
  fc.property(story, async ({ token, faults, calls }) => {
    let [requests, tokens, time] = [0, 0, 0];
    const users = new Map();
    const log = network((sent, url, body) => {
      if (url.includes('/queries/')) return SLOW_QUERY;
      users.getOrInsert(body, callerOf(sent));
      return faults[requests++];
    });
    const cache = {};
    const client = open({ ...options, token: () => TOKENS[token](tokens++, cache) });
    client.queries.slow().catch(() => {});
    const ends = await finish(
      calls.map(async ({ gap, timeout, abortAfter, logsIn }, at) => {
        time += gap;
        await after(time);
        const controller = new AbortController();
        if (abortAfter !== undefined) setTimeout(() => controller.abort(), abortAfter);
        if (logsIn) client.userChanged();
        const save = client.commands[`save${at % 3}`];
        return save(at, { timeout, signal: controller.signal }).catch((error) => {
          throw error instanceof TypeError ? { code: 'no token' } : error;
        });
      }),
    );
    expect(new Set(log.map(([at]) => at)).size).toBe(log.length);
    for (const [at, used] of log) expect(callerOf(used)).toBe(users.get(String(at)));
    const applied = log.map(([at]) => at).filter((at) => ends[at].outcome !== 'unknown');
    expect(applied).toEqual(range(calls.length).filter((at) => ends[at].code === 'ok'));
    for (const { fault } of faults.slice(0, requests)) seen.add(fault);
    for (const { code, outcome } of ends) seen.add(code).add(outcome);
  });

test('no command runs twice or as another user, and those with a known outcome run in order if they succeed', async () => {
  const seen = new Set();
  await fc.assert(inOrder({}, seen), { numRuns: 200 });
  expect([...seen]).toEqual(
    expect.arrayContaining([...Object.keys(FAULTS), 'ok', 'ABORTED', 'TIMEOUT', 'unknown']),
  );
});

test('with ordered: false, the same faults reorder the commands', async () => {
  expect((await runDetails(inOrder({ ordered: false }), { endOnFailure: true })).failed).toBe(true);
  expect(() => open({ ordered: 'false' })).toThrow('give true or false');
});

const REFUSALS = ['tooManyEffects', 'indexBuild'];
const healthyCluster = fc.record({
  token: fc.constantFrom('none', 'renewed', 'visitorWhoLogsIn', 'renewedJwt', 'jwtsOfSeveralUsers'),
  roundTrip: fc.integer({ min: 1, max: 400 }),
  calls: fc.array(
    fc.record({
      gap: fc.oneof(fc.nat(50), fc.nat(8000)),
      name: fc.constantFrom('none', 'none', ...REFUSALS),
    }),
    { minLength: 2 },
  ),
});

test('refused commands and slow queries delay the other commands by less than a second', async () => {
  let delayed = 0;
  const makesProgress = fc.property(healthyCluster, async ({ token, roundTrip, calls }) => {
    // Each command is named after the fault that it meets.
    network((_, url) =>
      url.includes('/queries/') ? SLOW_QUERY : { fault: url.split('/').pop(), delay: roundTrip },
    );
    let [tokens, time] = [0, 0];
    const client = open({ token: () => TOKENS[token](tokens++), ordered: true, timeout: 5000 });
    const times = calls.map(({ gap }) => (time += gap));
    const ends = await finish(
      calls.map(async ({ name }, at) => {
        await after(times[at]);
        client.queries.slow().catch(() => {});
        return client.commands[name](at);
      }),
    );
    for (const [at, { name }] of calls.entries()) {
      if (name !== 'none') continue;
      const ahead = ends.slice(0, at).filter((end) => end.at > times[at]).length;
      const extra = ends[at].at - times[at] - (ahead + 1) * roundTrip;
      expect([ends[at].code, extra < 1000]).toEqual(['ok', true]);
      if (extra > 0) delayed += 1;
    }
  });
  await fc.assert(makesProgress, { numRuns: 60 });
  expect(delayed).toBeGreaterThan(10);
});
