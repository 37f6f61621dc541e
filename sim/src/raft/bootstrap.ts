/**
 * The initial state of members: the first configuration, with all incarnations set unless the plan
 * leaves that to the first leader, and the initial logs of the paper's figures.
 */
import { hexOf } from '../../../packages/codec/src/index.ts';
import {
  type Configuration,
  type Entry,
  firstConfiguration,
  type Member,
} from '../../../packages/core/src/index.ts';
import type { RecoveredMember } from '../../../packages/replica/src/index.ts';
import type { MemberPlan, Plan } from '../plan/plan.ts';
import type { Randomness } from '../time/random.ts';

/** 32 hexadecimal digits that identify the `generation`-th disk of a member. */
export function incarnationOf(randomness: Randomness, id: number, generation: number): string {
  return randomness.words('incarnation', id, generation).map(hexOf).join('');
}

/** The configuration entry of a member; simulated members use their names as addresses. */
export function memberEntry(
  id: number,
  name: string,
  incarnation: string,
  role: 'voter' | 'learner',
  priority = 0,
): Member {
  return { id, incarnation, name, peerAddress: name, clientAddress: name, role, priority };
}

/** All members of the plan, with ids from 1 in the plan's order. */
export function bootstrapConfiguration(plan: Plan, randomness: Randomness): Configuration {
  const members = plan.members.map(({ name, learner, priority }, position) =>
    memberEntry(
      position + 1,
      name,
      plan.unbound === true ? '' : incarnationOf(randomness, position + 1, 0),
      learner ? 'learner' : 'voter',
      priority,
    ),
  );
  return firstConfiguration(members);
}

/** The content of a new disk: a log of no-ops in the planned terms, or nothing. */
export function bootstrapMember(
  planned: Pick<MemberPlan, 'log' | 'term'>,
  configuration: Configuration,
  incarnation: string,
): RecoveredMember {
  const entries = (planned.log ?? []).map(
    (term, position): Entry => ({
      index: position + 1,
      term,
      kind: 'noop',
      data: new Uint8Array(0),
      checksum: 0,
      configuration: null,
    }),
  );
  return {
    core: {
      hardState: { term: planned.term, votedFor: 0 },
      snapshot: null,
      entries,
      configuration,
      applied: 0,
      repairUntil: 0,
    },
    incarnation,
  };
}
