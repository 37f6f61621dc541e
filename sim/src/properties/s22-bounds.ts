/**
 * S22, bounds: the part that concerns the core. The other checks of S22 sit beside the code that
 * they observe; violations/checks.ts lists them all.
 *
 * A limit that fails under faults causes an outage under load. A single entry may always be
 * appended and sent, whatever its size. Any answer that proves that a follower has the snapshot
 * ends its transfer, since the answer meant for that purpose may be lost. Counted: AppendEntries
 * and InstallSnapshots that carry something.
 */

import {
  type AppendEntries,
  entrySize,
  type Index,
  InvariantError,
  type MemberId,
  type PeerMessage,
  type Persist,
  type Term,
} from '../../../packages/core/src/index.ts';
import { BOUNDS } from '../violations/bounds.ts';
import { BrokenRule, MachineFailure, MachineViolation } from '../violations/machine.ts';
import type { Text } from '../violations/text.ts';
import { msg, ref } from '../violations/text.ts';
import { Violation, violated } from '../violations/violation.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

/** Unanswered messages of a leader to one follower, oldest first: the last index of each. */
interface Window {
  term: Term;
  readonly ends: Index[];
  /** Last index of the snapshot that was sent last, or 0 if entries were sent since. */
  snapshot: Index;
  snapshotId: string;
  /** The highest match that the follower reported, since answers may overtake each other. */
  match: Index;
  /** The highest round that it answered. */
  round: number;
}

/** Held messages that are always allowed, for the commands of a few clients. */
const HELD_FOR_CLIENTS = 32;
/** Number of message types that may wait for one write, for each peer. */
const HELD_PER_PEER = 8;

