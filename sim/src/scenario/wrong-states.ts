/**
 * Plans a healthy cluster whose members get evidence that their state is wrong. A verdict takes
 * several comparisons, so most runs with other faults are too short for it.
 */
import type { Plan } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { Draw } from '../time/random.ts';
import { CALM_WORKLOAD } from './defaults.ts';
import { START, withLongFault } from './long-fault.ts';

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
