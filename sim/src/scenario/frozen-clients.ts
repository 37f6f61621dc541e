/** In some seeds, freezes the clients for longer than their session timeout. */

import { clientsFrozen } from '../faults/clients-frozen.ts';
import type { Plan } from '../plan/plan.ts';
import type { Micros } from '../time/clock.ts';
import type { Randomness } from '../time/random.ts';
import { nextId } from './planned-faults.ts';

/** The share of the seeds with faults in which clients are also frozen, in parts per million. */
const SHARE = 30_000;
const SESSION_TIMEOUT: Micros = 2_000_000;
/** Clients need this long to open their sessions before the fault, and to write after it. */
const MARGIN: Micros = 1_000_000;

export function withFrozenClients(plan: Plan, randomness: Randomness): Plan {
  const draw = randomness.draw('plan.frozen clients', 0);
  if (!draw.chance('included', SHARE) || plan.workload.kind === 'own') return plan;
  const duration = draw.between('length', ...clientsFrozen.window!);
  const latest = plan.duration - duration - MARGIN;
  if (latest < MARGIN) return plan;
  const fault = {
    id: nextId(plan.faults),
    at: draw.between('start', MARGIN, latest),
    duration,
    fault: clientsFrozen.name,
    parameters: clientsFrozen.draw(draw),
  };
  const workload = { ...plan.workload, sessionTimeout: SESSION_TIMEOUT };
  return { ...plan, workload, faults: [...plan.faults, fault] };
}
