/**
 * A minimal disk: acknowledged writes survive and all others are lost. Operations complete in
 * order, when the cluster driver says so.
 */
import type {
  Configuration,
  Entry,
  HardState,
  Index,
  Persist,
  SnapshotMetadata,
} from 'seedraft/core';
import type { RecoveredMember, Replica, Store } from '../../packages/replica/src/index.ts';
import { arm } from '../tools/armed-faults.ts';

/** What a completed operation does to the disk, and then tells the replica. */
interface Pending {
  readonly write: () => void;
  readonly answer: (replica: Replica, at: number) => void;
}

type Operation = 'persist' | 'write' | 'read' | 'entries' | 'seal' | 'bootstrap';

interface Failure {
  readonly what: Operation;
  readonly code: string;
}

export class FakeDisk implements Store {
  readonly incarnation: string;
  #configuration: Configuration;
  #hardState: HardState = { term: 0, votedFor: 0 };
  #entries: Entry[] = [];
  /** What recovery leaves out, and `readEntries` still finds. */
  #compacted: Entry[] = [];
  #base: SnapshotMetadata | null = null;
  readonly #bytes = new Map<string, Uint8Array>();
  #pending: Pending[] = [];
  /** Called when something is to be answered later. */
  readonly #onPending: () => void;
  /** Each of these faults has the function that reports its strike. */
  #full: (() => void) | null = null;
  #nextFailure: (Failure & { strike(): void }) | null = null;
  readonly #damaged = new Map<string, { at: number; strike(): void }>();
  readonly log: string[] = [];

  constructor(configuration: Configuration, incarnation: string, onPending: () => void) {
    this.#configuration = configuration;
    this.incarnation = incarnation;
    this.#onPending = onPending;
  }

  /** A full disk refuses writes to the log, and the bootstrap. */
  set full(isFull: boolean) {
    this.#full = isFull ? arm('a full disk') : null;
  }

  /** The next such operation fails with the code. Null once it has. */
  get failNext(): Failure | null {
    return this.#nextFailure;
  }

