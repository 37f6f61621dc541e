/**
 * Copies the committed log to an object store. Every member runs this: it lists the archive,
 * forgets the entries that are there, and uploads the others. A follower waits longer than the
 * leader, so it uploads only what the leader cannot. README.md gives the reasons.
 */
import type { Entry, Index } from '../../../core/src/index.ts';
import type { ArchiveAnswer, ArchiveOptions, ArchiveStatus } from '../contract/archive.ts';
import type { StateMachine } from '../contract/ports.ts';
import type { Member } from '../member.ts';
import type { IndexJump } from '../membership/index-jump.ts';
import { claimsFolder, isUnrecorded, judgeClaim } from './claims.ts';
import { encodeSegment } from './segment.ts';
import { formatSegmentName, logFolder, namesFrom, parseSegmentName } from './segment-name.ts';
import { type RecoveredLog, Upload } from './upload.ts';

const FOLLOWER_INTERVALS = 3;
/** These are shares of `maxLogBytes`. The core keeps no entries once the log is half full. */
const MAX_KEPT_IN_LOG = 3 / 16;
const EARLY_UPLOAD = 1 / 32;

type Listing = Extract<ArchiveAnswer, { type: 'Listed' }>;

export interface ArchiverOptions extends ArchiveOptions {
  readonly machine: StateMachine;
  readonly incarnation: string;
  readonly wallClock: () => number;
  readonly jump: IndexJump;
}

export class Archiver {
  readonly #member: Member;
  readonly #options: ArchiverOptions;
  readonly #recovered: RecoveredLog;
  /** Null below feature level 5. */
  #upload: Upload | null = null;
  /** Continues after the open call to the store. It is null if there is none. */
  #continue: ((answer: Listing) => void) | null = null;
  #notBefore = -Infinity;
  #failure = '';
  /** The pending bytes that the last listing has left to the leader. */
  #knownBytes = 0;
  #isFlushing = false;

  constructor(member: Member, options: ArchiverOptions, kept: readonly Entry[]) {
    this.#member = member;
    this.#options = options;
    this.#recovered = { kept, lastIndex: member.raft.log.lastIndex };
    this.onStateChanged();
  }

  /** Whether the leader should begin a new history, since the archive is another cluster's. */
  get needsFork(): boolean {
    return this.#upload?.isForeign === true;
  }

  /** How many applied entries the log should keep, so that a restart does not lose pending ones. */
  get entriesToKeep(): number {
    const { state, config } = this.#member;
    const pending = this.#upload?.pending;
    if (pending === undefined || pending.bytes > config.maxLogBytes * MAX_KEPT_IN_LOG) return 0;
    return Math.max(0, state.index + 1 - pending.firstIndex);
  }

