/**
 * A manually driven cluster of bare cores: nothing happens by itself. Messages wait on their links
 * until they are delivered. Writes wait until they reach the disk (`land`), and the core learns of
 * that in a separate step (`answer`). Each member has its own clock. Transcripts drive it from a
 * script, and the command properties drive it with fast-check.
 */
import type {
  Configuration,
  Effects,
  Entry,
  HardState,
  MemberId,
  Message,
  PeerMessage,
  Persist,
  RaftConfig,
  SnapshotChunk,
  SnapshotMetadata,
} from 'seedraft/core';
import { EMPTY_CONFIGURATION, Raft } from 'seedraft/core';

const bytes = new TextEncoder();
const text = new TextDecoder();

export type Unstamped<M extends Message = Message> = M extends Message ? Omit<M, 'at'> : never;

/** What survives a crash. */
export interface Disk {
  hardState: HardState;
  snapshot: SnapshotMetadata | null;
  entries: Entry[];
}

type Write =
  | { readonly type: 'persist'; readonly persist: Persist }
  | { readonly type: 'chunk'; readonly chunk: SnapshotChunk };

export interface Member {
  readonly id: MemberId;
  raft: Raft | null;
  /** Milliseconds of its own monotonic clock. */
  clock: number;
  boot: number;
  /** True after a failed write. The member stays stopped until it is restarted. */
  broken: boolean;
  readonly bootstrap: Configuration;
  readonly disk: Disk;
  /** Writes that were issued but have not reached the disk. */
  writes: Write[];
  /** Writes that have reached the disk but were not yet reported to the core. */
  landed: Write[];
  /** Committed entries that the core has delivered and that are not applied yet. */
  delivered: Entry[];
  /** The state machine: the commands it applied, and up to which index. */
  applied: string[];
  appliedIndex: number;
  /** Stored snapshots by id, and the one being received. */
  readonly kept: Map<string, Uint8Array>;
  incoming: Uint8Array | null;
}

export type Watcher = (member: Member, message: Message, effects: Effects) => void;

export interface ManualClusterOptions {
  readonly config: RaftConfig;
  /** True if writes complete and entries are applied immediately. */
  readonly prompt?: boolean;
  /** Called after every step, before its effects are carried out. */
  readonly watch?: Watcher;
}

export class ManualCluster {
  readonly members = new Map<MemberId, Member>();
  /** Messages in flight, in the order in which they were sent. */
  network: PeerMessage[] = [];
  /** Members whose writes do not complete immediately, even if `prompt` is set. */
  readonly held = new Set<MemberId>();
  /** Members that are cut off in both directions. */
  readonly isolated = new Set<MemberId>();
  readonly config: RaftConfig;
  readonly #prompt: boolean;
  readonly #watch: Watcher | undefined;

  constructor(options: ManualClusterOptions) {
    this.config = options.config;
    this.#prompt = options.prompt ?? false;
    this.#watch = options.watch;
  }

  /** Adds a member with the given disk. Without a bootstrap configuration, it waits to be added. */
  add(id: MemberId, bootstrap = EMPTY_CONFIGURATION, disk: Partial<Disk> = {}): Member {
    const member: Member = {
      id,
      raft: null,
      clock: 0,
      boot: 0,
      broken: false,
      bootstrap,
      disk: { hardState: { term: 0, votedFor: 0 }, snapshot: null, entries: [], ...disk },
      writes: [],
      landed: [],
      delivered: [],
      applied: [],
      appliedIndex: 0,
      kept: new Map(),
      incoming: null,
    };
    this.members.set(id, member);
    this.start(member);
    return member;
  }

  member(id: MemberId): Member {
    const member = this.members.get(id);
    if (member === undefined) throw new Error(`there is no n${id}`);
    return member;
  }

  start(member: Member): void {
    const { disk } = member;
    member.boot += 1;
    member.broken = false;
    this.#load(member, disk.snapshot);
    member.raft = new Raft({
      id: member.id,
      config: this.config,
      recovered: {
        hardState: disk.hardState,
        snapshot: disk.snapshot,
        entries: disk.entries.slice(),
        configuration: member.bootstrap,
        applied: member.appliedIndex,
        repairUntil: 0,
      },
      seed: [member.id, member.boot, 7, 9],
      at: member.clock,
    });
  }

