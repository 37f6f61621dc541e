/**
 * Applies archived entries to a restored state, with the code that a member applies them with. So
 * an entry that had no effect in the cluster has none here.
 */
import type { Index, Term } from '../../../core/src/index.ts';
import { entryId } from '../contract/envelope.ts';
import type { StateMachine } from '../contract/ports.ts';
import type { Outcome } from '../state/execution.ts';
import type { ReplicatedState } from '../state/state.ts';
import { ArchiveError, gapAfter } from './errors.ts';
import { type ArchivedEntry, codeOf, digestOf, fingerprintOf, type Segment } from './segment.ts';
import type { SegmentName } from './segment-name.ts';

const NONE: readonly string[] = [];

/**
 * Checks that segments continue a backup and each other, and that no other segment contradicts
 * them.
 */
export class SegmentChain {
  readonly #fingerprints = new Map<Index, number[]>();
  #index: Index;
  #term: Term;
  #fingerprint: number | null = null;

  /** `names` are those of the whole archive, without its marker. */
  constructor({ index, term }: { index: Index; term: Term }, names: readonly SegmentName[]) {
    this.#index = index;
    this.#term = term;
    for (const { last, fingerprint } of names)
      this.#fingerprints.set(last, [...(this.#fingerprints.get(last) ?? []), fingerprint]);
  }

  /** Returns the entries that are new, or throws ArchiveError. */
  take({ name, previous, entries }: Segment): readonly ArchivedEntry[] {
    const known = this.#index + 1 - name.first;
    if (known < 0) throw gapAfter(this.#index);
    const shared = entries[known - 1];
    const expected = shared ? fingerprintOf(shared) : previous;
    const differs =
      expected !== null && this.#fingerprint !== null && expected !== this.#fingerprint;
    if (differs || (shared && shared.term !== this.#term)) throw mixedAt(this.#index);

    // Also the entries before a backup can show that the segment is a clone's.
    for (const entry of entries) {
      const isContradicted = this.#fingerprints
        .get(entry.index)
        ?.some((one) => one !== fingerprintOf(entry));
      if (isContradicted) throw mixedAt(entry.index);
    }

    const fresh = entries.slice(known);
    for (const entry of fresh) {
      if (entry.term < this.#term) throw mixedAt(entry.index);
      this.#term = entry.term;
    }
    this.#index = name.last;
    this.#fingerprint = name.fingerprint;
    return fresh;
  }
}

const mixedAt = (index: Index): ArchiveError =>
  new ArchiveError(
    'ARCHIVE_MIXED',
    `the archive has two different entries ${index}, so two copies of the cluster have written to it`,
  );

export class ArchiveReplay {
  /** Called after each entry. */
  onApplied: (entry: ArchivedEntry, outcome: Outcome) => void = () => {};
  /** The date of the last applied entry that has one, or 0. */
  date = 0;
  readonly #state: ReplicatedState;
  readonly #machine: StateMachine;
  readonly #code: number;
  readonly #chain: SegmentChain;

  /** `state` holds a backup. */
  constructor(state: ReplicatedState, machine: StateMachine, names: readonly SegmentName[]) {
    this.#state = state;
    this.#machine = machine;
    this.#code = codeOf(machine);
    this.#chain = new SegmentChain(state, names);
  }

  /**
   * Applies the next segment up to entry `to`, or throws ArchiveError. It yields whenever a state
   * on disk must read or write rows first.
   */
  *apply(segment: Segment, to: Index): Generator<undefined, undefined> {
    const state = this.#state;
    const { name, history, digest } = segment;
    if (history !== state.cluster?.history.id)
      throw new ArchiveError(
        'ARCHIVE_MIXED',
        `entry ${name.first} is of the history ${history}, and the backup before that entry is of another history, as after a restore`,
      );
    if (name.code !== this.#code)
      throw new ArchiveError(
        'MACHINE_DIFFERS',
        `entry ${state.index + 1} was run by other code than the state machine that replays it`,
      );

    for (const entry of this.#chain.take(segment)) {
      if (entry.index > to) return;
      state.skipped = entry.isSkipped ? [entryId(entry)] : NONE;
      let outcome = this.#tryToApply(entry);
      for (; outcome === null; outcome = this.#tryToApply(entry)) yield;
      this.date = entry.date || this.date;
      this.onApplied(entry, outcome);
    }
    if (digest !== '' && digest !== digestOf(this.#machine, state))
      throw new ArchiveError(
        'REPLAY_DIFFERS',
        `replaying the log gives another state at entry ${name.last} than the members had`,
      );
  }

  #tryToApply(entry: ArchivedEntry): Outcome | null {
    const state = this.#state;
    return state.isFull || state.disk?.rows.isLoading ? null : state.apply(entry, 0);
  }
}
