/**
 * Plans a single long fault on one member of an otherwise healthy cluster, so that
 * raft/checkers/majority-service.ts can check that clients are still served. In other plans, faults are
 * short and overlap, so no rule can require progress while they last.
 */

import type { FaultPlan, Plan, WorkloadPlan } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import { CALM_DISK, CALM_NETWORK, CALM_RAFT, CALM_WORKLOAD, DEFAULTS } from './defaults.ts';
import { takesDuration } from './expand-faults.ts';
import { touchesDisk } from './swarm.ts';

type Fault = Pick<FaultPlan, 'fault' | 'parameters'>;

export const TIMEOUT: Micros = CALM_RAFT.electionTimeoutMax * 1_000;
export const START: Micros = 4 * TIMEOUT;
const LENGTH: Micros = 20 * TIMEOUT;

export function withLongFault(plan: Plan, draw: Draw, length = LENGTH): Plan {
  const { mixed: _, memberLimits: __, ...unlimited } = plan;
  const names = ['n1', 'n2', 'n3', 'n4', 'n5'].slice(0, draw.pick('voters', [3, 3, 5]));
  const preferred = draw.chance('priority', 300_000) ? draw.pick('preferred', names) : null;
  const members = names.map((name) => ({
    name,
    learner: false,
    ...(name === preferred && { priority: 1 }),
    clock: { offset: 0, drift: 0 },
    log: null,
    term: 0,
  }));

  const bandwidth = draw.chance('slow links', 400_000)
    ? draw.pick('bandwidth', [300_000, 600_000])
    : null;
  const drawn =
    bandwidth === null ? drawFault(draw, names, length) : slowLinks(draw, names, bandwidth);
  const faults = drawn.map((one, id) => ({
    id,
    at: START,
    duration: takesDuration(one.fault) ? length : 0,
    ...one,
  }));
  const { forwardProposals, leaseReads } = plan.raft;
  return {
    ...unlimited,
    members,
    raft: { ...CALM_RAFT, forwardProposals, leaseReads },
    snapshot: { ...plan.snapshot, everyEntries: 100, everyBytes: 1_000_000, keep: 20 },
    turn: Math.min(plan.turn, DEFAULTS.turn),
    bytes: touchesDisk(faults),
    network: CALM_NETWORK,
    disk: CALM_DISK,
    workload: {
      ...CALM_WORKLOAD,
      watchers: 500_000,
      timeout: TIMEOUT,
      retries: 20,
      ...(bandwidth !== null && beyond(bandwidth, draw)),
    },
    faults,
    duration: START + length,
  };
}

/**
 * If all links are slow, changing the leader does not help, so members must stop passing the
 * leadership around (S26.overload).
 */
function slowLinks(draw: Draw, names: readonly string[], bandwidth: number): Fault[] {
  return draw.chance('all links', 150_000)
    ? [{ fault: 'network', parameters: { bandwidth } }]
    : onLinks(draw, names, { bandwidth });
}

/** Draws a workload that needs several times this bandwidth. */
function beyond(bandwidth: number, draw: Draw): Partial<WorkloadPlan> {
  const bytesPerTimeout = (bandwidth * TIMEOUT) / 8_000_000;
  const valueBytes = Math.floor(bytesPerTimeout * draw.pick('value', [0.5, 1, 2]));
  const mix = { ...CALM_WORKLOAD.mix, get: 1, cas: 0 };
  return {
    clients: 24,
    callers: draw.pick('callers', [1, 1, 3]),
    rate: 24,
    keys: 24,
    mix,
    valueBytes,
    watchers: 100_000,
  };
}

function drawFault(draw: Draw, names: readonly string[], length: Micros): Fault[] {
  const target = draw.pick('target', ['leader', 'leader', 'follower']);
  const direction = draw.pick('direction', ['symmetric', 'inbound', 'outbound']);
  const on = (fault: string, parameters: Fault['parameters'] = {}): Fault[] => [
    { fault, parameters: { target, ...parameters } },
  ];
  const latency = draw.pick('latency', [TIMEOUT / 10, TIMEOUT / 2, 2 * TIMEOUT]);
  return draw.pick('fault', [
    on('crash', { disk: 'drawn', within: 0 }),
    on('pause'),
    on('slow', { delay: draw.pick('delay', [2_000, 10_000, 50_000]) }),
    on('partition', { shape: 'isolate', direction, clients: draw.chance('clients', 500_000) }),
    on('disk-full'),
    on('disk-stall', { stall: length }),
    on('disk-slow', { factor: draw.pick('factor', [100, 300, 3_000]) }),
    on('disk-error', { operation: 'write', restart: length }),
    on('fsync-failure', { restart: length }),
    on('clock-freeze'),
    on('clock-drift', { drift: draw.pick('drift', [-500_000, 500_000]) }),
    onLinks(draw, names, { drop: draw.pick('drop', [100_000, 300_000, 900_000]) }),
    onLinks(draw, names, { latency: { distribution: 'uniform', minimum: latency, mean: latency } }),
  ]);
}

/**
 * Changes all links from one member, or all links to it. Its link to itself is included,
 * harmlessly.
 */
function onLinks(draw: Draw, names: readonly string[], knobs: Fault['parameters']): Fault[] {
  const member = draw.pick('member', ['leader', 'leader', 'n1']);
  const isUplink = draw.chance('uplink', member === 'leader' ? 850_000 : 300_000);
  return names.map((other) => ({
    fault: 'network',
    parameters: { from: isUplink ? member : other, to: isUplink ? other : member, ...knobs },
  }));
}
