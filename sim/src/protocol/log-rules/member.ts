/**
 * Follows one member's log from step to step, at a cost that does not grow with the log: each step
 * looks at the newest entries, at those that it has committed, and at two old ones in rotation.
 */
import { UserMistake } from '../../engine/stop-reason.ts';
import { hasValue } from '../logs-agree/committed.ts';
import type { ProtocolMemberView } from '../protocol.ts';
import {
  checkedTerm,
  compactedOf,
  entryAt,
  firstOf,
  type LogContents,
  type LogMember,
  type LogSnapshot,
  valueOfEntry,
} from './description.ts';
import type { Entry, Ledger } from './ledger.ts';
import { Voters } from './voters.ts';

/** A member after one of its steps. Unlike its description, this does not change with its state. */
export interface Facts {
  readonly described: LogMember;
  /** NaN if none is given, which makes every comparison false. */
  readonly term: number;
  readonly leads: boolean;
  readonly commit: number;
  readonly first: number;
  readonly compacted: number;
  readonly snapshot: LogSnapshot | null;
  readonly voters: Voters;
}

/** A member has appended, replaced or dropped an entry. Compaction is no change. */
export interface Change {
  readonly index: number;
  readonly before: Entry | undefined;
  readonly after: Entry | undefined;
  /** It was found among old entries, or inside one, and may be of an earlier step. */
  readonly isLate: boolean;
}

const PER_STEP = { newest: 8, old: 2 } as const;
/** A log that is longer than any other by this much is taken to have no end. */
const MAX_NEW_ENTRIES = 100_000;

export class TrackedMember {
  readonly name: string;
  readonly view: ProtocolMemberView;
  steps = 0;
  /** Null while it is down, or is described as null. */
  now: Facts | null = null;
  /** After its previous step. Null if it has restarted since. */
  before: Facts | null = null;
  /** Its latest description, which outlasts a crash. */
  described: LogMember | null = null;
  /** Whether that description is its first one in the run. */
  isNew = false;
  /** Whether its latest step has sent nothing, apart from what had waited for a write. */
  isQuiet = false;
  /** The last index of its log. */
  last = -Infinity;
  /** Its entries up to this index have been reported as committed. */
  reported = -Infinity;
  /** Those of its entries that change the voters, by ascending index. */
  voterEntries: Entry[] = [];
  readonly #ledger: Ledger;
  readonly #members: readonly string[];
  readonly #ofSameRole: Voters;
  readonly #peers: readonly string[];
  /** By index: the entry, and the member's own object for it. */
  readonly #entries = new Map<number, { readonly entry: Entry; readonly own: unknown }>();
  #changes: Change[] = [];
  #nextOld = 0;

  constructor(view: ProtocolMemberView, all: readonly ProtocolMemberView[], ledger: Ledger) {
    this.name = view.name;
    this.view = view;
    this.#ledger = ledger;
    this.#members = all.map(({ name }) => name);
    this.#peers = all.filter(({ role }) => role === view.role).map(({ name }) => name);
    this.#ofSameRole = new Voters(this.#peers, this.#members);
  }

  /** Whether it has led before and after its latest step, in one term. */
  get keptLeading(): boolean {
    const { before, now } = this;
    return before?.leads === true && now?.leads === true && Object.is(before.term, now.term);
  }

  entryAt(index: number): Entry | undefined {
    return this.#entries.get(index)?.entry;
  }

  /** The term of an entry in its log, or of the last one in its snapshot. */
  termAt(index: number): number | undefined {
    const { first, snapshot } = this.now!;
    if (index >= first) return this.entryAt(index)?.term;
    return index === snapshot?.index ? snapshot.term : undefined;
  }

  /** Whether its log has the value of this entry, or has compacted it. */
  has(entry: Entry): boolean {
    return this.now !== null && holds(this.now.described, this.now.described, entry);
  }

  forget(): void {
    [this.before, this.now] = [null, null];
    [this.last, this.reported] = [-Infinity, -Infinity];
    this.voterEntries = [];
    this.#entries.clear();
  }

