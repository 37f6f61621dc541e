/**
 * The other last phase of bare cores: a healed majority gets writes without a pause, and no
 * temporary state may last (L10). Goals that move with the log show only under such a load.
 */

import type { HeldState } from '../../../packages/replica/src/index.ts';
import type { Phase } from '../engine/system.ts';
import { everySetting, longestTimeout } from '../plan/settings.ts';
import { LastingStates } from '../properties/lasting-states.ts';
import type { Ledger } from '../properties/ledger.ts';
import { LivenessImpossible, pickCore } from '../raft/liveness-core.ts';
import { healedLimitsForAll } from '../raft/timing.ts';
import type { BareMember } from './member.ts';
import type { BareNemesis } from './nemesis.ts';
import type { BareWorld } from './world.ts';

/** Returns whether the cluster could be judged. */
export function* steadyPhase(
  world: BareWorld,
  faults: BareNemesis,
  ledger: Ledger,
): Phase<boolean> {
  const limits = healedLimitsForAll(everySetting(world.plan));
  if (limits === null) return false;
  let ids: number[];
  try {
    ids = pickCore(faults, ledger);
  } catch (thrown) {
    if (thrown instanceof LivenessImpossible) return false;
    throw thrown;
  }
  for (const { id } of world.members) if (!ids.includes(id)) faults.crash(id, 'kept');
  const arrived = faults.healCore(ids, limits);

  // A write follows within a round trip, but the number of writes in a timeout stays bounded.
  const timeout = longestTimeout(world.plan) * 1_000;
  const write = (): void => {
    const leader = faults.leader();
    if (leader !== null) world.load.submit(leader, 'write');
    faults.after(Math.ceil(Math.max(limits.latency, timeout / 100)), write);
  };
  write();
  // Messages from before the healing may still depose a leader.
  yield { until: Math.max(arrived, world.now), isMet: null };

  const rule = new LastingStates(timeout);
  const healthy = ids.map((id) => world.member(id));
  rule.restart(world.now);
  while (!rule.isQuiet) {
    yield { until: world.now + Math.ceil(timeout / 4), isMet: null };
    const leader = faults.leader();
    if (leader !== null) rule.noteLeader(world.now, leader.raft!.currentTerm);
    rule.sample(world.now, statesOf(rule, leader, healthy));
  }
  return true;
}

function statesOf(
  rule: LastingStates,
  leader: BareMember | null,
  healthy: readonly BareMember[],
): HeldState[] {
  if (leader === null) return [{ name: 'election', member: healthy[0]!.id }];
  const cores = healthy.map(({ raft }) => raft!);
  const states = [...rule.ofCores(leader.raft!, cores, leader.settings)];
  states.push({ name: 'waiting write', member: leader.id, progress: leader.raft!.commitIndex });
  // After the dense faults, a leader may rightly wait long before it hands over again.
  return states.filter(({ name }) => name !== 'preferred leader');
}
