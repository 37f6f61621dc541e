/**
 * Edits that simplify a plan, the most useful first. An edit returns null if it has nothing to
 * change. It reads the plan it is given, so it stays valid after others were applied.
 */

import { validateConfig } from '../../../packages/core/src/index.ts';
import type { FaultPlan, MemberPlan, Plan } from '../plan/plan.ts';
import {
  CALM_DISK,
  CALM_NETWORK,
  CALM_RAFT,
  CALM_SNAPSHOT,
  CALM_WORKLOAD,
} from '../scenario/defaults.ts';
import type { LatencyKnobs } from '../time/latency.ts';
import { expandSeed } from '../time/random.ts';
import { isUsersSystem } from '../workloads/built-in.ts';

export interface Edit {
  /** For progress messages. */
  readonly what: string;
  readonly apply: (plan: Plan) => Plan | null;
}

/**
 * Can a scenario express this plan? Settings depend on each other: timeouts must be in order, a
 * lease needs quorum checks, and lease reads need a lease.
 */
export function isExpressible({ raft, workload }: Plan): boolean {
  const leases = 'reads' in workload ? workload.reads.lease : 0;
  return validateConfig(raft).length === 0 && (raft.leaseReads || leases === 0);
}

/** Creates an edit that gives null if no scenario can express its result. */
const edit = (what: string, apply: Edit['apply']): Edit => ({
  what,
  apply(plan) {
    const edited = apply(plan);
    return edited !== null && isExpressible(edited) ? edited : null;
  },
});

/** Returns the plan without anything later than `until`. */
export function cutAt(plan: Plan, until: number, liveness: boolean): Plan {
  const duration = Math.max(1_000, Math.min(plan.duration, Math.ceil((until + 1) / 1_000) * 1_000));
  const faults = plan.faults
    .filter(({ at }) => at < duration)
    .map((fault) => ({ ...fault, duration: Math.min(fault.duration, duration - fault.at) }));
  return { ...(liveness ? plan : withoutDrill(plan)), duration, faults, liveness };
}

const withoutDrill = ({ drill: _, ...plan }: Plan): Plan => plan;

/** Removes the liveness phase, and the drill that depends on it. */
export const withoutLiveness = (plan: Plan): Plan => ({ ...withoutDrill(plan), liveness: false });

/** Settings that cost time without changing the events. */
export function modeEdits(): Edit[] {
  return [
    edit('the liveness phase', (plan) => (plan.liveness ? withoutLiveness(plan) : null)),
    edit('the drill', (plan) => (plan.drill ? withoutDrill(plan) : null)),
    edit('the search for a linearization', (plan) =>
      plan.blackBox ? { ...plan, blackBox: false } : null,
    ),
    edit('turns', (plan) => (plan.turn > 0 ? { ...plan, turn: 0 } : null)),
    edit('the simulation of real bytes', (plan) => (plan.bytes ? { ...plan, bytes: false } : null)),
    edit('split writes', withoutSplitWrites),
  ];
}

/**
 * Stops TCP from delivering one small write in two reads. Returns null if that is already ruled
 * out.
 */
export function withoutSplitWrites(plan: Plan): Plan | null {
  if (plan.workload.kind !== 'programs' || plan.network.splitWrites === false) return null;
  return { ...plan, network: { ...plan.network, splitWrites: false } };
}

/** Edits that each remove all faults of one name. */
export function classEdits(plan: Plan): Edit[] {
  const names = [...new Set(plan.faults.map(({ fault }) => fault))];
  return names.map((name) =>
    edit(`every ${name}`, ({ faults, ...rest }) => {
      const kept = faults.filter(({ fault }) => fault !== name);
      return kept.length === faults.length ? null : { ...rest, faults: kept };
    }),
  );
}

// --- members