export class Bounds extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S22',
    name: 'Bounds hold',
    definition:
      'Configured limits hold, resources stay bounded, frames arrive as they were sent, and no error escapes.',
    antecedent: 'AppendEntries with entries and InstallSnapshots sent',
    catches: [
      'FORWARDED-UNCOUNTED',
      'OWN-LIMIT-ONLY',
      'HEAP-UNLIMITED',
      'HEADROOM-IGNORED',
      'SPAN-KEPT',
      'DELETED-ROW-CACHED',
      'HASH-ORDER-KEPT',
      'FRAME',
      'HOLD-ALL',
      'JOINED-FRAMES',
      'LEVEL-GUESS',
      'SNAPSHOT-AGAIN',
      'COMPACT-ONCE',
      'TRANSACTION-AT-LIMIT',
      'SNAPSHOT-GIVEN-UP',
      'ORPHANED-GROUPS',
      'INHERITED-SNAPSHOT',
      'FAILED-SNAPSHOT-STAYS',
      'ABANDONED-BACKUP',
      'LOG-PINNED',
      'COMPACT-TO-PREVIOUS',
      'ROWS-AFTER-MOVE',
      'OVERTAKEN-SNAPSHOT',
      'SNAPSHOT-BESIDE-ROWS',
      'HALF-RECEIVED-STAYS',
      'ORPHANED-CHUNKS',
      'SENT-SNAPSHOT-STAYS',
      'TRUNCATION-AT-START',
    ],
  };
  readonly steps = ['Receive', 'Compact', 'SnapshotUnavailable', 'persist', 'events'] as const;
  readonly sends = ['AppendEntries', 'InstallSnapshot'] as const;
  readonly receives = ['AppendEntriesReply'] as const;
  /** The in-flight windows, by leader and then by follower. */
  readonly #windows: (Window | undefined)[][] = [];

  /**
   * By member: bytes appended since its log last became shorter, or -Infinity once it has asked for
   * a snapshot.
   */
  readonly #grown: number[] = [];
  /**
   * By member: the indexes of the forwarded proposals that it has not committed as the leader. If
   * it is deposed, it holds an answer to each until its new term is durable.
   */
  readonly #forwarded: Index[][] = [];
  /**
   * The memory bounds assume that clients wait for answers. They are not checked with `bare: true`,
   * where requests are sent without waiting.
   */
  readonly #boundsMemory = !this.ledger.world.plan.bare;

  onBoot({ id, forgotten, repairUntil }: MemberShadow): void {
    this.#grown[id] = 0;
    this.#forwarded[id] = [];
    // A damaged or rolled-back disk no longer has what its member acknowledged.
    if (forgotten === 0 && repairUntil === 0) return;
    for (const followers of this.#windows) {
      const window = followers?.[id];
      if (window !== undefined) window.match = 0;
    }
  }

  onPersist(step: CoreStep, persist: Persist): void {
    if (step.message.type !== 'Propose' || step.role !== 'leader') return;
    const { maxLogBytes, maxEntryBytes } = this.ledger.config;
    const { log } = step.raft;
    const first = persist.entries[0];
    if (first === undefined) return;

    for (const { index, data } of persist.entries) {
      if (data.length <= maxEntryBytes) continue;
      throw violated(
        'S22.limit',
        msg`${step.shadow} accepts a command of ${data.length} bytes at index ${ref.index(index)}, above the limit of ${maxEntryBytes}`,
      );
    }

    // A cheap test first: the log can be too long only if it would be with all entries at the
    // largest size.
    let bytes = 0;
    const max = (log.lastIndex - log.firstIndex + 1) * this.ledger.largestEntry;
    if (max <= maxLogBytes) return;

    for (let index = log.firstIndex; index < first.index; index += 1) {
      bytes += log.entryAt(index)?.data.length ?? 0;
    }
    if (bytes <= maxLogBytes) return;

    throw violated(
      'S22.limit',
      msg`${step.shadow} accepts a proposal with ${bytes} bytes in its uncompacted log, above the limit of ${maxLogBytes}`,
    );
  }

  onStep(step: CoreStep): void {
    const { shadow, message } = step;
    if (message.type === 'SnapshotUnavailable') {
      // After a failed read the leader probes, so it need not send entries at the next answer.
      for (const window of this.#windows[shadow.id] ?? [])
        if (window?.snapshotId === message.snapshotId) window.snapshot = 0;
    }
    this.#checkGrowth(step);
    if (this.#boundsMemory) this.#checkHeld(step);
  }

  #checkHeld({ shadow, raft, message, effects }: CoreStep): void {
    if (message.type !== 'Receive') return;
    this.#forwarded[shadow.id] ??= [];
    const forwarded = this.#forwarded[shadow.id]!;
    if (raft.role === 'leader') {
      if (message.rpc.type === 'ForwardProposal' && effects.persist !== null)
        forwarded.push(raft.log.lastIndex);
      while (forwarded.length > 0 && forwarded[0]! <= raft.commitIndex) forwarded.shift();
    } else if (raft.heldMessages === 0) forwarded.length = 0;

    if (raft.heldMessages <= HELD_FOR_CLIENTS) return;
    const forPeers = HELD_PER_PEER * this.ledger.memberCount * (shadow.pending.length + 1);
    const max = HELD_FOR_CLIENTS + forPeers + forwarded.length;
    if (raft.heldMessages <= max) return;
    throw violated(
      'S22.memory',
      msg`${shadow} holds back ${raft.heldMessages} messages for ${shadow.pending.length} writes in progress, above the limit of ${max}`,
    );
  }

  /** Only a leader can refuse entries, so every member must ask for a snapshot in time. */
  #checkGrowth({ shadow, message, effects }: CoreStep): void {
    const { persist, events } = effects;
    if (message.type === 'Compact' || persist?.snapshot) this.#grown[shadow.id] = 0;
    let grown = this.#grown[shadow.id]!;
    if (persist !== null) {
      if (persist.truncateFrom > 0) grown = Math.min(0, grown);
      const { entries } = persist;
      for (let n = 0; n < entries.length; n += 1) grown += entrySize(entries[n]!);
    }

    if (events.length > 0 && events.some(({ type }) => type === 'SnapshotNeeded'))
      grown = -Infinity;
    this.#grown[shadow.id] = grown;
    const { maxLogBytes } = this.ledger.config;
    if (grown <= maxLogBytes) return;

    throw violated(
      'S22.log-growth',
      msg`${shadow} has appended ${grown} bytes to its log without asking for a snapshot, although maxLogBytes is ${maxLogBytes}`,
    );
  }

  onSend(step: CoreStep, message: PeerMessage): void {
    if (message.type === 'AppendEntries') {
      if (message.entries.length > 0) this.#onAppend(step, message);
      else if (message.stored) this.#window(step.shadow.id, message.to, message.term).snapshot = 0;
    } else if (message.type === 'InstallSnapshot') {
      this.checks += 1;
      const window = this.#window(step.shadow.id, message.to, message.term);
      window.ends.length = 0;
      window.snapshot = message.snapshot.lastIncludedIndex;
      window.snapshotId = message.snapshot.id;
      const { snapshotChunkBytes } = this.ledger.config;
      if (message.length <= snapshotChunkBytes) return;
      this.#fail(
        step,
        message,
        msg`a chunk of ${message.length} bytes, above the limit of ${snapshotChunkBytes}`,
      );
    }
  }

  onReceive(step: CoreStep, message: PeerMessage): void {
    if (message.type !== 'AppendEntriesReply') return;
    const window = this.#windows[step.shadow.id]?.[message.from];
    if (window === undefined || window.term !== message.term) return;
    // After a refusal, the leader gives up the messages in flight and probes.
    if (!message.success) window.ends.length = 0;
    while (window.ends.length > 0 && window.ends[0]! <= message.matchIndex) {
      window.ends.shift();
    }

    // A member under repair may not acknowledge, and reports its entries in a refusal.
    const holds = !message.success && message.conflictIndex >= message.rejectedIndex;
    const match = holds ? message.conflictIndex : message.matchIndex;
    window.match = Math.max(window.match, match);
    window.round = Math.max(window.round, message.round);
    // An answer that was overtaken tells the leader nothing new.
    const isLatest = message.round === window.round;
    if (isLatest && window.snapshot > 0 && match >= window.snapshot) {
      this.#checkEnd(step, message.from, window);
    }
    // After a refusal the leader asks anew, and answers to earlier rounds are overtaken too.
    if (message.success) return;
    for (const sent of step.effects.messages) {
      if (sent.type === 'AppendEntries' && sent.to === message.from)
        window.round = Math.max(window.round, sent.round);
    }
  }

  onEnd(): void {
    if (!this.#boundsMemory) return;
    for (const { id, raft } of this.ledger.world.members) {
      for (const [list, items] of Object.entries(raft?.state() ?? {})) {
        // Answered proposals are removed in batches.
        if (!Array.isArray(items) || items.length <= BOUNDS.listItems || list === 'proposals')
          continue;
        // A disk may still be stalled.
        const writing = this.ledger.shadowOf(id)!.pending.length;
        if (list === 'outstanding' && items.length - writing <= BOUNDS.listItems) continue;
        throw violated(
          'S22.memory',
          msg`${ref.member(id)} still keeps ${items.length} items in its list "${list}" at the end of the run`,
        );
      }
    }
  }

  #checkEnd(
    { shadow, raft, role, effects }: CoreStep,
    from: MemberId,
    { snapshot, match }: Window,
  ): void {
    if (role !== 'leader' || match >= raft.log.lastIndex) return;
    if (match < Math.max(snapshot, raft.log.firstIndex - 1)) return;
    // Its answer may have ended a joint change that removes it.
    if (!raft.configuration.members.some(({ id }) => id === from)) return;
    if (effects.messages.some((sent) => sent.to === from && hasEntries(sent))) return;
    throw violated(
      'S22.catch-up',
      msg`${shadow} sends ${ref.member(from)} no entries, although that follower has the snapshot up to ${ref.index(snapshot)} and has acknowledged up to ${ref.index(match)}`,
    );
  }

  #onAppend(step: CoreStep, message: AppendEntries): void {
    this.checks += 1;
    const { maxAppendEntries, maxAppendBytes, maxInflightMessages } = this.ledger.config;
    const { entries } = message;
    if (entries.length > maxAppendEntries && entries.length > 1) {
      this.#fail(
        step,
        message,
        msg`${entries.length} entries, above the limit of ${maxAppendEntries}`,
      );
    }

    let bytes = 0;
    for (let i = 0; i < entries.length; i += 1) bytes += entries[i]?.data.length ?? 0;
    if (bytes > maxAppendBytes && entries.length > 1) {
      this.#fail(
        step,
        message,
        msg`${bytes} bytes of entries, above the limit of ${maxAppendBytes}`,
      );
    }

    const window = this.#window(step.shadow.id, message.to, message.term);
    window.snapshot = 0;
    const { ends } = window;
    // Entries that are sent again were given up before.
    const first = message.prevLogIndex + 1;
    while (ends.length > 0 && ends[ends.length - 1]! >= first) ends.pop();
    ends.push(message.prevLogIndex + entries.length);
    if (ends.length <= maxInflightMessages) return;

    this.#fail(
      step,
      message,
      msg`${ends.length} appends in flight (up to ${ends.join(', ')}), above the limit of ${maxInflightMessages}`,
    );
  }

  #window(leader: MemberId, follower: MemberId, term: Term): Window {
    this.#windows[leader] ??= [];
    const windows = this.#windows[leader];
    const known = windows[follower];
    if (known !== undefined && known.term === term) return known;
    const fresh: Window = { term, ends: [], snapshot: 0, snapshotId: '', match: 0, round: 0 };
    windows[follower] = fresh;
    return fresh;
  }

  #fail(step: CoreStep, message: PeerMessage, what: Text): never {
    throw violated(
      'S22.limit',
      msg`${step.shadow} sends ${ref.member(message.to)} ${message.type} with ${what}`,
    );
  }
}

/** Whether a message has entries, or will get them from the replica's disk. */
function hasEntries(message: PeerMessage): boolean {
  if (message.type !== 'AppendEntries') return false;
  return message.entries.length > 0 || message.stored === true;
}

/**
 * An error that escapes a member's code is a finding about the member, not a failure of the tool.
 * If the member found a broken rule itself, that rule is reported.
 */
export function unhandledError(name: string, error: unknown): Violation {
  if (error instanceof MachineFailure) return new MachineViolation(name, error);
  if (error instanceof BrokenRule) return error.violation;

  const member = { name };
  if (error instanceof InvariantError && error.rule !== 'local') {
    const id = error.rule === 'S22' ? 'S22.error' : error.rule;
    return new Violation(id, msg`${member} broke an internal invariant: ${error.message}`);
  }

  const what = error instanceof Error ? `${error.name}: ${error.message}` : String(error);
  const violation = violated('S22.error', msg`${member} stopped with an unhandled error: ${what}`);
  violation.cause = error;
  return violation;
}
