import { KvMachine, type KvOptions } from 'seedraft/kv';
import type { StateMachine } from 'seedraft/replica';
import { OwnMistake } from '../engine/stop-reason.ts';
import type { Plan } from '../plan/plan.ts';
import { ANSWER_BYTES } from './any-command.ts';
import { builtInSystem } from './built-in.ts';
import { freshDeletion, kvSubject, type Subject } from './kv.ts';
import { onProbation } from './own-machine.ts';
import type { OwnSystem } from './own-system.ts';
import { ownSubject } from './own-workload.ts';

/** So small that clients reach the limits. */
const SMALL: KvOptions = { answerBytes: ANSWER_BYTES, disk: { namespaces: 2, deadlines: 3 } };

/**
 * The state machine of a plan, with its clients and its judge. `strange`: another state machine
 * with the plan's workload, whose answers the built-in models cannot judge.
 */
export function subjectOf(
  plan: Plan,
  own: OwnSystem | undefined,
  strange: (() => StateMachine) | undefined,
): Subject {
  if (plan.workload.kind === 'own') {
    if (own !== undefined) return ownSubject({ ...own, machine: onProbation(own.machine) });
    throw new OwnMistake(
      "the plan's workload is that of a machine of the user's own (kind: own), and no such machine was given",
    );
  }
  const system = builtInSystem(plan);
  // So that the state has several chunks wherever its snapshot has.
  const chunkBytes = plan.raft.snapshotChunkBytes;
  const mayBeFull = plan.memberLimits?.maxStateBytes !== undefined;
  const fresh = mayBeFull ? freshDeletion : kvSubject.fresh;
  const subject =
    system === null
      ? { ...kvSubject, fresh, machine: () => new KvMachine({ chunkBytes, ...SMALL }) }
      : ownSubject(system);
  if (strange === undefined) return subject;
  return {
    ...subject,
    machine: strange,
    outputOf: (_, answer) => answer,
    judge: null,
    canWatch: false,
  };
}
