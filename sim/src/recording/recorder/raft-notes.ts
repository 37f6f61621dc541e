/**
 * The actions of a Raft cluster, event by event: roles, terms, votes, writes, commits, answers,
 * boots and crashes.
 */

import type {
  Effects,
  Entry,
  MemberId,
  Message,
  Persist,
  SnapshotMetadata,
} from '../../../../packages/core/src/index.ts';
import type { ReadMode, RecoveredMember } from '../../../../packages/replica/src/index.ts';
import type { ClientOperation, MemberView } from '../../plan/observer.ts';
import {
  formatBoot,
  formatEvent,
  formatInput,
  formatPersist,
  formatReply,
  formatSnapshot,
} from '../../raft/trace.ts';
import type { World } from '../../raft/world.ts';
import type { Micros } from '../../time/clock.ts';
import { formatRuns, joined, runsOf } from '../format/log-runs.ts';
import type { Action, EventNumber, LogRun, MemberState } from '../format/recording.ts';
import { BEFORE_BOOT } from '../format/state-at.ts';
import { EventNotes } from './event-notes.ts';
import type { Moment } from './message-log.ts';
import { OutsiderLog } from './outsiders.ts';
import { changeOf, named, wholeState } from './raft-state.ts';
import type { StateLog } from './state-log.ts';

type Persisting = Extract<Action, { type: 'persist' }> & { durableAt: Micros | null };

/** A write stays pending until it is durable, and its member has been told so. */
interface PendingWrite {
  readonly event: EventNumber;
  readonly action: Persisting;
  isNotified: boolean;
}

export class RaftNotes extends EventNotes {
  readonly #states: StateLog;
  readonly #world: World;
  readonly #writes = new Map<MemberId, PendingWrite[]>();
  readonly #outsiders = new OutsiderLog();

  constructor(moment: Moment, states: StateLog, world: World) {
    super(moment);
    this.#states = states;
    this.#world = world;
  }

  // --- life of members

  onBoot(member: MemberView, { core }: RecoveredMember): void {
    const { name } = member;
    if (member.raft !== null) this.#states.note(name, wholeState(member, member.raft));
    this.#writes.set(member.id, []);
    const { term, votedFor } = core.hardState;
    const line = formatBoot(name, core);
    this.input(line);
    this.did({ type: 'boot', member: name, line, term, votedFor: named(votedFor) });
  }

  onCrash(member: MemberView): void {
    this.#status(member.name, 'down');
    this.downs(member.name);
  }

  onWipe({ name }: MemberView): void {
    this.#status(name, 'gone');
    this.did({ type: 'wiped', member: name, line: `${name} has lost its disk` });
  }

  // --- steps

  onStep(member: MemberView, message: Message, effects: Effects): void {
    const { name, raft } = member;
    this.#outsiders.noteHealed(this.moment.event);
    this.input(formatInput(name, message));
    if (message.type === 'Persisted') this.#answered(member.id, message.seq);
    if (raft === null) return;

    const before = this.#states.known(name);
    this.#states.note(name, changeOf(before, member, raft, effects.persist));
    const term = raft.currentTerm;
    if (term > before.term) {
      const line = `${name} moves from term ${before.term} to ${term}`;
      this.did({ type: 'term', member: name, line, term, before: before.term });
    }

    const votedFor = named(raft.votedFor);
    if (votedFor !== null && (votedFor !== before.votedFor || term > before.term)) {
      const line = `${name} votes for ${votedFor === name ? 'itself' : votedFor} in term ${term}`;
      this.did({ type: 'vote', member: name, line, term, votedFor });
    }
    this.#effects(member, effects);
  }

  #effects({ id, name }: MemberView, { events, persist, commits, replies }: Effects): void {
    for (const event of events) {
      const line = formatEvent(name, event);
      if (line === null) continue;
      if (event.type === 'BecameRole') {
        const { role, term, reason } = event;
        this.did({ type: 'role', member: name, line, role, term, reason });
      } else if (event.type === 'ConfigurationInForce') {
        this.did({ type: 'configuration', member: name, line, index: event.index });
      }
    }

