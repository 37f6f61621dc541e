/**
 * Failover of three whole members on simulated machines, with the default timing: how long after
 * the leader's failure a client's write is acknowledged again.
 */
import path from 'node:path';
import { cluster, defineConfig, type SeenOperation } from 'seedraft/programs';
import members from '../../packages/chaos/src/members/config.ts';
import { membersWith } from '../mutants/members.ts';
import { ROOT } from '../mutants/root.ts';
import { PERIOD } from './failover-client.ts';

/** Starting the members costs more than a trial. */
const TRIALS_PER_SEED = 25;

/** A crash that keeps the disk ends only the process. Otherwise the host goes with it. */
const DISK = { killed: 'kept', silent: 'dropped' } as const;

/** Returns the ms until writes resumed, for each trial. */
export async function benchFailover(how: keyof typeof DISK, trials: number): Promise<number[]> {
  const programs = { store: cluster({ members: 3 }) };
  const config = defineConfig({ programs, client: members.client! });
  const play = await membersWith(null, path.join(ROOT, 'test/bench/failover-client.ts'));
  const outages: number[] = [];
  for (let seed = 1; outages.length < trials; seed += 1) {
    const length = Math.min(TRIALS_PER_SEED, trials - outages.length);
    const times = Array.from({ length }, (_, n) => (n + 1) * PERIOD);
    const duration = (length + 1) * PERIOD;
    const crash = { crash: 'leader', disk: DISK[how], restart: `${PERIOD / 2}ms` } as const;
    const scenario = {
      name: how,
      workload: { clients: 1, rate: 50, for: `${duration}ms` },
      faults: times.map((at) => ({ at: `${at}ms`, ...crash })),
    } as const;
    const { result, system } = await play(scenario, seed, config);
    if (result.verdict !== 'pass') throw new Error(`${result.rule}: ${result.sentence}`);
    if (result.missedFaults?.length) throw new Error(`seed ${seed}: a fault found no leader`);
    // A scenario's times count from when the members are ready, and it is healed at its end.
    const { operations, healed } = system.seen;
    for (const at of times) outages.push(outage(operations, healed! - duration + at));
  }
  return outages;
}

/** The write that waited longest counts, since the old leader may still have answered one. */
function outage(operations: readonly SeenOperation[], failedAt: number): number {
  const took = ({ began, ended }: SeenOperation): number => ended! - began;
  const stalled = operations
    .filter(({ began, ended }) => ended! > failedAt && began < failedAt + PERIOD / 2)
    .reduce((one, other) => (took(other) > took(one) ? other : one));
  if (stalled.outcome !== 'ok') throw new Error(`a write failed: ${stalled.error}`);
  return stalled.ended! - failedAt;
}