  set failNext(failure: Failure | null) {
    this.#nextFailure = failure && {
      ...failure,
      strike: arm(`${failure.code} at ${failure.what}`),
    };
  }

  get base(): SnapshotMetadata | null {
    return this.#base;
  }

  get entries(): readonly Entry[] {
    return this.#entries;
  }

  get snapshotIds(): string[] {
    return [...this.#bytes.keys()];
  }

  persist(write: Persist): void {
    this.log.push(`persist ${write.seq}`);
    this.#attempt(
      this.#lackOfSpace() ?? this.#failure('persist'),
      () => this.#record(write),
      (r, at) => r.persisted(at, write.seq),
      (r, at, code) => r.persistFailed(at, write.seq, code),
    );
  }

  writeSnapshot(id: string, offset: number, bytes: Uint8Array): void {
    this.log.push(`write ${offset}+${bytes.length}`);
    const copy = bytes.slice();
    this.#attempt(
      this.#failure('write'),
      () => this.#write(id, offset, copy),
      (r, at) => r.snapshotWritten(at, id, offset + copy.length),
      (r, at, code) => r.snapshotFailed(at, id, code),
    );
  }

  sealSnapshot(metadata: SnapshotMetadata, compactTo: Index, storedFrom = Infinity): void {
    this.log.push(`seal ${metadata.lastIncludedIndex} compact ${compactTo}`);
    this.#attempt(
      this.#failure('seal'),
      () => {
        if ((this.#bytes.get(metadata.id)?.length ?? 0) !== metadata.size)
          throw new Error('bad seal');
        this.#base = metadata;
        this.#compacted = [...this.#compacted, ...this.#entries].filter(
          ({ index }) => index >= storedFrom && index <= compactTo,
        );
        this.#entries = this.#entries.filter((entry) => entry.index > compactTo);
      },
      (r, at) => r.snapshotSealed(at, metadata.id),
      (r, at, code) => r.snapshotFailed(at, metadata.id, code),
    );
  }

  readSnapshot(id: string, offset: number, length: number): void {
    const bytes = this.#bytes.get(id)?.slice(offset, offset + length);
    const damage = this.#damaged.get(id);
    if (damage && damage.at >= offset && damage.at < offset + length) damage.strike();
    this.#attempt(
      bytes === undefined ? 'NOT_FOUND' : this.#failure('read'),
      () => {},
      (r, at) => r.snapshotRead(at, id, offset, bytes!),
      (r, at, code) => r.snapshotFailed(at, id, code),
    );
  }

  readEntries(from: Index): void {
    this.log.push(`entries ${from}`);
    const known = [...this.#compacted, ...this.#entries].filter(({ index }) => index >= from);
    const entries = this.#failure('entries') === null && known[0]?.index === from ? known : [];
    this.#later(
      () => {},
      (r, at) => r.entriesRead(at, from, entries),
    );
  }

  dropSnapshot(id: string): void {
    this.log.push('drop');
    this.#later(
      () => this.#bytes.delete(id),
      () => {},
    );
  }

  writeBootstrap(configuration: Configuration): void {
    this.log.push('bootstrap');
    this.#attempt(
      this.#lackOfSpace() ?? this.#failure('bootstrap'),
      () => {
        this.#configuration = configuration;
      },
      (r, at) => r.bootstrapWritten(at),
      (r, at, code) => r.bootstrapFailed(at, code),
    );
  }

  /** Flips one bit of a snapshot. */
  damage(id: string, text?: string): void {
    const bytes = this.#bytes.get(id)!;
    const at = text === undefined ? bytes.length >> 1 : Buffer.from(bytes).indexOf(text);
    bytes[at]! ^= 1;
    this.#damaged.set(id, { at, strike: arm('a damaged snapshot') });
  }

  /** Completes the oldest operation. Returns false if there is none. */
  complete(replica: Replica, at: number): boolean {
    const pending = this.#pending.shift();
    if (pending === undefined) return false;
    pending.write();
    pending.answer(replica, at);
    return true;
  }

  get isPending(): boolean {
    return this.#pending.length > 0;
  }

  crash(): void {
    this.#pending = [];
  }

  recover(): RecoveredMember {
    const base = this.#base;
    const applied = base?.lastIncludedIndex ?? 0;
    return {
      core: {
        hardState: this.#hardState,
        snapshot: base,
        entries: this.#entries,
        configuration: this.#configuration,
        applied,
        repairUntil: 0,
      },
      incarnation: this.incarnation,
    };
  }

  #record({ snapshot, truncateFrom, entries, hardState }: Persist): void {
    if (snapshot !== null) {
      this.#base = snapshot;
      this.#entries = [];
    }
    if (truncateFrom > 0) this.#entries = this.#entries.filter((e) => e.index < truncateFrom);
    this.#entries = [...this.#entries, ...entries];
    this.#hardState = hardState;
  }

  #failure(what: Operation): string | null {
    if (this.#nextFailure?.what !== what) return null;
    const { code, strike } = this.#nextFailure;
    this.#nextFailure = null;
    strike();
    return code;
  }

  #lackOfSpace(): string | null {
    if (this.#full === null) return null;
    this.#full();
    return 'NO_SPACE';
  }

  #write(id: string, offset: number, bytes: Uint8Array): void {
    const before = this.#bytes.get(id)?.subarray(0, offset) ?? new Uint8Array(0);
    const after = new Uint8Array(offset + bytes.length);
    after.set(before);
    after.set(bytes, offset);
    this.#bytes.set(id, after);
  }

  #attempt(
    code: string | null,
    write: () => void,
    ok: (replica: Replica, at: number) => void,
    failed: (replica: Replica, at: number, code: string) => void,
  ): void {
    if (code === null) this.#later(write, ok);
    else
      this.#later(
        () => {},
        (r, at) => failed(r, at, code),
      );
  }

  #later(write: Pending['write'], answer: Pending['answer']): void {
    this.#pending.push({ write, answer });
    this.#onPending();
  }
}