export function memberEdits(plan: Plan): Edit[] {
  // The user decides which programs there are.
  if (plan.workload.kind === 'programs') return [];
  const edits: Edit[] = [];
  for (let position = plan.members.length - 1; position >= 0; position -= 1) {
    edits.push(edit(`member n${position + 1}`, (now) => withoutMember(now, position)));
  }

  // Some bugs occur only in clusters of even size.
  for (let position = plan.members.length - 1; position > 0; position -= 1) {
    edits.push(
      edit(`members n${position} and n${position + 1}`, (now) => {
        const fewer = withoutMember(now, position);
        return fewer === null ? null : withoutMember(fewer, position - 1);
      }),
    );
  }
  return edits;
}

/**
 * Removes a member, or returns null if it is needed. The others are renumbered without gaps, as
 * scenario files require.
 */
export function withoutMember(plan: Plan, position: number): Plan | null {
  const { members } = plan;
  if (position >= members.length || members.length === 1) return null;
  const rest = members.filter((_, at) => at !== position);
  if (rest.every(({ learner }) => learner)) return null;

  const faults: FaultPlan[] = [];
  for (const fault of plan.faults) {
    const changed = renumbered(fault, position + 1);
    if (changed === GONE) return null;
    faults.push(changed as FaultPlan);
  }
  const named = rest.map((member, at): MemberPlan => ({ ...member, name: `n${at + 1}` }));
  return { ...plan, members: named, faults };
}

const OF_CLIENTS = [
  'skew',
  'duplicates',
  'sessionless',
  'readers',
  'visitors',
  'strangers',
  'newcomers',
  'bursts',
  'sticky',
  'watchers',
  'roaming',
  'valueBytes',
  'retries',
] as const;
/** A user's machine seldom depends on these, and its test is easier to read without them. */
const OF_USER_CLIENTS = [...OF_CLIENTS, 'callers', 'timeout', 'sessionTimeout'] as const;
const GONE = Symbol('names the member that goes');

/** Renumbers the members in a parameter: those after the removed one move down by one. */
function renumbered(value: unknown, gone: number): unknown {
  if (typeof value === 'string') {
    const number = /^n([1-9][0-9]*)$/.exec(value)?.[1];
    if (number === undefined || Number(number) < gone) return value;
    return Number(number) === gone ? GONE : `n${Number(number) - 1}`;
  }
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).map(([key, one]) => [key, renumbered(one, gone)] as const);
  if (entries.some(([, one]) => one === GONE)) return GONE;
  return Array.isArray(value) ? entries.map(([, one]) => one) : Object.fromEntries(entries);
}

// --- knobs

const constant = (mean: number): LatencyKnobs => ({ distribution: 'uniform', minimum: mean, mean });

/** Resets settings to a scenario's defaults, whole groups first, and latencies to constants. */
export function knobEdits(plan: Plan): Edit[] {
  return [
    edit('all clock errors', ({ members, ...rest }) => ({
      ...rest,
      members: members.map((member) => ({ ...member, clock: { offset: 0, drift: 0 } })),
    })),
    edit('the network settings', (now) => ({
      ...now,
      network: {
        ...CALM_NETWORK,
        ...(now.network.splitWrites === false && { splitWrites: false }),
      },
    })),
    edit('the disks', (now) => ({ ...now, disk: CALM_DISK })),
    edit('the snapshots', (now) => ({ ...now, snapshot: CALM_SNAPSHOT })),
    edit('the turns', (now) => (now.turn === 0 ? null : { ...now, turn: 0 })),
    edit('unbound ids', ({ unbound, ...now }) => (unbound === true ? now : null)),
    edit('the archive', ({ archive, ...now }) => (archive ? now : null)),
    edit('limits of members', ({ memberLimits, ...now }) => (memberLimits ? now : null)),
    edit('limits of tables', ({ tables, ...now }) => (tables ? now : null)),
    edit('states on disk', ({ state, ...now }) => (state === undefined ? null : now)),
    edit("Raft's settings", (now) => ({ ...now, raft: CALM_RAFT })),
    edit("Raft's settings other than timeouts", (now) => ({ ...now, raft: withTimeouts(now) })),
    ...fieldsOf('network', CALM_NETWORK),
    ...bandwidthEdits(plan),
    ...fieldsOf('disk', CALM_DISK),
    ...fieldsOf('snapshot', CALM_SNAPSHOT),
    ...fieldsOf('raft', CALM_RAFT),
    edit('latencies that vary', (now) => ({
      ...now,
      network: { ...now.network, latency: constant(now.network.latency.minimum) },
    })),
    ...plan.members.map(({ name }, position) =>
      edit(`the clock of ${name}`, (now) => ({
        ...now,
        members: now.members.map((member, at) =>
          at === position ? { ...member, clock: { offset: 0, drift: 0 } } : member,
        ),
      })),
    ),
  ];
}

