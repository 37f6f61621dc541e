/**
 * The shadow of a member, which the ledger keeps beside the real one. It has the state that the
 * member claims (from its steps), and the state that is really durable (from completions of the
 * disk, whether or not the member was notified). Damage never changes the durable shadow. After a
 * wipe the old one is kept as `former`, because earlier acknowledgements were valid.
 */
import type {
  Configuration,
  Entry,
  Index,
  MemberId,
  Persist,
  Role,
  SnapshotMetadata,
  Term,
} from '../../../packages/core/src/index.ts';
import type { MemberView } from '../plan/observer.ts';

/** The terms of a log by index. A snapshot covers everything up to `base`. */
export class LogShadow {
  base: Index = 0;
  baseTerm: Term = 0;
  private readonly terms: Term[] = [];

  get lastIndex(): Index {
    return this.base + this.terms.length;
  }

  get lastTerm(): Term {
    const { length } = this.terms;
    return length === 0 ? this.baseTerm : this.terms[length - 1]!;
  }

  /** Returns the term at an index, or -1 before the base and beyond the end. */
  termAt(index: Index): Term {
    if (index === this.base) return this.baseTerm;
    const term = this.terms[index - this.base - 1];
    return term === undefined ? -1 : term;
  }

  truncateFrom(index: Index): void {
    const length = Math.max(0, index - this.base - 1);
    if (length < this.terms.length) this.terms.length = length;
  }

  /**
   * Writes an entry. An equal entry is kept, and a different one truncates the log from there.
   * Returns false if the write would leave a gap.
   */
  write(index: Index, term: Term): boolean {
    if (index === this.lastIndex + 1) {
      this.terms.push(term);
      return true;
    }
    if (index > this.lastIndex) return false;
    if (index <= this.base || this.termAt(index) === term) return true;
    this.truncateFrom(index);
    this.terms.push(term);
    return true;
  }

  reset(base: Index, baseTerm: Term): void {
    this.base = base;
    this.baseTerm = baseTerm;
    this.terms.length = 0;
  }

  copyFrom(other: LogShadow): void {
    this.reset(other.base, other.baseTerm);
    for (const term of other.terms) this.terms.push(term);
  }

  /** Applies a write as a store does (see `Persist`). Returns false if it would leave a gap. */
  absorb(persist: Persist): boolean {
    const { snapshot, truncateFrom, entries } = persist;
    if (snapshot !== null) this.reset(snapshot.lastIncludedIndex, snapshot.lastIncludedTerm);
    if (truncateFrom > 0) this.truncateFrom(truncateFrom);
    for (let i = 0; i < entries.length; i += 1) {
      const { index, term } = entries[i]!;
      if (!this.write(index, term)) return false;
    }
    return true;
  }
}

/** Returns the first index that the write removes from `log`, or Infinity if it removes none. */
export function firstLost(log: LogShadow, persist: Persist): Index {
  const { snapshot, truncateFrom, entries } = persist;
  const last = log.lastIndex;
  const first = entries[0]?.index ?? last + 1;
  let index = snapshot === null ? first : snapshot.lastIncludedIndex + 1;
  if (snapshot === null && truncateFrom > 0 && truncateFrom < index) index = truncateFrom;
  const dropsRest = snapshot !== null || truncateFrom > 0;
  for (index = Math.max(index, log.base + 1); index <= last; index += 1) {
    const written = entries[index - first];
    if (written === undefined ? dropsRest : written.term !== log.termAt(index)) return index;
  }
  return Infinity;
}

export interface ConfigurationAt {
  readonly index: Index;
  readonly term: Term;
  readonly configuration: Configuration;
}

/** Configurations along one log, oldest first; the last one is in force. */
export class ConfigurationStack {
  private readonly stack: ConfigurationAt[] = [];

  get latest(): ConfigurationAt | undefined {
    return this.stack[this.stack.length - 1];
  }

  /** The configuration in force at an index. */
  at(index: Index): ConfigurationAt | undefined {
    for (let i = this.stack.length - 1; i >= 0; i -= 1) {
      const candidate = this.stack[i]!;
      if (candidate.index <= index) return candidate;
    }
    return undefined;
  }

  reset(base: ConfigurationAt): void {
    this.stack.length = 0;
    this.stack.push(base);
  }

  truncateFrom(index: Index): void {
    while (this.stack.length > 1 && this.latest!.index >= index) {
      this.stack.pop();
    }
  }