  /** Discards everything that is not on the disk. */
  crash(member: Member): void {
    member.raft = null;
    member.writes = [];
    member.landed = [];
    member.delivered = [];
    member.incoming = null;
  }

  /** The only entry point into a core. A member that is down ignores the message. */
  step(member: Member, message: Unstamped): void {
    const { raft } = member;
    if (raft === null) return;
    const stamped = { ...message, at: member.clock } as Message;
    const effects = raft.step(stamped);
    if (stamped.type === 'PersistFailed' && stamped.code !== 'NO_SPACE') member.broken = true;
    // Notify the watcher before any effect of this step is carried out.
    this.#watch?.(member, stamped, effects);
    if (effects.persist !== null) member.writes.push({ type: 'persist', persist: effects.persist });
    const chunk = effects.snapshotChunk;
    if (chunk !== null) member.writes.push({ type: 'chunk', chunk });
    for (const rpc of effects.messages) {
      if (!this.isolated.has(rpc.from) && !this.isolated.has(rpc.to)) this.network.push(rpc);
    }
    member.delivered.push(...effects.commits);
    if (this.#prompt && !this.held.has(member.id)) this.carryOut(member);
  }

  /** Completes all pending work of the member's disk and state machine. */
  carryOut(member: Member): void {
    if (member.writes.length + member.landed.length + member.delivered.length === 0) return;
    this.land(member, Infinity);
    this.answer(member);
    this.apply(member);
    this.carryOut(member);
  }

  /** The first `count` writes reach the disk. */
  land(member: Member, count: number): void {
    for (const write of member.writes.splice(0, count)) {
      if (write.type === 'persist') landPersist(member, write.persist);
      else landChunk(member, write.chunk);
      member.landed.push(write);
    }
  }

  /**
   * Reports landed writes to the core. Of several persists it reports the last, which covers the
   * others.
   */
  answer(member: Member): void {
    const { landed } = member;
    member.landed = [];
    const persists = landed.flatMap((write) => (write.type === 'persist' ? [write.persist] : []));
    const last = persists.at(-1);
    if (last !== undefined) {
      const installed = persists.findLast(({ snapshot }) => snapshot !== null)?.snapshot ?? null;
      if (installed !== null) this.#load(member, installed);
      this.step(member, { type: 'Persisted', seq: last.seq });
      if (installed !== null) this.step(member, { type: 'Applied', index: member.appliedIndex });
    }
    for (const write of landed) if (write.type === 'chunk') this.#answerChunk(member, write.chunk);
  }

  #answerChunk(member: Member, { snapshot, offset, data }: SnapshotChunk): void {
    const end = offset + data.length;
    const complete = end === snapshot.size && member.kept.has(snapshot.id);
    this.step(member, { type: 'SnapshotStored', snapshotId: snapshot.id, offset: end, complete });
  }

  /** Applies the delivered entries to the state machine. */
  apply(member: Member): void {
    const { delivered } = member;
    member.delivered = [];
    if (delivered.length === 0) return;
    for (const { index, kind, data } of delivered) {
      if (index <= member.appliedIndex) continue;
      if (index !== member.appliedIndex + 1)
        throw new Error(`n${member.id} was not given ${index - 1}`);
      member.appliedIndex = index;
      if (kind === 'command') member.applied.push(text.decode(data));
    }
    this.step(member, { type: 'Applied', index: member.appliedIndex });
  }

  /** Removes `rpc` from the network, if it is still there, and delivers it. */
  deliver(rpc: PeerMessage): void {
    this.drop(rpc);
    this.copy(rpc);
  }

  drop(rpc: PeerMessage): void {
    const at = this.network.indexOf(rpc);
    if (at >= 0) this.network.splice(at, 1);
  }

