/**
 * The sequence of a graceful stop. Each step may take a share of the time that is left, so the stop
 * ends in time even if a disk, a peer, a client or the archive hangs.
 */
import type { MemberId } from '../../core/src/index.ts';
import type { Components } from './components.ts';
import { replaysUsersCode } from './contract/classes.ts';
import type { StopOrder, StopStep } from './contract/graceful-stop.ts';
import type { StateMachine } from './contract/ports.ts';

/** The share of the remaining time that each step may take. The rest is for closing the files. */
const STEP_SHARE = 0.4;
/** Effects leave half of the time to the other steps, or this many ms if that is less. */
const AFTER_EFFECTS = 5000;
/** The last snapshot may join one that began earlier, and entries may still wait to be applied. */
const SNAPSHOT_ATTEMPTS = 3;

type Parts = Pick<
  Components,
  'member' | 'peers' | 'snapshots' | 'clients' | 'archiver' | 'jump' | 'tables'
>;

/** A step that has begun, the condition that ends it, and its ms if they are not the usual share. */
type Waiting = readonly [step: StopStep, isOver: () => boolean, time?: number];

export class GracefulStop {
  /** When the current step is given up, on the local clock. */
  dueAt = Infinity;
  readonly #parts: Parts;
  readonly #machine: StateMachine;
  readonly #snapshotAtStart: string | undefined;
  #order: StopOrder | null = null;
  #steps: Iterator<Waiting, void> | null = null;
  #isStepOver: () => boolean = () => true;
  #isAlone = false;
  #isDrained = false;

  constructor(parts: Parts, machine: StateMachine) {
    this.#parts = parts;
    this.#machine = machine;
    this.#snapshotAtStart = parts.member.raft.snapshot?.id;
  }

  /** Only the first order counts. */
  begin(order: StopOrder): void {
    if (this.#order !== null) return;
    this.#order = order;
    this.#steps = this.#sequence();
  }

  onClientsDrained(): void {
    this.#isDrained = true;
  }

  /** Notes whether all other voters have died, as they do when all members stop together. */
  onPeerDown(peer: MemberId): void {
    if (this.#steps === null) return;
    const { peers } = this.#parts;
    const others = this.#otherVoters();
    this.#isAlone = others.length > 0 && !others.some((id) => id !== peer && peers.isConnected(id));
  }

  /** Begins the next step if the current one is over, or its time is up. */
  afterInput(): void {
    const { member } = this.#parts;
    while (this.#steps !== null && (this.#isStepOver() || member.now >= this.dueAt)) {
      const order = this.#order!;
      const { value: next } = this.#steps.next();
      if (next === undefined) {
        this.#steps = null;
        this.dueAt = Infinity;
        order.onStep('close');
        return;
      }
      this.#isStepOver = next[1];
      this.dueAt = member.now + Math.floor(next[2] ?? (order.deadline - member.now) * STEP_SHARE);
      order.onStep(next[0]);
    }
  }

  *#sequence(): Generator<Waiting, void> {
    const { member, snapshots, archiver, jump, tables } = this.#parts;
    const grace = tables?.grace;
    grace?.hold();
    if (grace?.hasWork) {
      const left = this.#order!.deadline - member.now;
      const time = Math.min(grace.length, Math.max(left / 2, left - AFTER_EFFECTS));
      yield ['effects', () => !grace.hasWork || this.#isAlone, time];
    }
    if (snapshots.isEndingMove) yield ['move', () => !snapshots.isEndingMove];
    if (member.isLeader && !jump.isPending && this.#otherVoters().length > 0)
      yield ['handover', this.#handOver()];
    yield ['drain', () => this.#isDrained];

    // The leader would go on committing entries, and the next steps would never catch up.
    member.isolate();
    if (this.#takesLastSnapshot()) yield ['snapshot', this.#takeLastSnapshot()];
    // All members may be stopping for a restore, which then needs their last entries.
    archiver?.flush();
    const isArchived = (): boolean => !archiver?.status(member.now)?.pendingEntries;
    if (!isArchived()) yield ['archive', isArchived];
  }

  #otherVoters(): MemberId[] {
    const { id: self, raft } = this.#parts.member;
    return raft.configuration.members
      .filter(({ id, role }) => role === 'voter' && id !== self)
      .map(({ id }) => id);
  }

  /** Spares the cluster an election timeout. Returns whether the attempt is over. */
  #handOver(): () => boolean {
    const { member, clients } = this.#parts;
    let isAnswered = false;
    const onAnswer = (): void => {
      isAnswered = true;
    };
    clients.admin.handOver(member.now, 0, onAnswer, null);
    return () => isAnswered || this.#isAlone;
  }

  /**
   * With a snapshot the next start replays nothing, so it may run corrected code. But the first
   * snapshot of a new version would end the way back to the old one, and stop a member that still
   * runs it.
   */
  #takesLastSnapshot(): boolean {
    const { member, peers, jump } = this.#parts;
    const { raft, state } = member;
    const { definedMachine, machineInfo } = this.#machine;
    if (!replaysUsersCode(this.#machine) || jump.isPending || state.awaitsRepair) return false;
    // No version of the code would rebuild a disputed state from the log.
    if (state.isDisputed) return true;
    if (definedMachine?.isUpgraded() && raft.snapshot?.id === this.#snapshotAtStart) return false;
    // A member that has not announced its machine may run the first version.
    const versionOf = (id: MemberId): number => peers.get(id)?.machine?.version ?? 1;
    return raft.configuration.members.every(
      ({ id }) => id === member.id || versionOf(id) >= (machineInfo?.version ?? 1),
    );
  }

  /** Returns whether the snapshot is durable, or has failed. */
  #takeLastSnapshot(): () => boolean {
    const { member, clients } = this.#parts;
    let isOver = false;
    const attempt = (left: number): void =>
      clients.admin.saveState((reply) => {
        isOver = reply.type !== 'Ok' || reply.index === member.state.index || left === 1;
        if (!isOver)
          member.put({ type: 'Action', at: member.now, action: () => attempt(left - 1) });
      });
    attempt(SNAPSHOT_ATTEMPTS);
    return () => isOver;
  }
}
