/** Proves that follower lag and message sizes in examples/multi-paxos stay bounded under load. */
import { expect, test } from 'vitest';
import config from '../../examples/multi-paxos/seedraft.config.ts';
import { play, watching } from '../sim/protocols/play.ts';

/** Runs Multi-Paxos at 5,000 writes a second. `edit` may change or drop the inputs of a member. */
function underLoad(duration, { faults = [], edit = (_name, input) => input }) {
  const seen = { lag: 0, commands: 0, applied: [], leaders: new Set() };
  const check = ({ members }, { member, effects }) => {
    for (const { message } of effects?.send ?? [])
      seen.commands = Math.max(seen.commands, (message.accepted ?? message.commands ?? []).length);
    if (!effects?.replies?.some((reply) => 'output' in reply)) return;
    seen.leaders.add(member);
    seen.applied = members.flatMap(({ state }) => state?.applied ?? []);
    seen.lag = Math.max(seen.lag, Math.max(...seen.applied) - Math.min(...seen.applied));
  };
  const { model: _, member, ...protocol } = config.protocol;
  const own = {
    ...protocol,
    ...watching(check),
    member(ports) {
      const real = member(ports);
      return {
        state: () => real.state(),
        step(input) {
          const edited = edit(ports.name, input);
          return edited && real.step(edited);
        },
      };
    },
    workload: () => ({ next: () => ({ f: 'put', input: { key: 'a', value: 'x' }, retry: true }) }),
  };
  const { verdict, sentence, reason } = play(own, {
    cluster: { voters: 3 },
    network: { latency: '200us' },
    disk: { write: '100us', fsync: '1ms' },
    bytes: false,
    liveness: false,
    workload: { kind: 'protocol', clients: 40, rate: 5000, for: duration },
    faults,
  });
  expect(verdict, sentence ?? reason).toBe('pass');
  return seen;
}

test('followers learn as fast as the leader commits, also one that was down for long', () => {
  const { applied, lag } = underLoad('1900ms', {
    faults: [{ at: '900ms', crash: 'follower', for: '750ms' }],
  });
  expect(lag).toBeGreaterThan(2000);
  expect(applied).toHaveLength(3);
  expect(Math.max(...applied) - Math.min(...applied)).toBeLessThan(200);
});

/** Drops the first `Chosen` message, and all later ones for which `keyOf` gives the same key. */
function deaf(keyOf) {
  let first;
  return (name, input) => {
    if (input.message?.type !== 'Chosen') return input;
    first ??= keyOf(name, input);
    return keyOf(name, input) === first ? undefined : input;
  };
}

test('the leader slows down for a follower that answers but never learns which commands were chosen', () => {
  const { lag } = underLoad('1300ms', { edit: deaf((name) => name) });
  expect(lag).toBeGreaterThan(1500);
  expect(lag).toBeLessThanOrEqual(2000);
});

test('a Promise message stays small even if no follower has learned any command', () => {
  const { commands, leaders } = underLoad('3s', {
    faults: [{ at: '900ms', crash: 'leader' }],
    edit: deaf((_, { from }) => from),
  });
  expect(leaders.size).toBe(2);
  expect(commands).toBeGreaterThan(200);
  expect(commands).toBeLessThanOrEqual(1000);
});
