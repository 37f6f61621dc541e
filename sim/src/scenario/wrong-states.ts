/**
 * Plans a healthy cluster whose members get evidence that their state is wrong. A verdict takes
 * several comparisons, so most runs with other faults are too short for it.
 */
import type { Plan } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import { BOUNDS } from '../violations/bounds.ts';
import { planArchive } from './archive.ts';
import { CALM_WORKLOAD } from './defaults.ts';
import { START, withLongFault } from './long-fault.ts';
import { crash, fault, gracefulStop, withFaults } from './planned-faults.ts';

type Three = [string, string, string];

const LENGTH: Micros = 9_000_000;

export function withWrongStates(plan: Plan, draw: Draw): Plan {
  const kind = draw.pick('kind', ['corrupt', 'disputed', 'outvoted']);
  const targets = { corrupt: 'followers', disputed: 'all', outvoted: 'random' }[kind]!;
  const transferAt = START + draw.between('transfer', 1, 100) * 1_000;
  return {
    ...withLongFault(plan, draw, LENGTH),
    state: 'disk',
    bytes: true,
    workload: {
      ...CALM_WORKLOAD,
      rate: 20,
      sticky: 500_000,
      reads: { linearizable: 1, lease: 0, stale: 1 },
    },
    faults: [
      {
        id: 0,
        at: START,
        duration: LENGTH,
        fault: 'wrong-state',
        parameters: { target: targets, kind },
      },
      { id: 1, at: transferAt, duration: 0, fault: 'transfer', parameters: { to: 'follower' } },
    ],
  };
}

const SECOND: Micros = 1_000_000;
/** By this time the members have their verdict, and a while later the operator follows the manual. */
const DISPUTED_AT: Micros = START + 5 * SECOND;
const REMEDY_AT: Micros = DISPUTED_AT + 1_500_000;
const FREQUENT_BACKUPS = { backupEvery: SECOND, latency: 20_000, downtime: 0 };
const END: Micros = REMEDY_AT + (BOUNDS.disputeSeconds + 1) * SECOND;

/**
 * One of three voters is down while another diverges, or all three diverge. In the dispute, members
 * take snapshots and restart. Then an operator starts the absent voter, or accepts a state.
 */
export function withDispute(plan: Plan, draw: Draw): Plan {
  const calm = withLongFault(plan, draw);
  const [absent, diverging, sound] = draw.shuffle('roles', ['n1', 'n2', 'n3']) as Three;
  const remedy = draw.pick('remedy', ['start', 'start', 'start', 'accept', 'accept of three']);
  const present = [diverging, sound];
  const during = (purpose: string): Micros =>
    draw.between(purpose, DISPUTED_AT, REMEDY_AT - SECOND);

  const target = remedy === 'accept of three' ? 'all' : diverging;
  const faults = [fault(START + 1_000, 'wrong-state', { target, kind: 'diverged' }, END)];
  const lateBy = remedy === 'accept' ? draw.pick('late', [100_000, 2 * SECOND, END]) : 0;
  if (target !== 'all') faults.push(crash(START, absent, REMEDY_AT + lateBy - START));
  if (remedy !== 'start')
    faults.push(fault(REMEDY_AT, 'accept-state', { target: draw.pick('accepted', present) }));

  if (draw.chance('early order', 300_000))
    faults.push(fault(START, 'accept-state', { target: draw.pick('too early', present) }));
  if (draw.chance('snapshot', 600_000))
    faults.push(fault(during('snapshot at'), 'snapshot', { target: 'all' }));
  for (const name of present) {
    const [at, downtime] = [during('restart at'), draw.between('downtime', 1_000, 400_000)];
    const restarts = [[], [crash(at, name, downtime)], [gracefulStop(at, name, downtime)]];
    faults.push(...draw.pick('restart', restarts));
  }

  const { kind, operations } = plan.workload;
  const hasBackups = kind !== 'own' && !plan.archive && draw.chance('backups', 250_000);
  return withFaults(faults, {
    ...calm,
    members: calm.members.slice(0, 3),
    // An earlier snapshot may drop entries that the absent voter needs.
    snapshot: { ...calm.snapshot, everyEntries: draw.pick('every', [10, 1_000, 1_000]), keep: 5 },
    bytes: draw.chance('bytes', 300_000),
    ...(hasBackups && { archive: planArchive({ archive: FREQUENT_BACKUPS }, plan.root) }),
    workload: { ...CALM_WORKLOAD, rate: 10, ...(kind === 'own' && { kind, operations }) },
    faults: [],
    duration: END,
  });
}
