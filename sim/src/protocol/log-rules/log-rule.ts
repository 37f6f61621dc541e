/** The shape of one rule for a replicated log. */
import type { Text } from '../../violations/text.ts';
import type { Violation } from '../../violations/violation.ts';
import type { Envelope, NOTHING_TO_CHECK } from '../protocol.ts';
import type { LogMember } from './description.ts';
import type { Commit, Entry, Ledger } from './ledger.ts';
import type { Change, Facts, TrackedMember } from './member.ts';

/** What is wrong with the entry at an index. */
export interface EntryFinding {
  readonly index: number;
  readonly message: string;
}

export const atIndex = (index: number, message: string): EntryFinding => ({ index, message });

/** What is wrong, or nothing if the rule holds. A `Text` is about no entry. */
export type Finding = EntryFinding | Text | Violation | undefined | typeof NOTHING_TO_CHECK;

/** A member that runs, and has just been described. */
export type Running = TrackedMember & { readonly now: Facts };

/** A message that binds its sender to a term. */
export interface Sent extends Envelope {
  readonly term: number;
}

/** After a step they are called in this order. */
export interface Hooks {
  /** Whether the member's commit does not count yet. It is asked again after the next step. */
  isPremature?(member: Running, entry: Entry): boolean;
  onFirstCommit?(member: Running, commit: Commit): Finding;
  /** The member takes this index for committed. It lacks an entry only if nobody committed one. */
  onCommit?(member: Running, committed: { index: number; entry: Entry | undefined }): Finding;
  onChange?(member: Running, change: Change): Finding;
  /** Its snapshot or the start of its log has changed, or it has started with a snapshot. */
  onCompaction?(member: Running): Finding;
  onVote?(member: Running, vote: Sent): Finding;
  onSent?(member: Running, sent: Sent): Finding;
  onElected?(member: Running): Finding;
  onStep?(member: Running): Finding;
  /** A write of the member is durable. */
  onPersisted?(member: Running): Finding;
  /** It has crashed, or is described as null from now on. `now` still has its last step. */
  onForgetting?(member: Running): Finding;
  /** It is described again, after a restart or after it was described as null. */
  onRecovered?(member: Running): Finding;
}

export interface Cluster {
  readonly ledger: Ledger;
  readonly members: readonly TrackedMember[];
}

export interface LogRule {
  readonly definition: string;
  /** The fields of a description that switch it on. Of an inner list, one is enough. */
  readonly needs: readonly (keyof LogMember | readonly (keyof LogMember)[])[];
  /** Called once per run. */
  watch(cluster: Cluster): Hooks;
}

export const listed = (names: readonly string[]): string => names.join(', ') || 'no member';
