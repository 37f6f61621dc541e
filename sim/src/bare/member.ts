/** A Raft core with a minimal driver. `#step` shows what happens to each effect. */

import {
  type Entry,
  type Index,
  type Message,
  memberOf,
  type PeerMessage,
  Raft,
  type RaftConfig,
  type Recovered,
  type Reply,
  type SnapshotMetadata,
} from '../../../packages/core/src/index.ts';
import type { Flight } from '../engine/link.ts';
import { Process } from '../engine/process.ts';
import type { CrashFate, MemberView } from '../plan/observer.ts';
import { settingsAt } from '../plan/settings.ts';
import { EventKind } from '../time/choices.ts';
import type { Clock, Micros } from '../time/clock.ts';
import type { Stream } from '../time/random.ts';
import { msg } from '../violations/text.ts';
import { Violation } from '../violations/violation.ts';
import { BareDisk, type Input } from './disk.ts';
import type { BareWorld } from './world.ts';

/** There is no state machine, so every state has the same digest and the same snapshot bytes. */
const DIGEST = { hi: 0, lo: 0 };
const SNAPSHOT = new Uint8Array(100);

export class BareMember extends Process implements MemberView {
  readonly incarnation = '';
  readonly replica = null;
  readonly metDamage = false;
  readonly disk: BareDisk;
  diskFaults: MemberView['diskFaults'] = 'none';
  raft: Raft | null = null;
  settings: RaftConfig;
  /** After a rollback of its disk: the last lost index, until the member knows of the loss. */
  forgotten: Index = 0;
  readonly #world: BareWorld;
  readonly #random: Stream;
  /** The open requests: the load's id for each id that the core knows. */
  readonly #requests = new Map<number, number>();
  #applyDelay: Micros;
  #appliesUntil: Micros = 0;
  #isSnapshotLost = false;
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
    this.#random = world.randomness.own('driver', id, 0);
    this.#applyDelay = world.habits.applyDelay;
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
  get unanswered(): number {
    return this.#requests.size;
  }

  boot(): void {
    const [world, { id, epoch, incarnation }] = [this.#world, this];
    world.executed(EventKind.Boot, id, 0, epoch);
    const config = settingsAt(world.plan, id, epoch).raft;
    const core = this.disk.recover(this.#promised);
    if (config.leaseReads) this.#promised = Math.max(this.#promised, config.electionTimeoutMin);
    this.settings = config;
    this.#snapshotIndex = core.applied;
    this.#isSnapshotLost = false;
    world.atlas.recovered(id, Math.max(core.repairUntil, this.forgotten));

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
    this.#requests.clear();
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

  /** Registers a request that is about to be stepped, and returns its id for the core. */
  open(id: number): number {
    const own = this.#world.habits.ids.find((one) => !this.#requests.has(one)) ?? id;
    this.#requests.set(own, id);
    return own;
  }

  dropWaitingRequests(): void {
    this.forget(EventKind.Operator);
  }

  /** From now on the member is healthy: its disk and its state machine need at most `latency`. */
  heal(latency: Micros, drift: number): void {
    const { now } = this.#world;
    this.slowness = 0;
    this.pauses = 0;
    this.busyUntil = now;
    this.#applyDelay = Math.min(this.#applyDelay, latency);
    this.#appliesUntil = Math.min(this.#appliesUntil, now + latency);
    this.time.settle(now, drift);
    this.disk.heal(latency);
    this.rearm();
    this.resume();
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
    const effects = this.raft!.step(message);
    for (const observer of this.#world.observers.step) observer.onStep(this, message, effects);

    // The core's empty lists are frozen, which would make `for of` slow.
    const { messages, persist, snapshotChunk, commits, replies, events } = effects;
    for (let n = 0; n < messages.length; n += 1) this.#send(messages[n]!);
    if (persist !== null) this.disk.persist(persist);
    if (snapshotChunk !== null) this.disk.storeChunk(snapshotChunk, this.#failsSnapshot());
    if (persist?.snapshot) this.#restore(message.at, persist.snapshot);
    if (commits.length > 0) this.#apply(message.at, commits);
    for (let n = 0; n < replies.length; n += 1) this.#answer(replies[n]!);
    for (let n = 0; n < events.length; n += 1)
      if (events[n]!.type === 'SnapshotNeeded') this.takeSnapshot();
    if (message.type === 'Applied') this.#applied(message.index);
  }

  /** The core only says which part of a snapshot to send. The driver must add the bytes. */
  #send(rpc: PeerMessage): void {
    const world = this.#world;
    if (rpc.type !== 'InstallSnapshot') {
      world.network.sendPeer(this.id, this.incarnation, rpc);
      return;
    }
    const snapshotId = rpc.snapshot.id;
    const isDropped = world.habits.dropsOldSnapshots && snapshotId !== this.raft!.snapshot?.id;
    if (!isDropped && !this.#failsSnapshot()) {
      const data = SNAPSHOT.subarray(0, rpc.length);
      world.network.sendPeer(this.id, this.incarnation, { ...rpc, data });
      return;
    }
    if (!isDropped) this.diskFaults = 'damaged';
    world.completed(this, EventKind.SnapshotFailed, rpc.offset, (at: number): Message => {
      this.#isSnapshotLost ||= snapshotId === this.raft!.snapshot?.id;
      return { type: 'SnapshotUnavailable', at, snapshotId };
    });
  }

  #failsSnapshot(): boolean {
    const { isHealing, habits } = this.#world;
    return !isHealing && this.#random.chance(habits.snapshotFailures);
  }

  #answer({ id, result }: Reply): void {
    const request = this.#requests.get(id);
    if (request === undefined)
      throw new Violation(
        'S23',
        msg`${this} answers request ${id}, which it never received or has already answered`,
      );
    this.#requests.delete(id);
    this.#world.load.answer(this, request, result);
  }

  #restore(at: number, snapshot: SnapshotMetadata): void {
    this.#snapshotIndex = snapshot.lastIncludedIndex;
    this.#execute(at, snapshot.lastIncludedIndex, () => {
      for (const observer of this.#world.observers.restore)
        observer.onRestore(this, snapshot, DIGEST);
    });
  }

