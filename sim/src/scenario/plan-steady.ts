/**
 * Plans a steady run. The seed draws a temporary state first, and then faults that cause it, since
 * independent faults rarely reach most states. The cluster is that of a long fault (long-fault.ts),
 * with unequal disks and links.
 */

import type { TemporaryStateName } from '../../../packages/replica/src/index.ts';
import type { Plan } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import { CALM_DISK, CALM_NETWORK, CALM_SNAPSHOT, CALM_WORKLOAD } from './defaults.ts';
import { TIMEOUT, withLongFault } from './long-fault.ts';
import { type Fault, fault, isolated } from './planned-faults.ts';
import { CAUSES, type Load } from './state-causes.ts';
import { around, BACK, LENGTH, lasting, SLOW_MEAN } from './steady-faults.ts';
import { touchesDisk } from './swarm.ts';

/** These are drawn twice as often, since runs for other states hardly ever hold them. */
const RARE: readonly TemporaryStateName[] = [
  'repair',
  'promotion',
  'preferred leader',
  'sending a snapshot',
  'cluster time',
];

/** `given` is the load that the scenario has chosen, if any. */
export function withLastingState(drawn: Plan, draw: Draw, given: Load | undefined): Plan {
  const isOwn = drawn.workload.kind === 'own';
  const names = (Object.keys(CAUSES) as TemporaryStateName[]).filter(
    (name) => isOwn || name !== 'migration',
  );
  const cause = CAUSES[draw.pick('state', [...names, ...RARE])];
  const steady = given ?? draw.pick('load', cause.loads);
  const { state: _, unbound: __, ...long } = withLongFault(drawn, draw, LENGTH);
  const place =
    cause.state ?? (steady === 'scans' ? 'disk' : draw.pick('place', ['memory', 'disk']));
  const calm: Plan = {
    ...long,
    ...(place === 'disk' && !isOwn && { state: 'disk' }),
    steady,
    blackBox: false,
    raft: { ...long.raft, snapshotChunkBytes: draw.pick('chunk', [512, 65_536]) },
    snapshot: {
      ...CALM_SNAPSHOT,
      everyEntries: draw.pick('every', steady === 'writes' ? [30, 60] : [10, 1_000]),
      everyBytes: 1_000_000,
      keep: draw.pick('keep', [0, 0, 10]),
      // Under load a follower may catch up only if the leader stores the log for it.
      storedBytes: draw.pick(
        'stored',
        steady === 'writes' ? [1_000_000] : [0, 1_000_000, 1_000_000],
      ),
    },
    network: { ...CALM_NETWORK, latency: around(draw.pick('latency', [250, 3_000, 6_000])) },
    disk: {
      ...CALM_DISK,
      fsync: around(draw.pick('fsync', [500, 3_000])),
      read: place === 'disk' && steady === 'scans' ? around(SCAN_TIME) : CALM_DISK.read,
    },
    workload: { ...CALM_WORKLOAD, kind: isOwn ? 'own' : 'kv', clients: 2, rate: 10, retries: 20 },
  };

  const { faults: causes, ...settings } = cause.plan(calm, draw);
  const plan = { ...calm, ...settings };
  const silence = steady === 'none' ? [lasting(BACK - TIMEOUT, 'client-storm', { rate: 0 })] : [];
  // A cause that slows one disk needs the others to be faster.
  const unequal = causes.some(({ fault }) => fault === 'disk-slow') ? [] : inequalities(plan, draw);
  const faults = [...unequal, ...silence, ...causes, ...briefLoss(draw)].map((one, id) => ({
    ...one,
    id,
  }));
  return { ...plan, faults, bytes: touchesDisk(causes.map((one, id) => ({ ...one, id }))) };
}

/** The mean time of a read from the disk. Faster scans would only cost more events. */
const SCAN_TIME: Micros = 3_000;

/** Some disks, and the links to some members, are slower than the others, but still healthy. */
function inequalities({ members }: Plan, draw: Draw): Fault[] {
  return members.flatMap(({ name }) => [
    ...(draw.chance(`disk of ${name}`, 300_000)
      ? [lasting(TIMEOUT, 'disk-slow', { target: name, factor: 4 })]
      : []),
    ...(draw.chance(`links to ${name}`, 150_000) ? slowLinks(members, name) : []),
  ]);
}

/**
 * Messages of a follower are lost while most causes are at work. The loss is too short for an
 * election, which would start all requests afresh.
 */
function briefLoss(draw: Draw): Fault[] {
  if (!draw.chance('brief loss', 400_000)) return [];
  const at = BACK + draw.between('loss at', 0, TIMEOUT / 2);
  const direction = draw.pick('lost', ['inbound', 'outbound']);
  return [fault(at, 'partition', isolated('follower', direction), TIMEOUT / 4)];
}

function slowLinks(members: Plan['members'], to: string): Fault[] {
  return members
    .filter(({ name }) => name !== to)
    .map(({ name: from }) => lasting(TIMEOUT, 'network', { from, to, latency: around(SLOW_MEAN) }));
}
