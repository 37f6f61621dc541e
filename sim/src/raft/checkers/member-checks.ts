/**
 * All checks of one member that need more than the steps of its core. The member (../member.ts)
 * reports its inputs and outputs here, and this class tells each checker what concerns it.
 */

import type {
  ChangeMembership,
  Effects,
  Index,
  Message,
  SnapshotMetadata,
} from '../../../../packages/core/src/index.ts';
import type {
  AskedRequest,
  ClientReply,
  MemberMessage,
  RecoveredMember,
} from '../../../../packages/replica/src/index.ts';
import type { MemberConnections, Submission } from '../../clients/connection.ts';
import type { ChangesByIndex } from '../../properties/watch-oracle.ts';
import { EventKind } from '../../time/choices.ts';
import { msg } from '../../violations/text.ts';
import { Violation, violated } from '../../violations/violation.ts';
import type { Order, SimMember } from '../member.ts';
import type { MemberHost } from '../member-host.ts';
import type { World } from '../world.ts';
import { checkFloor } from './floor.ts';
import { GuardedChanges } from './guarded-changes.ts';
import { checkHandshakeFrames } from './handshake.ts';
import { Limits } from './limits.ts';
import { MemberProgressRules } from './member-progress-rules.ts';
import { checkOrderedChange } from './ordered-changes.ts';
import { ReadWork } from './read-work.ts';
import { SnapshotAudit } from './snapshot-audit.ts';
import { StateAudit } from './state-audit.ts';
import { versionOf } from './stop-rules.ts';
import { WakeUps } from './wake-ups.ts';
import { WatchAge } from './watch-age.ts';
import { WrongState } from './wrong-state.ts';

export class MemberChecks {
  readonly #member: SimMember;
  readonly #world: World;
  readonly #connections: MemberConnections;
  /** The member's open requests, by their ids. */
  readonly #requests: ReadonlyMap<number, Submission | Order>;
  readonly readWork: ReadWork;
  readonly wrongState: WrongState;
  /** In this boot: whether a snapshot has failed, and the end of the log if the state left the disk. */
  hasSnapshotFailed = false;
  indexOfMove: Index = 0;
  /** The newest snapshot that the member has taken itself, and the version of the machine in it. */
  #taken: { readonly id: string; readonly version: number } | null = null;
  // Each boot gets new ones of these. The last three stay null in a run that does not need them.
  #progressRules: MemberProgressRules | null = null;
  #limits: Limits | null = null;
  #snapshotAudit: SnapshotAudit | null = null;
  #guardedChanges: GuardedChanges | null = null;
  #stateAudit: StateAudit | null = null;
  #wakeUps: WakeUps | null = null;
  #watchAge: WatchAge | null = null;

  constructor(
    member: SimMember,
    world: World,
    connections: MemberConnections,
    requests: ReadonlyMap<number, Submission | Order>,
  ) {
    this.#member = member;
    this.#world = world;
    this.#connections = connections;
    this.#requests = requests;
    this.readWork = new ReadWork(member);
    this.wrongState = new WrongState(member, world);
  }

  /** Whether the write that installs a received snapshot is under way. */
  get isInstalling(): boolean {
    return this.#snapshotAudit!.isInstalling;
  }

  /** The version of the machine in the member's snapshot; Infinity if it has not taken that itself. */
  get snapshotVersion(): number {
    const { snapshot } = this.#member.raft!;
    if (snapshot === null) return 1;
    return snapshot.id === this.#taken?.id ? this.#taken.version : Infinity;
  }

  /** False while the member cannot tell the configuration that a snapshot must hold. */
  get hasConfiguration(): boolean {
    return !this.#progressRules!.lacksConfiguration(this.#member.replica!);
  }

  get holdsChange(): boolean {
    return this.#guardedChanges!.isWaiting;
  }

  // --- boots

