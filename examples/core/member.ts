/** A driver of the Raft core, with snapshots. Its state machine is a list of strings. */
import {
  type Effects,
  type Entry,
  type HardState,
  type Message,
  type PeerMessage,
  type Persist,
  Raft,
  type Reply,
  type SnapshotChunk,
  type SnapshotMetadata,
} from 'seedraft/core';

/** What survives a restart. A real driver writes this to a disk, and syncs before `Persisted`. */
export class Storage {
  hardState: HardState = { term: 0, votedFor: 0 };
  entries: Entry[] = [];
  snapshot: SnapshotMetadata | null = null;
  repairUntil = 0;
  /** The bytes of snapshots by id, complete or still arriving. */
  readonly files = new Map<string, Buffer>();

  write({ hardState, snapshot, truncateFrom, entries, repairUntil }: Persist): void {
    if (snapshot !== null) {
      this.snapshot = snapshot;
      this.entries = [];
    }
    if (truncateFrom > 0) this.entries = this.entries.filter(({ index }) => index < truncateFrom);
    this.entries.push(...entries);
    this.hardState = hardState;
    // The write that ends a repair has the value 0, which must be stored too.
    this.repairUntil = repairUntil ?? this.repairUntil;
  }
}

export interface Host {
  readonly storage: Storage;
  now(): number;
  send(rpc: PeerMessage): void;
  onReply(reply: Reply): void;
}

type Untimed<M> = M extends Message ? Omit<M, 'at'> : never;

export class Member {
  readonly raft: Raft;
  state: string[] = [];
  readonly #host: Host;
  /** Inputs that wait, since the effects of one step must be carried out before the next. */
  readonly #inbox: Untimed<Message>[] = [];

  constructor(id: number, voters: readonly number[], host: Host) {
    this.#host = host;
    this.raft = Raft.create({ id, voters, stored: host.storage, at: host.now() });
    if (host.storage.snapshot !== null) this.#restore(host.storage.snapshot);
  }

  step(message: Untimed<Message>): void {
    if (this.#inbox.push(message) > 1) return;
    for (; this.#inbox.length > 0; this.#inbox.shift()) {
      this.#carryOut(this.raft.step({ ...this.#inbox[0]!, at: this.#host.now() }));
    }
  }

  /** Takes a snapshot, and drops the log before it. */
  compact(): void {
    const { storage } = this.#host;
    const bytes = Buffer.from(JSON.stringify(this.state));
    const snapshot = this.raft.snapshotMetadata(bytes.length);
    // A newly added member has no configuration to save until it has applied a configuration entry.
    if (snapshot.configuration.members.length === 0) return;

    storage.files.clear();
    storage.files.set(snapshot.id, bytes);
    storage.snapshot = snapshot;
    storage.entries = storage.entries.filter(({ index }) => index > snapshot.lastIncludedIndex);
    this.step({ type: 'Compact', snapshot, keep: 0 });
  }

  #carryOut({ messages, snapshotChunk, persist, commits, replies }: Effects): void {
    for (const rpc of messages) this.#send(rpc);
    if (snapshotChunk !== null) this.#storeChunk(snapshotChunk);

    if (persist !== null) {
      this.#host.storage.write(persist);
      this.step({ type: 'Persisted', seq: persist.seq });
    }
    if (persist?.snapshot) {
      this.#restore(persist.snapshot);
      this.step({ type: 'Applied', index: persist.snapshot.lastIncludedIndex });
    }

    for (const { kind, data } of commits) {
      if (kind === 'command') this.state.push(Buffer.from(data).toString());
    }
    if (commits.length > 0) this.step({ type: 'Applied', index: commits.at(-1)!.index });
    for (const reply of replies) this.#host.onReply(reply);
  }

  /** The core knows only the size of a snapshot, so the driver fills in the bytes. */
  #send(rpc: PeerMessage): void {
    if (rpc.type !== 'InstallSnapshot') {
      this.#host.send(rpc);
      return;
    }
    const { snapshot, offset, length } = rpc;
    const data = this.#host.storage.files.get(snapshot.id)?.subarray(offset, offset + length);
    if (data === undefined) this.step({ type: 'SnapshotUnavailable', snapshotId: snapshot.id });
    else this.#host.send({ ...rpc, data });
  }

  #storeChunk({ snapshot, offset, data }: SnapshotChunk): void {
    const { files } = this.#host.storage;
    const before = offset === 0 ? Buffer.alloc(0) : files.get(snapshot.id);
    if (before === undefined) {
      this.step({ type: 'SnapshotUnavailable', snapshotId: snapshot.id });
      return;
    }

    const bytes = Buffer.concat([before, data]);
    files.set(snapshot.id, bytes);
    const complete = bytes.length === snapshot.size;
    this.step({ type: 'SnapshotStored', snapshotId: snapshot.id, offset: bytes.length, complete });
  }

  #restore({ id }: SnapshotMetadata): void {
    this.state = JSON.parse(String(this.#host.storage.files.get(id))) as string[];
  }
}
