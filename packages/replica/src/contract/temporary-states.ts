/**
 * The states that a healthy member must leave while a healthy majority exists. The simulator's rule
 * L10 and the problem NO_PROGRESS both use this table, and the manual prints it.
 */
import type { MemberId } from '../../../core/src/index.ts';

interface TemporaryState {
  readonly endsWhen: string;
  /** When the state may last although the member is healthy, or null if it never may. */
  readonly mayLast: string | null;
}

const state = (endsWhen: string, mayLast: string | null = null): TemporaryState => ({
  endsWhen,
  mayLast,
});

/** @internal */
export const TEMPORARY_STATES = {
  bootstrap: state(
    'all initial members have recorded each other',
    'while an initial member is down, cut off, or has lost its disk',
  ),
  election: state('a leader is elected'),
  'waiting write': state('a write is committed and answered'),
  'waiting read': state('the read is answered', 'while its client takes no replies'),
  'catch-up': state("the follower has the leader's committed entries"),
  repair: state(
    'all that the member had acknowledged, and a commit index of its leader, are durable',
    "while the leader's log is shorter than the one that was lost",
  ),
  'unapplied entries': state('the state machine has applied the committed entries'),
  'unsaved rows': state('a batch of rows is durable'),
  join: state('the new member has a configuration that includes it'),
  promotion: state(
    'the learner has caught up and votes',
    'without `autoPromote`, and after a demotion',
  ),
  'joint configuration': state(
    'the leader has left the joint configuration',
    'if an operator has asked for an explicit one',
  ),
  'leadership transfer': state('the target leads, or the transfer times out'),
  'preferred leader': state(
    'the voter with the highest priority leads',
    'while that voter is slow, or backs off after a failed handover',
  ),
  'taking a snapshot': state('the snapshot that is due is durable'),
  'sending a snapshot': state('the follower has stored the snapshot', 'while the follower is down'),
  'loading a snapshot': state('the snapshot has replaced the state'),
  'frozen view': state(
    'the reader of the view is done or down, or reads nothing while many rows are written',
    'while a backup is read',
  ),
  'old snapshot': state(
    'the receiver of the snapshot is done or reads nothing, and a newer snapshot is taken',
    'while nothing is written',
  ),
  'retained log': state(
    'the follower has caught up or is down, and a snapshot is taken',
    'while that follower answers, up to a limit in bytes, or nothing is written',
  ),
  backup: state('the state is saved and frozen, so that it can be read'),
  upload: state('the archive has the applied entries', 'while the object store fails'),
  migration: state(
    'the dry run has tried all rows, and the leader has then migrated them',
    'while a row fails, or until a majority has the new version',
  ),
  'raising the level': state(
    'the cluster has the level that all members support',
    'while a member is down or older, or until an operator asks for it',
  ),
  'cluster time': state(
    "a restarted member has learned its leader's time",
    'until the first write, with which cluster time begins',
  ),
} as const;

/** @internal */
export type TemporaryStateName = keyof typeof TEMPORARY_STATES;

/** @internal One look at a temporary state. */
export interface HeldState {
  readonly name: TemporaryStateName;
  /** The member that is in this state, or for which its leader is. */
  readonly member: MemberId;
  /** Changes whenever the state gets closer to its end. */
  readonly progress?: number | string;
}

interface Age {
  readonly held: HeldState;
  /** For how long the state has made no progress. */
  readonly stalledFor: number;
}

/** @internal Measures for how long each temporary state has made no progress. */
export class StateAges {
  #ages = new Map<string, Age>();

  /** Takes all states that are held now, `elapsed` after the previous call. */
  note(all: Iterable<HeldState>, elapsed: number): readonly Age[] {
    const ages = new Map<string, Age>();
    for (const held of all) {
      const key = `${held.name} ${held.member}`;
      const known = this.#ages.get(key);
      const isSame = known !== undefined && known.held.progress === held.progress;
      ages.set(key, { held, stalledFor: isSame ? known.stalledFor + elapsed : 0 });
    }
    this.#ages = ages;
    return [...ages.values()];
  }
}
