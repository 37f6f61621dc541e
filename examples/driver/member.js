/** The driver: it feeds the core its inputs, and carries out the effects. Its state is a Map. */
import { crc32c } from 'seedraft/codec';
import { Raft } from 'seedraft/core';

/** So many entries stay in memory after a snapshot, for followers that are slightly behind. */
const KEPT_ENTRIES = 2;

const now = () => Math.floor(performance.now());

/** A supervisor such as systemd then restarts the member from its storage. */
export function stop(error) {
  console.error(error);
  process.exit(1);
}

export class Member {
  raft;
  #state = new Map();
  #storage;
  #transport;
  /** Inputs wait here, since the effects of one step are carried out before the next step. */
  #inbox = [];
  #timer;
  #lastId = 0;
  /** The callbacks of open requests, by their ids. */
  #requests = new Map();
  /** The reads that wait until their index is applied. */
  #reads = new Set();
  /** The id and bytes of the latest snapshot, and the chunks of one that is arriving. */
  #snapshot = null;
  #chunks = [];
  #needsSnapshot = false;

  constructor({ storage, transport, stored, bytes, ...options }) {
    this.#storage = storage;
    this.#transport = transport;
    this.raft = Raft.create({ ...options, stored, at: now() });
    if (stored.snapshot) this.#restore(stored.snapshot, bytes);
    this.#scheduleTick();
  }

  /** Resolves to the result of the input that `inputFor` makes from a new id. */
  request(inputFor) {
    const id = ++this.#lastId;
    const result = new Promise((resolve) => this.#requests.set(id, resolve));
    this.step(inputFor(id));
    return result;
  }

  put(key, value) {
    const data = Buffer.from(JSON.stringify([key, value]));
    return this.request((id) => ({ type: 'Propose', proposals: [{ id, data }] }));
  }

  async get(key) {
    const result = await this.request((id) => ({ type: 'Read', id, mode: 'readIndex' }));
    if (result.outcome !== 'ready') return result;
    if (result.index > this.raft.lastApplied)
      await new Promise((resolve) => this.#reads.add({ index: result.index, resolve }));
    return { ...result, value: this.#state.get(key) ?? null };
  }

  step(message) {
    if (this.#inbox.push(message) > 1) return;
    try {
      for (; this.#inbox.length > 0; this.#inbox.shift())
        this.#carryOut(this.raft.step({ ...this.#inbox[0], at: now() }));
    } catch (error) {
      stop(error);
    }
    // From here on, `lastApplied` describes the state.
    for (const read of this.#reads)
      if (read.index <= this.raft.lastApplied && this.#reads.delete(read)) read.resolve();
    const hasNewState = this.raft.lastApplied > (this.raft.snapshot?.lastIncludedIndex ?? 0);
    if (this.#needsSnapshot && hasNewState) this.#takeSnapshot().catch(stop);
    this.#scheduleTick();
  }

  #scheduleTick() {
    clearTimeout(this.#timer);
    if (this.raft.deadline === Infinity) return;
    const delay = Math.max(0, this.raft.deadline - now());
    this.#timer = setTimeout(() => this.step({ type: 'Tick' }), delay);
  }

  #carryOut({ messages, persist, commits, replies, snapshotChunk, events }) {
    for (const rpc of messages) this.#send(rpc);
    if (snapshotChunk) this.#addChunk(snapshotChunk);
    if (persist) this.#persist(persist);

    for (const { kind, data } of commits)
      if (kind === 'command') this.#state.set(...JSON.parse(Buffer.from(data)));
    if (commits.length > 0) this.step({ type: 'Applied', index: commits.at(-1).index });

    for (const { id, result } of replies) {
      this.#requests.get(id)(result);
      this.#requests.delete(id);
    }
    this.#needsSnapshot ||= events.some(({ type }) => type === 'SnapshotNeeded');
  }

  #persist(persist) {
    const { seq, snapshot } = persist;
    const bytes = snapshot && Buffer.concat(this.#chunks.splice(0));
    this.#storage.write(persist, bytes).then(() => this.step({ type: 'Persisted', seq }), stop);
    if (snapshot === null) return;
    this.#restore(snapshot, bytes);
    this.step({ type: 'Applied', index: snapshot.lastIncludedIndex });
  }

  /** The core knows only the size of a snapshot, so the driver fills in the bytes. */
  #send(rpc) {
    if (rpc.type !== 'InstallSnapshot') this.#transport.send(rpc);
    else if (rpc.snapshot.id === this.#snapshot.id) {
      const data = this.#snapshot.bytes.subarray(rpc.offset, rpc.offset + rpc.length);
      this.#transport.send({ ...rpc, data });
    } else this.step({ type: 'SnapshotUnavailable', snapshotId: rpc.snapshot.id });
  }

  /** Chunks need no disk, since a transfer begins again after a restart. */
  #addChunk({ snapshot: { id: snapshotId, size, checksum }, offset, data }) {
    if (offset === 0) this.#chunks = [];
    this.#chunks.push(data);
    const complete = offset + data.length === size;
    if (complete && crc32c(Buffer.concat(this.#chunks)) !== checksum)
      this.step({ type: 'SnapshotUnavailable', snapshotId });
    else this.step({ type: 'SnapshotStored', snapshotId, offset: offset + data.length, complete });
  }

  async #takeSnapshot() {
    this.#needsSnapshot = false;
    const bytes = Buffer.from(JSON.stringify([...this.#state]));
    const snapshot = { ...this.raft.snapshotMetadata(bytes.length), checksum: crc32c(bytes) };
    await this.#storage.compact(snapshot, bytes);
    // A later snapshot may have arrived from the leader meanwhile.
    if (this.raft.snapshot?.lastIncludedIndex > snapshot.lastIncludedIndex) return;
    this.#snapshot = { id: snapshot.id, bytes };
    this.step({ type: 'Compact', snapshot, keep: KEPT_ENTRIES });
  }

  #restore({ id }, bytes) {
    this.#snapshot = { id, bytes };
    this.#state = new Map(JSON.parse(bytes));
  }
}
