/**
 * The replica's single loop: it handles one input at a time, steps the core, and carries out each
 * step's effects (persist, send, answer, apply).
 *
 * An input that arrives while another is being handled (from a port that answers at once, or a
 * client that sends again from within its reply) is queued, so nothing is re-entered.
 */

import type {
  Effects,
  Message,
  PeerMessage,
  Persist,
  Propose,
  Receive,
  Reply,
  Tick,
} from '../../core/src/index.ts';
import type { Applier } from './applier.ts';
import type { Forwarded } from './clients/command-window.ts';
import { followLeadersTime, restampForwarded, restampOwn } from './clients/timestamps.ts';
import type { Components } from './components.ts';
import { stoppedBefore, writeFailed } from './contract/stopped.ts';
import type { Input, Member } from './member.ts';
import type { EarlyProposal } from './membership/early-proposals.ts';
import type { StateOnDisk } from './rows/state-on-disk.ts';

export class Loop {
  readonly #components: Components;
  readonly #member: Member;
  readonly #applier: Applier;
  #isBusy = false;
  /** What the core was last told. */
  #isFit = true;
  #isBusyWithEffects = false;
  /** The error that ended the loop, which then stays busy for ever. */
  #fatalError: unknown = null;

  constructor(components: Components, applier: Applier) {
    this.#components = components;
    this.#member = components.member;
    this.#applier = applier;
    const { window } = components.clients;
    if (window !== null) window.append = (input, bytes): void => this.#append(input, bytes);
    components.tables?.connect(
      { step: (message) => this.#step(message), reply: (reply) => this.#onReply(reply) },
      components.clients.queries.tableReads!,
    );
  }

  /** Handles an input and all that follow from it, or queues it if the loop is running. */
  enter(input: Input): void {
    const { id, inbox, state } = this.#member;
    if (this.#isBusy) {
      if (this.#fatalError !== null) throw stoppedBefore(id, this.#fatalError);
      inbox.push(input);
      return;
    }

    this.#isBusy = true;
    try {
      this.#handle(input);
      do {
        for (let i = 0; i < inbox.length; i += 1) this.#handle(inbox[i]!);
        // Faster than setting the length, which calls into V8's runtime on this hot path.
        while (inbox.length > 0) inbox.pop();
        this.#components.tables?.runUserCode();
      } while (inbox.length > 0);
      if (state.disk !== null) this.#saveAndPrefetch(state.disk);
    } catch (thrown) {
      this.#fatalError = thrown;
      throw thrown;
    }
    this.#isBusy = false;
  }

  /** Runs `action` as an input, so never in the middle of another one. */
  run(at: number, action: () => void): void {
    this.enter({ type: 'Action', at, action });
  }

  #handle(input: Input): void {
    const { member, tables, lag, verdicts, early, acceptOrder, stop } = this.#components;
    if (input.at > member.now) member.now = input.at;
    const isTaken = (input.type === 'Propose' || input.type === 'Receive') && this.#defers(input);
    if (!isTaken) this.#dispatch(input);
    tables?.afterInput();
    lag.afterInput(input);
    verdicts.afterInput();
    acceptOrder.afterInput();
    stop.afterInput();
    if (!early.areReleased()) return;
    for (const one of early.takeAll())
      this.#handle(one.type === 'Propose' ? restampOwn(member, one) : { ...one, at: member.now });
  }

  /** Whether the input is a proposal that now waits, for the raise of the level or its evaluation. */
  #defers(input: Propose | Receive): boolean {
    const { early, raiseLevel, tables } = this.#components;
    if (input.type === 'Propose' && raiseLevel.isOwn(input)) return false;
    return early.takes(input) || tables?.takes(input) === true;
  }