  describe(described: LogMember): Facts {
    const { term = Number.NaN, leads = false, commit = -Infinity, snapshot } = described;
    const { voters } = described;
    const quorum = described.quorum === 'majority' ? undefined : described.quorum;
    const [first, compacted] = [firstOf(described), compactedOf(described)];
    // A log that counts from 0 says so in `first`, also once its oldest entries are gone.
    const isGone = first <= compacted && entryAt(described, first) === undefined;
    this.isNew = this.described === null;
    this.described = described;
    this.before = this.now;
    this.now = {
      described,
      term,
      leads,
      commit,
      first: isGone ? compacted + 1 : first,
      compacted,
      snapshot: snapshot ? { index: snapshot.index, term: snapshot.term } : null,
      voters:
        voters === undefined && quorum === undefined
          ? this.#ofSameRole
          : new Voters(voters ?? this.#peers, this.#members, quorum),
    };
    return this.now;
  }

  /** Returns the changes of its log since the last call. `isWhole` compares every entry. */
  readLog(isWhole: boolean): Change[] {
    const { first, commit } = this.now!;
    if (this.#changes.length > 0) this.#changes = [];
    const end = Math.max(this.last, first - 1);
    // If even the oldest of the newest entries has changed, so have some before it.
    for (let index = end; index >= first; index -= 1) {
      const hasChanged = this.#read(index, isWhole);
      if (!hasChanged && !isWhole && index <= end - PER_STEP.newest) break;
    }

    this.last = end;
    const limit = Math.max(this.#ledger.highestIndex, first) + MAX_NEW_ENTRIES;
    while (this.#read(this.last + 1, false) || this.#entries.has(this.last + 1)) {
      this.last += 1;
      if (this.last > limit) throw new UserMistake(ENDLESS);
    }
    while (this.last >= first && !this.#entries.has(this.last)) this.last -= 1;

    const committed = Math.min(commit, end);
    for (let index = Math.max(this.reported + 1, first); index <= committed; index += 1)
      if (!this.#read(index, true) && !this.#entries.has(index)) break;
    for (let n = 0; n < PER_STEP.old && first <= end; n += 1) {
      if (this.#nextOld < first || this.#nextOld > end) this.#nextOld = first;
      this.#read(this.#nextOld++, true);
    }
    return this.#changes.sort((one, other) => one.index - other.index);
  }

  /** Returns whether the entry has changed. Only `byValue` notices a change inside its object. */
  #read(index: number, byValue: boolean): boolean {
    const { described } = this.now!;
    const own = entryAt(described, index);
    const known = this.#entries.get(index);
    if (own === known?.own && (!byValue || own === undefined)) return false;

    const before = known?.entry;
    const after = own === undefined ? undefined : this.#shared(index, own, before);
    if (after === undefined) this.#entries.delete(index);
    else if (own !== known?.own || after !== before)
      this.#entries.set(index, { entry: after, own });
    if (after === before) return false;

    if (after?.value !== before?.value) this.reported = Math.min(this.reported, index - 1);
    if (before?.voters !== undefined || after?.voters !== undefined) this.#noteVoters(index, after);
    this.#changes.push({ index, before, after, isLate: byValue });
    return true;
  }

  #shared(index: number, own: unknown, before: Entry | undefined): Entry {
    const { described } = this.now!;
    const term = checkedTerm(described.entryTerm?.(own), 'entryTerm');
    const value = valueOfEntry(described, own);
    if (before !== undefined && before.term === term && hasValue(value, before.value.copy))
      return before;
    const names = described.entryVoters?.(own);
    const voters = names ? String(new Voters(names, this.#members)) : undefined;
    return this.#ledger.share({ index, term, value, voters });
  }

  #noteVoters(index: number, after: Entry | undefined): void {
    const all = this.voterEntries;
    const place = all.findLastIndex((entry) => entry.index < index) + 1;
    const replaced = Number(all[place]?.index === index);
    all.splice(place, replaced, ...(after?.voters === undefined ? [] : [after]));
  }
}

const ENDLESS =
  'the log of logRules has no end. Its function must return undefined where there is no entry';

/** Whether these contents of a member have the value of the entry, or have compacted it. */
export function holds(member: LogMember, contents: LogContents<unknown>, entry: Entry): boolean {
  if (entry.index <= compactedOf(contents)) return true;
  const own = entryAt(contents, entry.index);
  return own !== undefined && hasValue(valueOfEntry(member, own), entry.value.copy);
}
