/** Proves that faults keep a protocol's assumptions, reach their limits, and strike at triggers. */
import * as fc from 'fast-check';
import { simulate } from 'seedraft';
import { describe, expect, test } from 'vitest';
import { planToScenario, readScenario, record, validateProtocol } from '../../../sim/src/index.ts';
import { contextOf } from '../../../sim/src/recording/explanation/context.ts';
import { pings, planOf, play, SWARM, seeds, watching } from './play.ts';

const SHORT = { ...SWARM, workload: { for: '5s' } };
const written = (...faults) => ({ name: 'written', workload: { for: '1s' }, faults });

describe('assumptions', () => {
  test('as many members are down or recovering as may be, and never more', async () => {
    const limits = [
      [0, 0],
      [1, 1],
      ['minority', 2],
      [{ store: 'minority' }, 1],
    ];
    for (const [mayBeDown, limit] of limits) {
      let most = 0;
      const holds = (seed) => {
        const crashed = new Set();
        const own = pings({
          roles: { master: 1, store: 4 },
          mayBeDown,
          mayLose: 2,
          recovering: (ticks) => ticks < 3,
          ...watching(({ members }, { type, member }) => {
            if (type === 'crash') crashed.add(member);
            const counted = members.filter(({ role }) => role === 'store' || !mayBeDown.store);
            most = Math.max(
              most,
              counted.filter(({ name, state }) => crashed.has(name) && state < 3).length,
            );
          }),
        });
        return (
          play(own, { ...SHORT, swarm: ['process', 'disk'] }, seed).verdict === 'pass' &&
          most <= limit
        );
      };
      await fc.assert(fc.property(fc.nat(), holds), { seed: 1, numRuns: 20 });
      expect(most).toBe(limit);
    }
  });

  test('a failed write stops no member beyond the limit', () => {
    const stopped = (mayBeDown) =>
      play(pings({ mayBeDown }), written({ 'disk-full': 'all', for: '500ms' })).notes[
        'stopped:NO_SPACE'
      ];
    expect([1, 3].map(stopped)).toEqual([1, 3]);
  });

  test('clocks drift up to the bound, in both directions, and no further', async () => {
    const rates = [];
    const holds = (seed) => {
      const last = new Map();
      const own = pings({
        clockDriftBound: 0.1,
        ...watching(({ now }, { member, input }) => {
          const before = last.get(member);
          if (input === undefined || now < before?.now + 1e6) return;
          if (before) rates.push((1000 * (input.at - before.at)) / (now - before.now));
          last.set(member, { now, at: input.at });
        }),
      });
      return play(own, { ...SHORT, swarm: ['clock'] }, seed).verdict === 'pass';
    };
    await fc.assert(fc.property(fc.nat(), holds), { seed: 1, numRuns: 30 });
    expect([Math.min(...rates), Math.max(...rates)]).toEqual([
      expect.closeTo(0.9),
      expect.closeTo(1.1),
    ]);
    expect(play(pings({ clockDriftBound: 0.1 }), written({ 'clock-freeze': 'n1' })).reason).toMatch(
      'clock-freeze exceeds the clockDriftBound',
    );
  });

  test('only the listed sizes are drawn, and a scenario can express the largest', () => {
    const own = pings({ sizes: [3, 25] });
    const plans = seeds(20).map((seed) => planOf(own, { ...SWARM, workload: { for: '1s' } }, seed));
    expect(new Set(plans.map(({ members }) => members.length))).toEqual(new Set([3, 25]));
    for (const plan of plans)
      expect({ ...planOf(own, planToScenario(plan), plan.seed), swarm: plan.swarm }).toEqual(plan);
    expect(play(own, { ...written(), cluster: { voters: 25 } }).verdict).toBe('pass');
  });

  test.each([
    ['network', /"(drop|duplicate|reorder|corrupt)":[1-9]|old-messages/],
    ['duplicate', /"duplicate":[1-9]|old-messages/],
    ['drop', /"(drop|corrupt|truncate)":[1-9]/],
    ['crash:torn', /"disk":"torn"|"torn":[1-9]/],
    ['partition:inbound', /"shape"[^}]*"inbound"/],
    ['own:mail', /"mail"/],
  ])('without %s, no plan has it in any form', (name, pattern) => {
    const occurs = (without) =>
      seeds(40).some((seed) =>
        pattern.test(JSON.stringify(planOf(pings({ without, faults: ['mail'] }), SWARM, seed))),
      );
    expect([occurs([]), occurs([name])]).toEqual([true, false]);
  });

  test.each([
    [{ sizes: [3, 26] }, 'from 1 to 25'],
    [{ sizes: [3], members: 3 }, 'remove members'],
    [{ roles: { a: 3, b: 'rest' } }, 'write sizes: [4]'],
    [{ roles: { Head: 1 } }, 'the role Head'],
    [{ mayBeDown: { head: 1 } }, 'roles does not list'],
    [{ recovering: () => true }, 'add mayBeDown'],
    [{ clockDriftBound: '1%' }, 'such as 0.01'],
    [{ without: 'pause' }, 'a list of names'],
  ])('%j is refused', (options, message) => {
    expect(validateProtocol(pings(options))).toContain(message);
    expect(play(pings(options), SWARM).verdict).toBe('mistake');
  });
});