  status(at: number): ArchiveStatus | null {
    if (this.#upload === null) return null;
    const { pending, archivedIndex, gap, gapSince, breakIndex, claim } = this.#upload;
    return {
      index: archivedIndex,
      pendingEntries: pending.count,
      lag: Math.max(0, at - Math.min(gapSince, pending.firstAppliedAt)),
      failure: this.#failure,
      gap,
      breakIndex,
      mayWrite: claim !== 'unknown' && !this.needsFork,
    };
  }

  /** From now on entries are uploaded without waiting, since the member is about to stop. */
  flush(): void {
    this.#isFlushing = true;
    this.#notBefore = -Infinity;
  }

  noteApplied(entry: Entry): void {
    this.#currentUpload()?.addApplied(entry);
  }

  onStateChanged(): void {
    const upload = this.#currentUpload();
    const { index, time } = this.#member.state;
    upload?.addKept(index);
    upload?.pending.mark(index, this.#options.wallClock() - time.now);
    if (index >= (this.#recovered.kept.at(-1)?.index ?? Infinity)) this.#recovered.kept = [];
  }

  #currentUpload(): Upload | null {
    const history = this.#member.state.cluster?.history;
    if (history?.id === this.#upload?.history.id) return this.#upload;
    this.#upload = history
      ? new Upload(this.#member, this.#options.machine, history, this.#recovered)
      : null;
    this.#continue &&= (): void => {};
    this.#knownBytes = 0;
    return this.#upload;
  }

  /** When to call `runDue`, on the local clock. */
  get dueAt(): number {
    // Until the jump, a restored state still has the id of the old history.
    if (this.#upload === null || this.#continue !== null || this.#options.jump.isPending)
      return Infinity;
    const { claim, pending } = this.#upload;
    const { now, config, state, raft } = this.#member;
    // Do not write this member's claim (see claims.ts) until it has applied an entry of the current
    // term. The cluster may have begun a new history in the entries that are still to be applied,
    // and a fresh claim would make the old history look active.
    if (claim === 'missing' && state.term < raft.currentTerm) return Infinity;
    const hasGrown = pending.bytes - this.#knownBytes > config.maxLogBytes * EARLY_UPLOAD;
    if (hasGrown && this.#failure === '') return now;
    const needsClaim = claim === 'unknown' || claim === 'missing';
    return Math.max(this.#notBefore, needsClaim ? now : this.#uploadAt(this.#upload));
  }

  #uploadAt({ pending }: Upload): number {
    const intervals = this.#member.isLeader ? 1 : FOLLOWER_INTERVALS;
    return pending.firstAppliedAt + (this.#isFlushing ? 0 : intervals * this.#options.interval);
  }

  runDue(at: number): void {
    const upload = this.#upload;
    if (upload === null || this.dueAt > at) return;
    const { store, incarnation, directoryId = '' } = this.#options;
    const directory = this.#options.directory ?? { id: directoryId, copies: 0, recordedAt: 0 };
    const claims = `${claimsFolder(upload.history.id)}${incarnation}/`;
    if (upload.claim === 'unknown') {
      this.#continue = ({ names }): void => {
        const claim = judgeClaim(names, directory, upload.history);
        if (claim === 'missing' && isUnrecorded(directory, upload.history))
          this.#checkForLostClaims(upload);
        else upload.claim = claim;
      };
      store.list(claims, '');
    } else if (upload.claim === 'missing') {
      this.#continue = (): void => {
        upload.claim = 'own';
      };
      store.write(claims + directory.id, new Uint8Array(0));
    } else this.#list(upload, namesFrom(upload.pending.firstIndex - 1));
  }

  /**
   * Checks whether the archive has segments but no claims. Its claims were then lost, and this
   * directory must be treated as a possible copy. Members write a claim before any segment, so
   * listing the claims last avoids a race.
   */
  #checkForLostClaims(upload: Upload): void {
    const { store } = this.#options;
    this.#continue = (segments): void => {
      this.#continue = ({ names }): void => {
        upload.claim = segments.names.length > 0 && names.length === 0 ? 'foreign' : 'missing';
      };
      store.list(claimsFolder(upload.history.id), '');
    };
    store.list(logFolder(upload.history.id), '');
  }

  answered(answer: ArchiveAnswer): void {
    const next = this.#continue;
    this.#continue = null;
    if (answer.type === 'Failed') {
      this.#failure = answer.message;
      this.#backOff();
      return;
    }
    next?.(answer as Listing);
    // A listing may succeed although every write fails.
    if (this.#continue === null) this.#failure = '';
  }

  /** Clocks show whole ms, so a driver would spin until a deadline between two of them. */
  #backOff(): void {
    this.#notBefore = this.#member.now + Math.ceil(this.#options.interval / 2);
  }

  /** `earlier` has the names of the pages before this one. */
  #list(upload: Upload, after: string, earlier: readonly string[] = []): void {
    const { firstIndex } = upload.pending;
    this.#continue = (page): void =>
      this.#onListing(upload, { ...page, names: [...earlier, ...page.names] }, firstIndex);
    this.#options.store.list(logFolder(upload.history.id), after);
  }

  #onListing(upload: Upload, { names, hasMore }: Listing, askedIndex: Index): void {
    const { isLeader, state, now } = this.#member;
    const { pending } = upload;
    const listed = names.flatMap((name) => parseSegmentName(name) ?? []);
    for (const [at, name] of listed.entries()) upload.note(name, listed[at - 1]);
    this.#knownBytes = 0;
    const { firstIndex } = pending;
    if (firstIndex === Infinity) return;
    const hasAdvanced = firstIndex > askedIndex;
    if (hasMore && hasAdvanced) {
      this.#list(upload, namesFrom(firstIndex - 1));
      return;
    }

    const isBehind = listed.some(({ last }) => last > state.index);
    const after = listed.find(({ first }) => first > firstIndex);
    // A short page may end before the segment that has the pending entries.
    if (hasMore && names.length > 0 && !isBehind && after === undefined && !upload.isForeign) {
      this.#list(upload, names.at(-1)!, names);
      return;
    }

    const isNeeded =
      isLeader || this.#isFlushing || (!hasAdvanced && this.#uploadAt(upload) <= now);
    if (upload.claim !== 'own' || upload.isForeign || isBehind || !isNeeded) {
      this.#knownBytes = pending.bytes;
      this.#backOff();
      return;
    }

    const before = listed.findLast(({ last }) => last === firstIndex - 1);
    const segment = upload.nextSegment(before, after);
    this.#continue = (): void => upload.note(segment.name, before);
    const key = logFolder(upload.history.id) + formatSegmentName(segment.name);
    this.#options.store.write(key, encodeSegment(segment));
  }
}
