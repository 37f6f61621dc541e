/** A Raft core with a minimal driver. `#step` shows what happens to each effect. */

import {
  type Entry,
  type Message,
  memberOf,
  type PeerMessage,
  Raft,
  type RaftConfig,
  type Recovered,
  type SnapshotMetadata,
} from 'seedraft/core';
import type { Flight } from '../engine/link.ts';
import { Process } from '../engine/process.ts';
import type { CrashFate, MemberView } from '../plan/observer.ts';
import { settingsAt } from '../plan/settings.ts';
import { EventKind } from '../time/choices.ts';
import type { Clock } from '../time/clock.ts';
import { BareDisk, type Input } from './disk.ts';
import type { BareWorld } from './world.ts';

/** There is no state machine, so every state has the same digest and the same snapshot bytes. */
const DIGEST = { hi: 0, lo: 0 };
const SNAPSHOT = new Uint8Array(100);

export class BareMember extends Process implements MemberView {
  readonly incarnation = '';
  readonly replica = null;
  readonly metDamage = false;
  readonly diskFaults = 'none';
  readonly disk: BareDisk;
  raft: Raft | null = null;
  settings: RaftConfig;
  readonly #world: BareWorld;
  readonly #snapshotEvery: number;
  /** The last index in this member's newest snapshot, which may not be durable yet. */
  #snapshotIndex = 0;
  /**
   * With lease reads, a member promises its leader not to vote for others for an election timeout.
   * This is the longest such timeout that the member has had in any of its boots.
   */
  #promised = 0;

  constructor(world: BareWorld, id: number, time: Clock, stored: Recovered) {
    super(world, id, `n${id}`, time);
    this.#world = world;
    this.#snapshotEvery = world.plan.snapshot.everyEntries;
    this.settings = world.plan.raft;
    this.disk = new BareDisk(world, this, stored);
  }

  get isRunning(): boolean {
    return this.raft !== null;
  }
  get status(): MemberView['status'] {
    if (this.raft === null) return 'down';
    return this.pauses > 0 ? 'paused' : 'up';
  }
  get deadline(): number {
    return this.raft!.deadline;
  }

  boot(): void {
    const [world, { id, epoch, incarnation }] = [this.#world, this];
    world.executed(EventKind.Boot, id, 0, epoch);
    const config = settingsAt(world.plan, id, epoch).raft;
    const core = this.disk.recover(this.#promised);
    if (config.leaseReads) this.#promised = Math.max(this.#promised, config.electionTimeoutMin);
    this.settings = config;
    this.#snapshotIndex = core.applied;

    const seed = world.randomness.words('boot', id, epoch);
    world.acting = this;
    this.raft = new Raft({ id, config, recovered: core, seed, at: this.clock() });
    world.acting = null;
    for (const observer of world.observers.boot) observer.onBoot(this, { core, incarnation });
    this.arm();
  }

  crash(fate: CrashFate): void {
    this.raft = null;
    this.stopped();
    this.disk.crash(fate);
    for (const observer of this.#world.observers.crash) observer.onCrash(this);
    this.#world.load.abandon(this);
  }

  /**
   * Delivers a request to this member as an event. The request waits while the member is paused.
   */
  request(input: Input): void {
    if (this.isRunning) this.input(EventKind.Operator, this.id, 0, input);
  }

  protected take(kind: number, _from: number, _ordinal: number, item: unknown): void {
    const at = this.clock();
    if (kind === EventKind.Deliver) this.#receive(at, item as Flight);
    else this.#step(kind === EventKind.Tick ? { type: 'Tick', at } : (item as Input)(at));
  }

  protected takeTogether(): never {
    throw new Error('bare cores do not work in turns');
  }

  #receive(at: number, flight: Flight): void {
    const rpc = flight.message as PeerMessage;
    this.#world.network.recycle(flight);
    // Ignore replies from a removed member, as a production member does. Such a reply could depose
    // the leader (rule S15).
    if (!memberOf(this.raft!.configuration, rpc.from) && rpc.type.endsWith('Reply')) return;
    this.#step({ type: 'Receive', at, rpc });
  }

  #step(message: Message): void {
    const { observers, network, load } = this.#world;
    const effects = this.raft!.step(message);
    for (const observer of observers.step) observer.onStep(this, message, effects);

    // The core's empty lists are frozen, which would make `for of` slow.
    const { messages, persist, snapshotChunk, commits, replies, events } = effects;
    for (let n = 0; n < messages.length; n += 1)
      network.sendPeer(this.id, this.incarnation, withBytes(messages[n]!));
    if (persist !== null) this.disk.persist(persist);
    if (snapshotChunk !== null) this.disk.storeChunk(snapshotChunk);
    if (persist?.snapshot) this.#restore(message.at, persist.snapshot);
    if (commits.length > 0) this.#apply(message.at, commits);
    for (let n = 0; n < replies.length; n += 1) load.answer(this, replies[n]!);
    for (let n = 0; n < events.length; n += 1)
      if (events[n]!.type === 'SnapshotNeeded') this.takeSnapshot();
  }

  #restore(at: number, snapshot: SnapshotMetadata): void {
    for (const observer of this.#world.observers.restore)
      observer.onRestore(this, snapshot, DIGEST);
    this.#snapshotIndex = snapshot.lastIncludedIndex;
    this.#applied(at, snapshot.lastIncludedIndex);
  }

  #apply(at: number, entries: readonly Entry[]): void {
    for (const entry of entries)
      for (const observer of this.#world.observers.apply)
        observer.onApply(this, entry, null, DIGEST);
    this.#applied(at, entries[entries.length - 1]!.index);
  }

  #applied(at: number, index: number): void {
    this.#step({ type: 'Applied', at, index });
    this.#world.load.serveReads(this);
    if (index >= this.#snapshotIndex + this.#snapshotEvery) this.takeSnapshot();
  }

  takeSnapshot(): void {
    if (this.raft === null || this.raft.lastApplied <= this.#snapshotIndex) return;
    const snapshot = this.raft.snapshotMetadata(SNAPSHOT.length);
    // A newly added member has no configuration to put into a snapshot until it has applied a
    // configuration entry (S19).
    if (snapshot.configuration.members.length === 0) return;
    this.#snapshotIndex = snapshot.lastIncludedIndex;
    this.disk.storeSnapshot(snapshot);
  }
}

/** The core only says which part of a snapshot to send. The driver must add the bytes. */
const withBytes = (rpc: PeerMessage): PeerMessage =>
  rpc.type === 'InstallSnapshot' ? { ...rpc, data: SNAPSHOT.subarray(0, rpc.length) } : rpc;
