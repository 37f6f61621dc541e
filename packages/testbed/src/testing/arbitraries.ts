/**
 * A fast-check arbitrary for small scenarios. They are plain data, and shrink to fewer faults,
 * fewer members, no clock skew, a reliable network and fast disks.
 */
import * as fc from 'fast-check';
import {
  BARE_CORES,
  classesFor,
  drawnFaults,
  drawSlowDisk,
  drawWrittenFault,
  faultNamed,
  lacking,
  maxDriftOf,
  type Offer,
  type ScenarioInput,
  type Subject,
  sizesOf,
  unmet,
  validateProtocol,
} from '../../../../sim/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import { type Config, configOf, subjectOfConfig } from '../config/define.ts';
import type { AnyDefinition } from '../machine/config.ts';

export interface ScenarioConstraints {
  /**
   * The system under test. Required for a protocol, so that scenarios use only the cluster sizes
   * and faults that it supports. For a state machine, it makes members take and restore snapshots.
   */
  readonly config?: Config | AnyDefinition | undefined;
  /** Tests the Raft core without replica, store or clients, which is much faster. Default false. */
  readonly bare?: boolean;
  /** Whether clocks get offsets, drift and steps. Default true. */
  readonly skew?: boolean;
  /** Maximum number of voters. Default 5. */
  readonly maxVoters?: number;
  /** Maximum number of faults. Default 6. */
  readonly maxFaults?: number;
  /** Simulated duration of the workload, in seconds; at least 2. Default 6. */
  readonly seconds?: number;
}

const OPTIONS = ['config', 'bare', 'skew', 'maxVoters', 'maxFaults', 'seconds'];

type Fault = NonNullable<ScenarioInput['faults']>[number];

const milliseconds = (least: number, most: number): fc.Arbitrary<string> =>
  fc.integer({ min: least, max: most }).map((time) => `${time}ms`);

/**
 * A protocol's client waits 2 s for the answer to a lost request, which can be the whole run. So a
 * protocol gets more clients. A shorter timeout would instead fail protocols that answer slowly.
 */
const PROTOCOL_CLIENTS = { min: 8, max: 13 };

/**
 * A short run never reaches the default threshold for a snapshot. With these settings, a member
 * restores a snapshot whenever it restarts or falls behind.
 */
const frequentSnapshots = fc.constant({ everyEntries: 5, keep: 0 });

/** Seeds a draw of the swarm. A smaller seed would draw nothing simpler, so it does not shrink. */
const swarmSeed = fc.noBias(fc.noShrink(fc.nat()));

/**
 * Random scenarios with partitions, dropped messages, clock skew, slow disks and crashes, also
 * during a write. A correct cluster passes them. Each fault ends before the run does.
 *
 * @example
 * ```ts
 * await fc.assert(
 *   fc.property(scenarios({ config, seconds: 2 }), fc.nat(), (scenario, seed) => {
 *     assertPass(simulate(config, scenario, seed));
 *   }),
 *   { numRuns: 20 },
 * );
 * ```
 */
export function scenarios(constraints: ScenarioConstraints = {}): fc.Arbitrary<ScenarioInput> {
  const { config, bare = false, maxVoters, maxFaults = 6, seconds = 6, skew = true } = constraints;
  const unknown = Object.keys(constraints).find((one) => !OPTIONS.includes(one));
  if (unknown !== undefined)
    throw new RangeError(`scenarios: ${unknown} is not an option. Use ${OPTIONS.join(', ')}.`);
  if (!(seconds >= 2)) throw new RangeError(`seconds: ${seconds}: give at least 2.`);
  if (bare && config)
    throw new RangeError(
      'The option bare tests only the Raft core, so it cannot be combined with the option config. Remove one of them.',
    );
  const subject = subjectOfConfig(config && configOf(config));
  const tested =
    subject.kind === 'protocol'
      ? ofProtocol(subject, maxVoters)
      : ofCluster(bare ? BARE_CORES : subject.offer, maxVoters);
  const kinds = faultKinds(tested, seconds * 1000, skew);

  return fc
    .record({
      voters: tested.voters,
      network: fc.option(lossyNetwork(tested), { nil: undefined }),
      disk: tested.allows('disk-latency')
        ? fc.option(swarmSeed.map(drawSlowDisk), { nil: undefined, freq: 2 })
        : fc.constant(undefined),
      clients: fc.integer(subject.kind === 'protocol' ? PROTOCOL_CLIENTS : { min: 1, max: 6 }),
      rate: fc.constantFrom(20, 60, 120),
      keys: fc.integer({ min: 1, max: 5 }),
      faults:
        kinds.length === 0
          ? fc.constant([])
          : fc.array(fc.oneof(...kinds), { maxLength: maxFaults }),
      clocks: skew ? fc.array(skewedClock(tested), { maxLength: MAX_VOTERS }) : fc.constant([]),
      ...(subject.kind === 'machine' && {
        snapshot: fc.option(frequentSnapshots, { nil: undefined }),
      }),
    })
    .map(({ voters, network, disk, clients, rate, keys, faults, clocks, snapshot }) => {
      const skewed = clocks
        .slice(0, voters)
        .flatMap((clock, at) =>
          Object.keys(clock).length > 0 ? [[`n${at + 1}`, clock] as const] : [],
        );
      return {
        name: 'generated',
        ...(bare && { bare }),
        cluster: { voters, ...(snapshot && { snapshot }) },
        ...(network && { network }),
        ...(disk && { disk }),
        ...(skewed.length > 0 && { clocks: Object.fromEntries(skewed) }),
        workload: { ...(tested.hasClients && { clients, rate, keys }), for: `${seconds}s` },
        faults,
      };
    });
}