  push(entry: Entry): void {
    if (entry.configuration === null) return;
    this.truncateFrom(entry.index);
    const { index, term, configuration } = entry;
    this.stack.push({ index, term, configuration });
  }

  absorb(persist: Persist): void {
    const { snapshot, truncateFrom, entries } = persist;
    if (snapshot !== null) this.reset(configurationOf(snapshot));
    if (truncateFrom > 0) this.truncateFrom(truncateFrom);
    for (let i = 0; i < entries.length; i += 1) {
      const entry = entries[i]!;
      if (entry.kind === 'configuration') this.push(entry);
    }
  }

  /** Yields the configurations above index `after`, newest first. */
  *above(after: Index): Generator<ConfigurationAt> {
    for (let i = this.stack.length - 1; i >= 0; i -= 1) {
      const candidate = this.stack[i]!;
      if (candidate.index <= after) return;
      yield candidate;
    }
  }
}

export function configurationOf(snapshot: SnapshotMetadata): ConfigurationAt {
  // The metadata does not contain the term of the configuration entry. It is committed, and nothing
  // compares its term.
  const { configurationIndex, configuration } = snapshot;
  return { index: configurationIndex, term: 0, configuration };
}

export class MemberShadow {
  readonly id: MemberId;
  readonly name: string;
  readonly view: MemberView;
  boots = 0;
  up = false;
  /** The incarnation of its first boot, or of the last one before its bootstrap. */
  incarnation = '';
  /** True once it has bootstrapped, and so may make promises. */
  founded = false;
  /** Its disk was lost, so it may never answer again with this id. */
  wiped = false;
  /**
   * It runs with an incarnation that is not the one bound to its id. Peers must refuse it, and only
   * S15 checks it.
   */
  hasAmnesia = false;

  // Durable state, which survives crashes.
  readonly durable = new LogShadow();
  durableTerm: Term = 0;
  durableVote: MemberId = 0;
  /**
   * Durable writes that the member has not been notified of, oldest first. `told` is the durable
   * state without them. Used only in runs with real bytes (`plan.bytes`).
   */
  readonly unheard: Persist[] = [];
  readonly told = new LogShadow();
  toldTerm: Term = 0;
  toldVote: MemberId = 0;
  /** Every vote that ever became durable, by term. */
  readonly votes = new Map<Term, MemberId>();
  /**
   * The durable state before its disk was wiped, or before damage removed entries that are still
   * being repaired.
   */
  former: LogShadow | null = null;
  /**
   * During a repair: entries up to here were durable once, so the member must not vote or
   * acknowledge entries before they are restored.
   */
  repairUntil: Index = 0;
  /**
   * After a rollback of the disk: the last lost index, until the member has recorded the loss.
   * Otherwise 0.
   */
  forgotten: Index = 0;
  /** The term of the entry at that index. */
  forgottenTerm: Term = 0;
  /** The snapshot that it took, received or started with last. */
  snapshotId = '';
  /** How many of the writes in progress at its latest crash were kept, and how many were lost. */
  kept = 0;
  lost = 0;

  // Volatile state: since the latest boot, or since the previous step.
  readonly claimed = new LogShadow();
  readonly configurations = new ConfigurationStack();
  /** Writes that are not durable yet, oldest first. */
  readonly pending: Persist[] = [];
  role: Role = 'follower';
  term: Term = 0;
  vote: MemberId = 0;
  commit: Index = 0;
  /** In ms of its own clock; in the past until its first step. */
  electionDeadline = -Infinity;
  applied: Index = 0;
  /** The newest acknowledged append: to the leader of `ackedTerm`, up to `ackedIndex`. */
  ackedTerm: Term = 0;
  ackedIndex: Index = 0;

  constructor(view: MemberView) {
    this.id = view.id;
    this.name = view.name;
    this.view = view;
  }

  /** Records that the member was notified of its next durable write. */
  hear(persist: Persist): void {
    this.told.absorb(persist);
    this.toldTerm = persist.hardState.term;
    this.toldVote = persist.hardState.votedFor;
  }

  /** Records that the member knows the whole durable state, as it does at a boot. */
  hearAll(): void {
    this.told.copyFrom(this.durable);
    this.toldTerm = this.durableTerm;
    this.toldVote = this.durableVote;
  }
}