/**
 * Returns the simplifications to try that remove or raise `bandwidth` and `queueBytes`, both in the
 * plan's network and in each fault.
 */
function bandwidthEdits({ network, faults }: Plan): Edit[] {
  type Limits = Pick<Plan['network'], 'bandwidth' | 'queueBytes'>;
  const changes = [
    ({ bandwidth: _, queueBytes: __, ...rest }: Limits): Limits => rest,
    ({ queueBytes: _, ...rest }: Limits): Limits => rest,
    ...[10, 2].map(
      (by) =>
        (limits: Limits): Limits => ({ ...limits, bandwidth: by * limits.bandwidth! }),
    ),
  ];
  const ofRun = changes.map((change) =>
    edit('the bandwidth', (now) =>
      now.network.bandwidth === undefined
        ? null
        : { ...now, network: change(now.network) as Plan['network'] },
    ),
  );
  const ofFault = (position: number): Edit[] =>
    changes.map((change) =>
      edit('the bandwidth of a fault', (now) => {
        const parameters = now.faults[position]?.parameters;
        return parameters?.bandwidth === undefined
          ? null
          : replaced(now, position, { parameters: change(parameters) });
      }),
    );
  return [
    ...(network.bandwidth === undefined ? [] : ofRun),
    ...faults.flatMap(({ parameters }, at) =>
      parameters.bandwidth === undefined ? [] : ofFault(at),
    ),
  ];
}

function withTimeouts({ raft }: Plan): Plan['raft'] {
  const { electionTimeoutMin, electionTimeoutMax, heartbeatInterval, transferTimeout } = raft;
  return {
    ...CALM_RAFT,
    electionTimeoutMin,
    electionTimeoutMax,
    heartbeatInterval,
    transferTimeout,
  };
}

type Group = 'network' | 'disk' | 'snapshot' | 'raft';

function fieldsOf<G extends Group>(group: G, calm: Plan[G]): Edit[] {
  return Object.entries(calm).map(([key, value]) =>
    edit(`${group}.${key}`, (now) => ({ ...now, [group]: { ...now[group], [key]: value } })),
  );
}

// --- workload

/** Resets the settings that only the clients of the key-value store read. */
export function withoutStoreSettings(plan: Plan): Plan {
  if (!isUsersSystem(plan.workload.kind)) return plan;
  const { mix, valueBytes } = CALM_WORKLOAD;
  return { ...plan, workload: { ...plan.workload, mix, valueBytes } };
}