/** The cluster sizes and faults that a system supports. */
interface Tested {
  readonly offer: Offer;
  readonly voters: fc.Arbitrary<number>;
  readonly targets: readonly string[];
  readonly hasClients: boolean;
  /** The maximum clock drift, in parts per million. */
  readonly maxDrift: number;
  /** Whether the system tolerates a fault or a variant of it, such as `crash` or `crash:torn`. */
  allows(name: string): boolean;
}

const MAX_VOTERS = 5;
const MAX_DRIFT = 10_000;
const TARGETS = ['leader', 'follower', 'random'];

const ofCluster = (offer: Offer, maxVoters = MAX_VOTERS): Tested => ({
  offer,
  voters: fc.integer({ min: 1, max: maxVoters }),
  targets: TARGETS,
  hasClients: true,
  maxDrift: MAX_DRIFT,
  allows(name) {
    // Where members have dates, `clock-step` moves those of all equally, and causes no skew.
    if (name === 'clock-step' && offer.has.includes('dates')) return false;
    const fault = faultNamed(name);
    return fault === null || unmet(offer, fault) === undefined;
  },
});

function ofProtocol(
  { protocol, offer }: Subject & { kind: 'protocol' },
  maxVoters?: number,
): Tested {
  const problem = validateProtocol(protocol);
  if (problem !== null) throw new UsageError(problem);
  const all = sizesOf(protocol);
  const sizes = all.filter((size) => size <= (maxVoters ?? Math.max(MAX_VOTERS, all[0]!)));
  if (sizes.length === 0)
    throw new RangeError(`maxVoters: ${maxVoters}: give at least ${all[0]} for ${protocol.name}.`);
  const classes = [...classesFor(protocol)];
  return {
    offer,
    voters: fc.nat(sizes.length - 1).map((at) => sizes[at]!),
    targets: protocol.leads ? TARGETS : ['random'],
    hasClients: protocol.workload !== undefined,
    maxDrift: protocol.clockDriftBound === undefined ? MAX_DRIFT : maxDriftOf(protocol),
    allows: (name) => classes.some((one) => one === name || one.startsWith(`${name}:`)),
  };
}

function lossyNetwork({ allows }: Tested): fc.Arbitrary<ScenarioInput['network']> {
  const percent = (name: string) =>
    fc.integer({ min: 0, max: allows(name) ? 20 : 0 }).map((n) => `${n}%`);
  return fc.record({ drop: percent('drop'), duplicate: percent('duplicate') });
}

/** Offers only a few values, to keep shrinking fast: each attempt is a whole simulation. */
function skewedClock({
  allows,
  maxDrift,
}: Tested): fc.Arbitrary<{ offset?: string; drift?: string }> {
  const offsets = allows('clock-offset') ? ['20ms', '200ms', '1500ms', '10s'] : [];
  const drifts = allows('clock-skew') ? [`${maxDrift}ppm`, `-${maxDrift}ppm`] : [];
  return fc
    .tuple(fc.constantFrom(null, ...offsets), fc.constantFrom(null, ...drifts))
    .map(([offset, drift]) => ({ ...(offset && { offset }), ...(drift && { drift }) }));
}

/** In µs. A crash waits at most this long for a write, and a disk stalls no longer. */
const LONGEST_WRITE_FAULT = 300_000;
/** After a long outage all clients wait for lost answers, and none would notice a lost write. */
const quickRestart = fc.constantFrom('1ms', '20ms', '100ms');
const CLOCK_STEPS = ['200ms', '1500ms', '30s'];
/** A member that only receives, or only sends, fails differently from an isolated one. */
const ISOLATIONS: Readonly<Record<string, string>> = {
  isolate: 'around',
  inbound: 'into',
  outbound: 'from',
};