    if (persist !== null) this.#persists(id, name, persist);
    if (commits.length > 0) this.#moved('commit', name, runsOf(commits));
    for (const reply of replies) {
      const { result } = reply;
      const index = 'index' in result ? result.index : 0;
      const line = `${name} ${formatReply(reply)}`;
      this.did({ type: 'reply', member: name, line, outcome: result.outcome, index });
    }
  }

  #persists(id: MemberId, name: string, persist: Persist): void {
    const { seq, hardState, truncateFrom, entries, snapshot } = persist;
    const action: Persisting = {
      type: 'persist',
      member: name,
      line: formatPersist(name, persist),
      seq,
      term: hardState.term,
      votedFor: named(hardState.votedFor),
      truncateFrom,
      entries: runsOf(entries),
      snapshotIndex: snapshot?.lastIncludedIndex ?? 0,
      durableAt: null,
    };
    this.did(action);
    this.#writesOf(id).push({ event: this.moment.event, action, isNotified: false });
  }

  /** Links a completion to all writes up to it. */
  #answered(id: MemberId, seq: number): void {
    for (const write of this.#writesOf(id)) {
      if (write.action.seq > seq || write.isNotified) continue;
      write.isNotified = true;
      this.follows(write.event);
    }
  }

  onDurable({ id }: MemberView, seq: number): void {
    for (const { action } of this.#writesOf(id)) {
      if (action.seq <= seq) action.durableAt ??= this.moment.now;
    }
  }

  onApply({ name }: MemberView, entry: Entry): void {
    this.#moved('apply', name, runsOf([entry]));
  }

  onRestore({ name }: MemberView, snapshot: SnapshotMetadata): void {
    const { lastIncludedIndex: index, lastIncludedTerm: term } = snapshot;
    const line = `${name} restores ${formatSnapshot(snapshot)}`;
    this.did({ type: 'restore', member: name, line, index, term });
  }

  onRead(
    { name }: MemberView,
    operation: ClientOperation | null,
    mode: ReadMode,
    readIndex: number,
    appliedIndex: number,
  ): void {
    const whose = operation === null ? '' : ` of operation ${operation.id}`;
    const line = `${name} serves the ${mode} read${whose}: read index ${readIndex}, applied ${appliedIndex}`;
    this.did({ type: 'read', member: name, line, operation: operation?.id ?? null, readIndex });
  }

  onEffect({ name }: MemberView, effect: string, line: string): void {
    this.did({ type: 'effect', member: name, line, effect });
  }

  // --- clients and faults

  onLiveness(core: readonly MemberId[]): void {
    this.recordStatuses();
    const { event, now } = this.moment;
    this.#outsiders.begin(this.#world.members, core, [...this.#world.network.links()]);
    const { outsiders } = this.#outsiders;
    this.liveness = { at: now, event: event + 1, core: core.map((id) => `n${id}`), outsiders };
  }

  // --- writing

  protected override recordStatuses(): void {
    for (const { name, status } of this.#world.members) this.#status(name, status);
  }

  /** Records a member's status, unless it has not booted yet. */
  #status(name: string, status: MemberState['status']): void {
    const known = this.#states.known(name);
    if (known !== BEFORE_BOOT && known.status !== status) this.#states.note(name, { status });
  }

  /** Joins entries that are committed or applied one after another into one action. */
  #moved(type: 'commit' | 'apply', member: string, entries: readonly LogRun[]): void {
    const actions = this.at(Math.max(0, this.moment.event));
    const last = actions.at(-1);
    const joins = last !== undefined && last.type === type && last.member === member;
    const all = joins ? joined([...last.entries, ...entries]) : entries;
    const word = type === 'commit' ? 'commits' : 'applies';
    if (joins) actions.pop();
    actions.push({ type, member, line: `${member} ${word} ${formatRuns(all)}`, entries: all });
  }

  #writesOf(id: MemberId): PendingWrite[] {
    const writes = (this.#writes.get(id) ?? []).filter(
      ({ action, isNotified }) => action.durableAt === null || !isNotified,
    );
    this.#writes.set(id, writes);
    return writes;
  }
}