  beginBoot(host: MemberHost | null, recovered: RecoveredMember): void {
    const member = this.#member;
    const { plan, rules } = this.#world;
    const isOn = (rule: string): boolean => rules?.includes(rule) ?? true;
    const isWatched = host !== null || (plan.workload.watchers ?? 0) > 0;
    this.#progressRules = new MemberProgressRules(member, plan);
    this.wrongState.onBoot();
    this.hasSnapshotFailed = false;
    const isMoving = recovered.rows !== undefined && !member.rows?.isUsed;
    this.indexOfMove = isMoving ? member.raft!.log.lastIndex : 0;
    this.#limits = new Limits(member, this.#world.roster.members, plan);
    this.#snapshotAudit = new SnapshotAudit(member, plan);
    this.#stateAudit = isOn('S22') ? new StateAudit(member) : null;
    this.#guardedChanges = new GuardedChanges(member, isOn('S23'));
    this.#wakeUps = isOn('S23') ? new WakeUps(member, host, this.#guardedChanges) : null;
    this.#watchAge = isOn('S23') && isWatched ? new WatchAge(member) : null;
  }

  afterBoot(): void {
    const { id, incarnation, boots } = this.#member;
    if (this.#world.plan.bytes) checkHandshakeFrames(id, incarnation, boots);
  }

  // --- inputs

  /** Called before the replica gets an input. */
  beforeInput(at: number, kind: number, ordinal: number, item: unknown): void {
    const { store, rows, diskFaultState } = this.#member;
    switch (kind) {
      case EventKind.Tick:
        this.readWork.beforeTick(at);
        return;
      case EventKind.Persisted:
        store!.persisted(ordinal);
        return;
      case EventKind.PersistFailed:
        diskFaultState.failed(item as string, 'log');
        return;
      case EventKind.SnapshotWritten:
        store!.written(item as string);
        return;
      case EventKind.SnapshotSealed:
        store!.sealed(item as string);
        return;
      case EventKind.SnapshotRead:
        store!.read((item as { id: string }).id);
        return;
      case EventKind.SnapshotFailed: {
        const { id, code } = item as { id: string; code: string };
        diskFaultState.failed(code);
        store!.failed(id);
        this.hasSnapshotFailed = true;
        this.#snapshotAudit!.onFailed(id, code);
        this.#progressRules!.snapshotFailed(this.#member.replica!);
        return;
      }
      case EventKind.EntriesRead:
        store!.read(null);
        return;
      case EventKind.RowsRead:
      case EventKind.RowsWritten:
        rows!.answered(ordinal);
        return;
      case EventKind.RowsFailed:
        rows!.answered(ordinal);
        diskFaultState.failed(item as string, 'rows');
        return;
      case EventKind.BootstrapFailed:
        diskFaultState.failed(item as string);
        return;
    }
  }

  /** Called when the replica has handled an input. */
  afterInput(kind: number, ordinal: number): void {
    const member = this.#member;
    if (kind === EventKind.Tick) this.#progressRules!.check(member.replica!, this.#requests);
    else if (kind === EventKind.RowsWritten) member.diskFaultState.written('rows');
    else if (kind === EventKind.Persisted) {
      member.diskFaultState.written('log');
      this.#snapshotAudit!.onPersisted(ordinal);
    }
  }

  /** Called when the member has done all that it will do before its next input. */
  onIdle(at: number): void {
    this.readWork.afterInput();
    this.wrongState.onIdle();
    this.#wakeUps?.check(at, this.#member.replica?.whyWrong != null || this.isInstalling);
    this.#watchAge?.check(this.#connections);
    this.#stateAudit?.checkIfDue();
  }

  onReceive(message: MemberMessage): void {
    if (message.type === 'StateDigest' && message.check === 'failed') this.#member.rows?.wanted();
    else if (message.type === 'InstallSnapshot') this.wrongState.onChunk(message);
    else if (message.type === 'FetchSnapshot') this.#snapshotAudit!.onFetch();
    else if (message.type === 'ForwardProposal') this.#limits!.memory.onArrived(message);
  }

  /** Whether these writes may have to wait for memory. */
  mayLackMemory(writes: Iterable<AskedRequest['request']>): boolean {
    return this.#limits!.memory.mayLack(writes);
  }

  /** Called when a request has been added to the open ones. */
  onRequest(requestId: number, asked: Submission | Order): void {
    this.#wakeUps?.asked(requestId, asked);
    if (asked.request.type === 'ChangeMembership')
      this.#guardedChanges!.asked(requestId, asked.request);
    this.#limits!.asked(requestId, asked.request, this.#requests.size);
    if (!('client' in asked) && asked.request.type === 'Capture') this.#member.rows?.wanted();
  }

  // --- outputs

  onSend(message: MemberMessage): void {
    if (message.type === 'InstallSnapshot' && !message.term)
      this.#snapshotAudit!.onSend(message.snapshot);
    if (message.type === 'InstallSnapshot') this.wrongState.onSendChunk(message);
    if (message.type === 'StateDigest') this.wrongState.onSend(message);
    if (message.to === 0)
      throw violated('S22.output', msg`${this.#member} sends ${message.type} without a receiver`);
  }

  /** Called while the request still counts as open. */
  onReply(requestId: number, reply: ClientReply): void {
    const member = this.#member;
    const asked = this.#requests.get(requestId);
    if (asked === undefined)
      throw violated(
        'S22.output',
        msg`${member} answers request ${requestId}, which it never received or has already answered`,
      );

    if ('client' in asked) this.readWork.onReply(asked, reply);
    this.wrongState.onReply(asked.request as AskedRequest['request'], reply);
    this.#limits!.answered(requestId, reply, this.#requests.size);
    this.#wakeUps?.answered(requestId);
    this.#guardedChanges!.answered(requestId);
    if (member.rows?.isUsed && reply.type === 'Ok' && asked.request.type === 'Capture')
      member.rows.backupBegan();
  }

  onStep(message: Message, effects: Effects): void {
    const { messages } = effects;
    for (let n = 0; n < messages.length; n += 1) {
      const sent = messages[n]!;
      if (sent.type !== 'InstallSnapshot') continue;
      this.#member.rows?.wanted();
      this.#snapshotAudit!.onSendToFollower(sent);
    }
    if (message.type === 'Receive') this.#snapshotAudit!.onReceive(message.rpc);
    this.#snapshotAudit?.onStep(effects);
    this.#wakeUps?.onStep(message, effects);
    this.#watchAge?.onStep(message);
    this.#guardedChanges?.onStep(message);
    this.wrongState.onStep(message, effects);
    this.#member.stopping?.rules.onStep(message);
    checkFloor(this.#member, effects);
    if (message.type === 'ChangeMembership') this.#checkChange(message);
    this.#limits!.onStep(message, effects);
  }

  #checkChange(change: ChangeMembership): void {
    const requests = [...this.#requests.values()].map(({ request }) => request);
    const orders = requests.filter((request) => request.type === 'ChangeMembership');
    checkOrderedChange(this.#member, change, orders);
  }

  /** Called when the core has accepted a snapshot that the member took. */
  onSnapshot(id: string): void {
    this.#taken = { id, version: versionOf(this.#member) };
    this.#snapshotAudit!.onReplaced(id);
  }

  /** Called when a copy of an accepted state is durable. The core learns of it after the load. */
  onCopy(id: string): void {
    this.#snapshotAudit!.onReplaced(id);
  }

  onRestore(snapshot: SnapshotMetadata): void {
    this.wrongState.onRestore(snapshot);
    this.#stateAudit?.hurry();
  }

  onCorruption(): void {
    const member = this.#member;
    member.rows?.wanted();
    this.wrongState.onCorruption();
    if (member.diskFaultState.allowsStop || this.wrongState.hasSeen.corrupt) return;
    throw new Violation(
      'S19',
      msg`the rows of ${member} fail their check, although its disk is sound`,
    );
  }

  get isSnapshotDue(): boolean {
    return this.#progressRules!.isSnapshotDue(this.#member.replica!);
  }

  // --- the end of a run

  /** Checks what the member has sent to the watches of clients, in all its boots. */
  checkWatches(changes: ChangesByIndex): void {
    this.#connections.watches.check(changes);
  }

  /**
   * Compares what the disk holds with what the member needs. A busy disk is left out, since work in
   * progress may still free space. `isSettled` means that the member has been healthy for a while.
   */
  auditDisk(isSettled: boolean): void {
    const { disk, diskFaults, store, rows, raft } = this.#member;
    if (raft === null) return;
    this.#snapshotAudit!.check();
    this.#stateAudit?.check();
    const isBusy = !disk!.isIdle || rows?.isBusy || store!.isWritingSnapshot || this.isInstalling;
    if (diskFaults !== 'none' || isBusy) return;
    if (isSettled) this.#snapshotAudit!.checkAtRest();
    rows?.checkViews();
    disk!.audit?.(rows?.isUsed === true || raft.snapshot?.size === 0);
  }
}