  #apply(at: number, entries: readonly Entry[]): void {
    this.#execute(at, entries[entries.length - 1]!.index, () => {
      for (const entry of entries)
        for (const observer of this.#world.observers.apply)
          observer.onApply(this, entry, null, DIGEST);
    });
  }

  /** Does the state machine's work up to `index`, at once or after the work before it. */
  #execute(now: number, index: Index, work: () => void): void {
    const world = this.#world;
    const input: Input = (at) => {
      work();
      return { type: 'Applied', at, index };
    };
    if (world.habits.applyDelay === 0) {
      this.#step(input(now));
      return;
    }
    const delay = this.#random.between(0, this.#applyDelay);
    this.#appliesUntil = Math.max(this.#appliesUntil, world.now + delay);
    world.scheduleDisk(this, this.#appliesUntil - world.now, () =>
      world.completed(this, EventKind.RowsWritten, index, input),
    );
  }

  #applied(index: Index): void {
    this.#world.load.serveReads(this);
    // This driver keeps no entries for a follower that loads a snapshot, so under steady writes
    // that follower would need one snapshot after another.
    const isDue = !this.#world.isHealing && index >= this.#snapshotIndex + this.#snapshotEvery;
    if (isDue || this.#isSnapshotLost || this.#world.isCompacting) this.takeSnapshot();
  }

  takeSnapshot(): void {
    const { raft } = this;
    // A lost snapshot is taken again, even if nothing was applied since.
    if (raft === null || raft.lastApplied < this.#snapshotIndex + Number(!this.#isSnapshotLost))
      return;
    const snapshot = raft.snapshotMetadata(SNAPSHOT.length);
    // A newly added member has no configuration to put into a snapshot until it has applied a
    // configuration entry (S19).
    if (snapshot.configuration.members.length === 0) return;
    this.#snapshotIndex = snapshot.lastIncludedIndex;
    this.#isSnapshotLost = false;
    const { isCompacting, plan } = this.#world;
    this.disk.storeSnapshot(snapshot, isCompacting ? 0 : plan.snapshot.keep);
  }
}