/** Faults that lose data or stop members take longer to repair than these runs last. */
const FOR_LONG_RUNS = ['members', 'files', 'loss', 'replacements', 'clients'] as const;
/** These faults have an arbitrary of their own below, which shrinks well, or are like one that has. */
const HAND_WRITTEN = [
  ...['partition', 'swizzle', 'network', 'clog', 'hold', 'late-messages', 'old-messages'],
  ...['crash', 'crash-all', 'peer-down', 'old-copy', 'pause', 'slow', 'campaign'],
  ...['disk-slow', 'disk-stall', 'clock-freeze', 'clock-drift', 'clock-step', 'wall-clock-step'],
];

/** The faults, each of which begins and ends within `length` ms. */
function faultKinds(
  { offer, targets, allows }: Tested,
  length: number,
  hasSkew: boolean,
): fc.Arbitrary<Fault>[] {
  const who = fc.constantFrom(...targets);
  const at = milliseconds(200, length - 1_500);
  const window = milliseconds(50, 1_000);
  const instant = (
    name: string,
    what: fc.Arbitrary<unknown>,
    parameters = {},
  ): fc.Arbitrary<Fault>[] =>
    allows(name) ? [fc.record({ at, [name]: what, ...parameters }) as fc.Arbitrary<Fault>] : [];
  const windowed = (name: string, what: fc.Arbitrary<unknown>): fc.Arbitrary<Fault>[] =>
    allows(name)
      ? [
          fc
            .record({ at, what, for: window })
            .map(({ what: value, ...when }) => ({ ...when, [name]: value })),
        ]
      : [];
  /**
   * Returns a list with one arbitrary for the allowed variants, or an empty list if there are none.
   */
  const variants = (name: string, all: readonly string[]): fc.Arbitrary<string>[] => {
    const allowed = all.filter((one) => allows(`${name}:${one}`));
    return allowed.length === 0 ? [] : [fc.constantFrom(...allowed)];
  };
  const clockStep = (name: string, sign: string): fc.Arbitrary<Fault>[] =>
    hasSkew
      ? instant(name, who, { by: fc.constantFrom(...CLOCK_STEPS.map((by) => sign + by)) })
      : [];

  /** The parameters that the swarm draws for a fault, with those of `own` in their place. */
  const ofSwarm = (
    name: string,
    own: Record<string, fc.Arbitrary<string>> = {},
  ): fc.Arbitrary<object> =>
    fc
      .tuple(swarmSeed, fc.record({ target: who, ...own }))
      .map(([seed, given]) => ({ ...drawWrittenFault(name, seed, LONGEST_WRITE_FAULT), ...given }));
  const fates = variants('crash', ['kept', 'dropped', 'torn']);
  const crashInWrite = (allows('crash:persist-pending') ? fates : []).flatMap((disk) =>
    instant('crash', ofSwarm('crash', { disk, restart: quickRestart })),
  );

  const others = drawnFaults(lacking(offer, FOR_LONG_RUNS), HAND_WRITTEN)
    .filter(({ group }) => group !== 'membership' && (hasSkew || group !== 'clock'))
    .map(({ name, main, window }) => {
      const untargeted = swarmSeed.map((seed) => drawWrittenFault(name, seed, LONGEST_WRITE_FAULT));
      return (window ? windowed : instant)(name, main === 'target' ? ofSwarm(name) : untargeted);
    });

  return [
    fates.flatMap((disk) => instant('crash', who, { disk, restart: milliseconds(20, 800) })),
    // Only this fault shows an answer that precedes its write, and only if the write is lost.
    crashInWrite,
    crashInWrite,
    crashInWrite,
    variants('partition', ['isolate-leader', 'half', 'majorities-ring']).flatMap((shape) =>
      windowed('partition', shape),
    ),
    variants('partition', Object.keys(ISOLATIONS)).flatMap((way) =>
      windowed(
        'partition',
        fc
          .record({ target: who })
          .chain(({ target }) => way.map((one) => ({ [ISOLATIONS[one]!]: target }))),
      ),
    ),
    windowed('pause', who),
    windowed('disk-slow', ofSwarm('disk-slow')),
    instant('disk-stall', ofSwarm('disk-stall')),
    windowed('swizzle', fc.constant({ fraction: '50%', spread: '200ms' })),
    windowed('clock-freeze', who),
    instant('transfer', fc.constant('follower')),
    instant('snapshot', fc.constant('all')),
    instant('campaign', fc.constant('n1')),
    clockStep('wall-clock-step', '-'),
    clockStep('wall-clock-step', ''),
    clockStep('clock-step', ''),
    ...others,
  ].flat();
}