  #refuseEarly(at: number, refused: readonly EarlyProposal[]): void {
    const { member } = this.#components;
    const result = { outcome: 'rejected', code: 'NOT_READY', leader: member.id } as const;
    for (const overdue of refused) {
      if (overdue.type === 'Propose')
        for (const { id } of overdue.proposals)
          this.#onReply({ type: 'ProposalReply', id, result });
      else this.#step({ type: 'Receive', at, rpc: { ...overdue.rpc, refusal: result.code } });
    }
  }

  #dispatch(input: Input): void {
    const { member, clients, snapshots, tasks } = this.#components;
    switch (input.type) {
      case 'Receive':
        if (input.rpc.type === 'TimeoutNow') this.#reportFitness(input.at);
        this.#noteAnswer(input);
        if (input.rpc.type !== 'ForwardProposal') this.#step(input);
        else if (clients.window === null || !member.isLeader) this.#append(input as Forwarded, 0);
        else clients.window.forward(input as Forwarded);
        break;
      case 'Request':
        clients.ask(input.at, input.asked);
        break;
      case 'Action':
        input.action();
        break;
      case 'PersistFailed':
        if (input.code !== 'NO_SPACE') throw writeFailed(member.id, input.code);
        tasks.writes.failed(input.at);
        this.#step(input);
        clients.onFullDisk();
        this.#refuseEarly(input.at, this.#components.early.takeAll());
        if (this.#components.tables !== null) member.state.watches.loseAll();
        break;
      case 'Persisted':
        tasks.writes.done(input.seq);
        this.#step(input);
        if (snapshots.persisted(input.seq)) this.#applier.onRestored();
        break;
      case 'SnapshotWritten':
        snapshots.written(input.id, input.offset);
        break;
      case 'SnapshotStored':
        this.#step(input);
        if (input.complete) snapshots.receiver.end();
        break;
      case 'Tick':
        this.#tick(input);
        break;
      default:
        this.#step(input);
    }
  }

  /**
   * Tells the core whether the state can serve. It needs that only for a tick and for an offer of
   * the lead. A leader's backlog does not count, since its load would follow it to the next leader.
   */
  #reportFitness(at: number): void {
    const { member, snapshots, jump, lag, tables } = this.#components;
    // A jump installs a snapshot of the state that the member has already.
    const isRestoring = !snapshots.isReady && !jump.isPending;
    const isFit = !member.state.isWrong && !isRestoring && (member.isLeader || !lag.hasBacklog);
    const isBusy = tables?.grace.isBusy === true;
    if (isFit === this.#isFit && isBusy === this.#isBusyWithEffects) return;
    this.#isFit = isFit;
    this.#isBusyWithEffects = isBusy;
    this.#step({ type: 'Fitness', at, isFit, ...(isBusy && { isBusy }) });
  }

  /** Tells those who wait for a follower how far it has got. */
  #noteAnswer({ rpc, at }: Receive): void {
    const { member, snapshots, tasks } = this.#components;
    if (rpc.type === 'AppendEntriesReply') {
      if (rpc.matchIndex >= member.raft.commitIndex) tasks.tickEntries.onPeerCaughtUp(at, rpc.from);
    } else if (rpc.type === 'InstallSnapshotReply')
      snapshots.sender.noteStored(rpc.from, rpc.snapshotId, rpc.offset);
    else if (rpc.type === 'Receipt') snapshots.sender.noteArriving(rpc.from);
  }

  /**
   * Passes a forwarded proposal to the core, and marks it if that must reject it. Only the core
   * knows if it is a duplicate.
   */
  #append(given: Forwarded, mostBytes: number): void {
    const { member, jump, limits } = this.#components;
    const input = restampForwarded(member, given) as Forwarded;
    let { refusal } = given.rpc;
    if (jump.isPending || member.state.isWrong) refusal ??= 'NOT_READY';
    else if (limits.refuses(input.rpc, mostBytes)) refusal ??= 'LOG_LIMIT';
    this.#step(refusal === undefined ? input : { ...input, rpc: { ...input.rpc, refusal } });
  }

  #saveAndPrefetch({ lookahead }: StateOnDisk): void {
    const { state, raft, now } = this.#member;
    state.save(now);
    if (this.#components.snapshots.isReady) lookahead.advance(raft.log, state.index);
  }

  #tick(input: Tick): void {
    const { bootstrap, tasks, comparison, replacement, tables, archiver } = this.#components;
    this.#components.clients.queries.runDue(input.at);
    if (bootstrap.isUnderWay) {
      if (bootstrap.dueAt <= input.at) bootstrap.introduce(input.at);
      return;
    }
    this.#reportFitness(input.at);
    this.#step(input);
    this.#applier.runDue();
    tasks.runDue(input.at);
    this.#refuseEarly(input.at, this.#components.early.takeOverdue(input.at));
    this.#components.clients.admin.guard.runDue(input.at);
    this.#components.acceptOrder.runDue(input.at);
    comparison.runDue(input.at);
    replacement.runDue(input.at);
    tables?.runDue(input.at);
    archiver?.runDue(input.at);
  }

  /**
   * Carries out one step of the core. Replies come before commits, because a reply names the index
   * whose result it waits for.
   */
  #step(message: Message): void {
    const { member, snapshots, clients } = this.#components;
    let effects: Effects;
    try {
      effects = member.raft.step(message);
    } catch (thrown) {
      member.tracer?.onFailedStep?.(message);
      throw thrown;
    }
    member.tracer?.onStep?.(message, effects);

    const { persist, messages, snapshotChunk, replies, commits, events } = effects;
    if (persist !== null) this.#persist(persist, message.at);
    if (events.length > 0 && events.some(({ type }) => type === 'LinksOverloaded'))
      member.transport.discard();
    for (let i = 0; i < messages.length; i += 1) this.#send(messages[i]!);
    if (snapshotChunk !== null) snapshots.receiver.store(snapshotChunk);
    for (let i = 0; i < replies.length; i += 1) this.#onReply(replies[i]!);
    if (commits.length > 0) this.#applier.commit(commits);
    if (events.length > 0) this.#onEvents(events);

    if (member.raft.leader === 0) clients.failUncommittedRequests();
    if (member.state.isBootstrapDoubted && member.hasInitialConfiguration) this.#trustBootstrap();
  }

  #trustBootstrap(): void {
    const { state } = this.#member;
    state.isBootstrapDoubted = false;
    if (state.isComplete && this.#components.snapshots.isReady) this.#applier.onStateChanged();
  }

  #persist(write: Persist, at: number): void {
    const { member, snapshots, clients, tasks } = this.#components;
    if (!member.isLeader) followLeadersTime(member, write, at);
    if (write.snapshot !== null && snapshots.install(write.seq, write.snapshot)) {
      clients.admin.onSnapshotFailed('NOT_READY');
    }
    tasks.writes.issue(write);
  }

  #send(message: PeerMessage): void {
    const { member, snapshots } = this.#components;
    if (message.type === 'InstallSnapshot') snapshots.send(message);
    else if (message.type === 'AppendEntries' && message.stored)
      snapshots.compaction.sendStored(message);
    else member.transport.send(message);
  }

  #onReply(reply: Reply): void {
    const { tasks, clients, tables } = this.#components;
    if (tasks.ended(reply.id)) return;
    if (tables?.ended(reply.id, reply.result.outcome === 'rejected')) return;
    clients.onReply(reply);
  }

  #onEvents(events: Effects['events']): void {
    const { member, snapshots, tasks, jump, raiseLevel, clients } = this.#components;
    for (const event of events) {
      if (event.type === 'BecameRole') clients.window?.onRoleChanged();
      if (event.type === 'SnapshotNeeded') snapshots.want(event.reason);
      else if (event.type === 'BecameRole' || event.type === 'ConfigurationInForce') {
        tasks.incarnations.reconsider();
        jump.reconsider();
        raiseLevel.reconsider(member.now);
      }
    }
  }
}