  /** Delivers a duplicate: the message also stays on the network. */
  copy(rpc: PeerMessage): void {
    const member = this.members.get(rpc.to);
    if (member !== undefined) {
      const filled = rpc.type === 'InstallSnapshot' ? this.#fill(rpc) : rpc;
      if (filled !== null) this.step(member, { type: 'Receive', rpc: filled });
    }
  }

  /** Fills in snapshot bytes from the sender's store, as the replica does. */
  #fill(rpc: PeerMessage & { readonly type: 'InstallSnapshot' }): PeerMessage | null {
    const stored = this.members.get(rpc.from)?.kept.get(rpc.snapshot.id);
    if (stored === undefined) return null;
    return { ...rpc, data: stored.slice(rpc.offset, rpc.offset + rpc.length) };
  }

  propose(member: Member, id: number, command: string): void {
    const data = bytes.encode(command);
    this.step(member, { type: 'Propose', proposals: [{ id, data, checksum: 0 }] });
  }

  /** Advances the member's clock to its deadline, or by `ms`, and sends it a Tick. */
  tick(member: Member, ms?: number): void {
    const deadline = member.raft?.deadline ?? Infinity;
    if (ms !== undefined) member.clock += ms;
    else if (deadline < Infinity) member.clock = Math.max(member.clock, deadline);
    this.step(member, { type: 'Tick' });
  }

  /**
   * Takes a durable snapshot of the applied state, and compacts the log except for `keep` entries.
   */
  compact(member: Member, keep: number): void {
    const { raft, disk, appliedIndex } = member;
    const lastIncludedTerm = raft?.log.termAt(appliedIndex);
    const known = raft?.snapshot?.lastIncludedIndex ?? 0;
    if (raft === null || lastIncludedTerm === undefined || appliedIndex <= known) return;
    const { index, configuration } = raft.configurationAt(appliedIndex);
    const data = bytes.encode(JSON.stringify(member.applied));
    const id = `n${member.id}-${member.boot}-${appliedIndex}`;
    member.kept.set(id, data);
    const snapshot: SnapshotMetadata = {
      id,
      lastIncludedIndex: appliedIndex,
      lastIncludedTerm,
      configuration,
      configurationIndex: index,
      size: data.length,
      checksum: 0,
    };
    disk.snapshot = snapshot;
    disk.entries = disk.entries.filter((entry) => entry.index > appliedIndex - keep);
    this.step(member, { type: 'Compact', snapshot, keep });
  }

  #load(member: Member, snapshot: SnapshotMetadata | null): void {
    const stored = snapshot === null ? undefined : member.kept.get(snapshot.id);
    member.applied = stored === undefined ? [] : (JSON.parse(text.decode(stored)) as string[]);
    member.appliedIndex = snapshot?.lastIncludedIndex ?? 0;
    member.delivered = member.delivered.filter((entry) => entry.index > member.appliedIndex);
  }
}

function landPersist(member: Member, persist: Persist): void {
  const { disk } = member;
  if (persist.snapshot !== null) {
    disk.snapshot = persist.snapshot;
    disk.entries = [];
  }
  const { truncateFrom } = persist;
  if (truncateFrom > 0) disk.entries = disk.entries.filter(({ index }) => index < truncateFrom);
  disk.entries.push(...persist.entries);
  disk.hardState = persist.hardState;
}

function landChunk(member: Member, { snapshot, offset, data }: SnapshotChunk): void {
  if (offset === 0 || member.incoming === null) member.incoming = new Uint8Array(snapshot.size);
  // If the core mixes an abandoned snapshot's bytes into the next one's file, the content shows it.
  member.incoming.set(data.subarray(0, Math.max(0, member.incoming.length - offset)), offset);
  if (offset + data.length === snapshot.size) member.kept.set(snapshot.id, member.incoming);
}

/** True if the disk holds entry `index` of `term`, in its log or its snapshot. */
export function holds(disk: Disk, index: number, term: number): boolean {
  if (disk.snapshot !== null && index <= disk.snapshot.lastIncludedIndex) return true;
  return disk.entries.some((entry) => entry.index === index && entry.term === term);
}
