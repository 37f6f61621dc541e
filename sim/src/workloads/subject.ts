import { KvMachine, type KvOptions } from '../../../packages/kv/src/index.ts';
import type { StateMachine } from '../../../packages/replica/src/index.ts';
import type { UserSystem } from '../machine/system.ts';
import type { Plan } from '../plan/plan.ts';
import { ANSWER_BYTES } from './any-command.ts';
import { builtInSystem } from './built-in.ts';
import { freshDeletion, kvSubject, type Subject } from './kv.ts';
import { userSubject } from './user-workload.ts';

/** Limits small enough for clients to reach them. */
const SMALL: KvOptions = { answerBytes: ANSWER_BYTES, disk: { namespaces: 2, deadlines: 3 } };

/** The write with which a healed store must show progress. A full one accepts only a deletion. */
export const freshWriteOf = ({ memberLimits }: Plan): typeof kvSubject.fresh =>
  memberLimits?.maxStateBytes === undefined ? kvSubject.fresh : freshDeletion;

/**
 * Returns the state machine of a plan, with its clients and its checker. `substitute` runs the
 * plan's workload on another state machine, whose answers the built-in models cannot check.
 */
export function subjectOf(
  plan: Plan,
  user: UserSystem | undefined,
  substitute: (() => StateMachine) | undefined,
  isSampled: boolean,
): Subject {
  if (user !== undefined) return userSubject(user, isSampled);

  const system = builtInSystem(plan);
  // Use the snapshot's chunk size, so that a snapshot of several chunks also splits the state.
  const chunkBytes = plan.raft.snapshotChunkBytes;
  const fresh = freshWriteOf(plan);
  const subject =
    system === null
      ? { ...kvSubject, fresh, machine: () => new KvMachine({ chunkBytes, ...SMALL }) }
      : userSubject(system);

  if (substitute === undefined) return subject;
  return {
    ...subject,
    machine: substitute,
    outputOf: (_, answer) => answer,
    check: null,
    canWatch: false,
  };
}