test('members without a disk crash about as often as those with one', () => {
  const crashes = (writes) => {
    let count = 0;
    const own = pings(
      watching((_, { type }) => {
        count += Number(type === 'crash');
      }),
      writes,
    );
    for (const seed of seeds(20)) play(own, { ...SHORT, swarm: ['process'] }, seed);
    return count;
  };
  expect(crashes(false)).toBeGreaterThan(0.8 * crashes(true));
});

describe('a trigger', () => {
  function eventsUnder(...faults) {
    const events = [];
    const protocol = pings({
      roles: { head: 1, tail: 2 },
      ...watching(({ now }, event) => void events.push({ ms: Math.floor(now / 1000), ...event })),
    });
    expect(simulate({ protocol }, written(...faults), 1)).toMatchObject({
      verdict: 'pass',
      missedFaults: [],
    });
    return events;
  }

  test.each([
    [{ reached: 'started' }, 0],
    [{ reached: 'third tick' }, 300],
    [{ reached: 'third tick', delay: '7ms' }, 307],
    [{ sent: 'Ping', skip: 2 }, 200],
  ])('%j strikes at its step, and the duration counts from there', (trigger, at) => {
    const events = eventsUnder({
      crash: 'self',
      for: '50ms',
      trigger: { ...trigger, by: 'tail-2' },
    });
    expect(events.filter(({ type }) => type !== 'step').slice(3)).toEqual([
      { type: 'crash', member: 'tail-2', ms: at },
      { type: 'boot', member: 'tail-2', ms: at + 50 },
    ]);
  });

  test('strikes before the next of several waiting messages', () => {
    const events = eventsUnder(
      { pause: 'head-1', for: '250ms' },
      { crash: 'self', trigger: { received: 'Ping', by: 'head-1' } },
    );
    expect(
      events.filter(({ member, input }) => member === 'head-1' && input?.type === 'Receive'),
    ).toHaveLength(1);
  });

  test('lets a part of a broadcast through, until another trigger heals that', () => {
    const events = eventsUnder(
      { partition: { groups: [['self'], ['others']] }, trigger: { sent: 'Ping', by: 'head-1' } },
      { pause: 'self', for: '1ms', trigger: { reached: 'third tick', heals: true } },
    );
    const rounds = events
      .filter(({ input }) => input?.from === 'head-1')
      .map(({ ms }) => Math.floor(ms / 100));
    expect(rounds.slice(0, 6)).toEqual([0, 1, 2, 3, 4, 4]);
  });

  test('that never fires is listed, and a wrong one is refused', () => {
    const crash = (trigger) => written({ crash: 'self', trigger });
    const late = crash({ reached: 'third tick', within: '100ms' });
    expect(simulate({ protocol: pings() }, late, 1).untested).toMatchObject([{ name: 'crash' }]);
    expect(play(pings(), crash({ reached: 'third' })).reason).toBe(
      'pings has no moment third; it has started, third tick',
    );
    expect(play(undefined, late).reason).toMatch('trigger needs a config with a protocol');
    expect(readScenario(crash({})).problems[0].message).toMatch('exactly one of');
    expect(readScenario(crash(undefined)).problems[0].message).toMatch('self needs a trigger');
  });
});

test.each([
  [{ hold: 'n1' }, true],
  [{ own: 'mail' }, true],
  [{ 'disk-stall': 'n1', stall: '5s' }, true],
  [{ 'disk-stall': 'n1', stall: '5ms' }, false],
])('an explanation names %j if it is still in force', (fault, isNamed) => {
  const own = pings({
    faults: ['mail'],
    ...watching(({ members }) => members[0].state < 8 || 'n1 is late'),
  });
  const { recording } = record(planOf(own, written(fault)), { own });
  expect(contextOf(recording, [recording.header.violation]).has(recording.faults[0].event)).toBe(
    isNamed,
  );
});
