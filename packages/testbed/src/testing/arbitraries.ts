/**
 * A fast-check arbitrary for small scenarios. They are plain data, and shrink to fewer faults,
 * fewer members and a reliable network.
 */
import * as fc from 'fast-check';
import type { ScenarioInput } from 'seedraft/sim';

export interface ScenarioConstraints {
  /** Maximum number of voters. Default 5. */
  readonly maxVoters?: number;
  /** Maximum number of faults. Default 6. */
  readonly maxFaults?: number;
  /** Simulated duration of the workload, in seconds; at least 2. Default 6. */
  readonly seconds?: number;
}

type Fault = NonNullable<ScenarioInput['faults']>[number];

const milliseconds = (least: number, most: number): fc.Arbitrary<string> =>
  fc.integer({ min: least, max: most }).map((time) => `${time}ms`);

/**
 * Random scenarios that a correct cluster passes. Each fault ends before the run does.
 *
 * @example
 * ```ts
 * await fc.assert(
 *   fc.property(scenarios(), fc.nat(), (scenario, seed) => {
 *     assertPass(simulate(config, scenario, seed));
 *   }),
 * );
 * ```
 */
export function scenarios(constraints: ScenarioConstraints = {}): fc.Arbitrary<ScenarioInput> {
  const { maxVoters = 5, maxFaults = 6, seconds = 6 } = constraints;
  if (!(seconds >= 2)) throw new RangeError(`seconds: ${seconds}: give at least 2.`);

  return fc
    .record({
      voters: fc.integer({ min: 1, max: maxVoters }),
      network: fc.option(lossyNetwork(), { nil: undefined }),
      clients: fc.integer({ min: 1, max: 6 }),
      rate: fc.constantFrom(20, 60, 120),
      keys: fc.integer({ min: 1, max: 5 }),
      faults: fc.array(fault(seconds * 1000), { maxLength: maxFaults }),
    })
    .map(({ voters, network, clients, rate, keys, faults }) => ({
      name: 'generated',
      cluster: { voters },
      ...(network && { network }),
      workload: { clients, rate, keys, for: `${seconds}s` },
      faults,
    }));
}

function lossyNetwork(): fc.Arbitrary<ScenarioInput['network']> {
  const percent = (most: number) => fc.integer({ min: 0, max: most }).map((n) => `${n}%`);
  return fc.record({ drop: percent(20), duplicate: percent(20) });
}

const TARGETS = ['leader', 'follower', 'random'] as const;

/** One fault that begins and ends within `length` ms. */
function fault(length: number): fc.Arbitrary<Fault> {
  const who = fc.constantFrom(...TARGETS);
  const at = milliseconds(200, length - 1_500);
  const window = milliseconds(50, 1_000);
  const windowed = (name: string, what: fc.Arbitrary<unknown>) =>
    fc.record({ at, what, for: window }).map(({ what: value, ...when }) => ({
      ...when,
      [name]: value,
    }));
  return fc.oneof(
    fc.record({
      at,
      crash: who,
      disk: fc.constantFrom('kept', 'dropped', 'torn'),
      restart: milliseconds(20, 800),
    }),
    windowed('partition', fc.constantFrom('isolate-leader', 'half', 'majorities-ring')),
    windowed(
      'partition',
      fc.record({ around: who }).chain(({ around }) =>
        // A member that only receives, or only sends, fails differently from an isolated one.
        fc.constantFrom<object>({ around }, { into: around }, { from: around }),
      ),
    ),
    windowed('pause', who),
    windowed('swizzle', fc.constant({ fraction: '50%', spread: '200ms' })),
    windowed('clock-freeze', who),
    fc.record({ at, transfer: fc.constant('follower') }),
    fc.record({ at, snapshot: fc.constant('all') }),
    fc.record({ at, campaign: fc.constant('n1') }),
  );
}