export function workloadEdits(plan: Plan): Edit[] {
  const { workload } = plan;
  const change = (what: string, fields: Partial<Plan['workload']>): Edit =>
    edit(what, (now) => ({ ...now, workload: { ...now.workload, ...fields } }));
  const isUsers = isUsersSystem(workload.kind);
  const mixes = isUsers
    ? []
    : Object.entries(workload.mix).filter(([, weight]) => (weight ?? 0) > 0);
  const none = { get: 0, put: 0, cas: 0, delete: 0, expire: 0, batch: 0 };
  const quiet: Edit[] = isUsers
    ? []
    : [change('all operations', { kind: 'none', clients: 0, rate: 0 })];
  const one = { linearizable: 1, lease: 0, stale: 0 };
  return [
    ...quiet,
    ...[1, Math.ceil(workload.clients / 2), workload.clients - 1]
      .filter((clients) => clients >= 1 && clients < workload.clients)
      .map((clients) => change(`${workload.clients - clients} clients`, { clients })),
    ...mixes.flatMap(([f]) =>
      mixes.length > 1 ? [change(`operations other than ${f}`, { mix: { ...none, [f]: 1 } })] : [],
    ),
    change('lease reads and stale reads', { reads: one }),
    ...(workload.largeValues ?? []).map((_, position) =>
      edit('a large value', ({ workload: { largeValues = [], ...others }, ...rest }) => {
        const kept = largeValues.filter((_, at) => at !== position);
        return { ...rest, workload: { ...others, ...(kept.length > 0 && { largeValues: kept }) } };
      }),
    ),
    change('the number of keys, to one', { keys: 1 }),
    change('the number of keys, to two', { keys: 2 }),
    ...(workload.kind === 'own' ? OF_USER_CLIENTS : OF_CLIENTS).map((key) =>
      change(`workload.${key}`, { [key]: CALM_WORKLOAD[key] }),
    ),
    ...[10, 2].map((by) =>
      edit('operations', (now) => {
        const rate = Math.max(1, Math.floor(now.workload.rate / by));
        return rate === now.workload.rate ? null : { ...now, workload: { ...now.workload, rate } };
      }),
    ),
  ];
}

/** Edits that lower the load of a busy cluster, and keep its snapshots as frequent. */
export function loadEdits(): Edit[] {
  return [8, 4, 2, 2].map((by) =>
    edit('the load', ({ workload, snapshot, ...rest }) => {
      if (workload.clients < by) return null;
      const part = (whole: number): number => Math.ceil(whole / by);
      return {
        ...rest,
        workload: { ...workload, clients: part(workload.clients), rate: part(workload.rate) },
        snapshot: { ...snapshot, everyEntries: part(snapshot.everyEntries) },
      };
    }),
  );
}

// --- timing

/** Moves faults earlier and makes them shorter. */
export function timingEdits(plan: Plan): Edit[] {
  const edits: Edit[] = [];
  const first = Math.min(...plan.faults.map(({ at }) => at));
  if (plan.faults.length > 0) {
    for (const to of [200_000, 400_000, 700_000, 1_000_000, Math.floor(first / 2)]) {
      if (to < first) edits.push(shift(0, first - to));
    }
  }

  plan.faults.forEach((fault, position) => {
    const before = position === 0 ? 0 : plan.faults[position - 1]!.at;
    const gap = fault.at - before;
    if (position > 0 && gap > 2_000) {
      edits.push(shift(position, gap - 1_000), shift(position, Math.floor(gap / 2)));
    }

    edits.push(
      edit(`half the length of ${fault.fault}`, (now) => {
        const { duration } = now.faults[position] ?? { duration: 0 };
        return duration < 2_000
          ? null
          : replaced(now, position, { duration: Math.floor(duration / 2) });
      }),
    );
  });
  return edits;
}

/** Moves this fault and all later ones. */
function shift(from: number, by: number): Edit {
  return edit('time before a fault', (now) => {
    if (from >= now.faults.length) return null;
    const faults = now.faults.map((fault, position) =>
      position < from ? fault : { ...fault, at: Math.max(0, fault.at - by) },
    );
    return { ...now, faults };
  });
}

function replaced(plan: Plan, position: number, fields: Partial<FaultPlan>): Plan {
  const faults = plan.faults.map((fault, at) =>
    at === position ? { ...fault, ...fields } : fault,
  );
  return { ...plan, faults };
}

/** Edits that change the seed, since some seeds fail sooner. */
export function seedEdits(plan: Plan, from: number, count: number): Edit[] {
  const [stem] = plan.seed.split('~');
  return Array.from({ length: count }, (_, n) => {
    const seed = `${stem}~${from + n + 1}`;
    return edit(`seed ${seed}`, (now) =>
      now.seed === seed ? null : { ...now, seed, root: expandSeed(seed) },
    );
  });
}
