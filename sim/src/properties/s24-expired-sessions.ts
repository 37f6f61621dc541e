/**
 * S24, expired sessions are removed (dissertation 6.3). Cluster time advances only by entries, so
 * an idle leader must write one when a session, a key or a timer is due. Otherwise a dead client's
 * lock would stay taken until another client writes.
 *
 * Deadlines are computed from the entries. The rule waits until the leader has been idle, on its
 * own clock, for the session's remaining time plus an election timeout, or a key's plus two
 * heartbeats. It starts again whenever the leader cannot write: its disk is faulty, its log is
 * full, or it is handing over.
 *
 * Cluster time must also keep up with true time. Under one leader it falls behind only by drift. A
 * leader change loses at most the second that the manual allows, plus the time without a leader.
 * Counted: entries written only to advance the time.
 */

import type { Entry, PeerMessage, Persist, Raft, Reply } from '../../../packages/core/src/index.ts';
import { CLOSE_SESSION, OPEN_SESSION, TICK } from '../../../packages/replica/src/index.ts';
import { readEnvelope } from '../plan/envelope.ts';
import { longestTimeout } from '../plan/settings.ts';
import { msg, ref } from '../violations/text.ts';
import type { Ledger } from './ledger.ts';
import { type CoreStep, type Hooks, Rule, type RuleDefinition } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

interface Lifetime {
  readonly timeout: number;
  /** In ms of cluster time. */
  deadline: number;
}

/** What a change of leader may add to a ttl, ms (docs/key-value/key-value.md, Expiry). */
export const LOST_AT_CHANGE = 1000;

/** A period in which a leader has applied its whole log and writes nothing. */
interface IdlePeriod {
  readonly raft: Raft;
  readonly term: number;
  readonly index: number;
  /** The start, on the leader's clock. */
  readonly since: number;
  /** The last Tick. A leader has one with every heartbeat, unless its clock jumps. */
  ticked: number;
}

/** The last command in a member's log, and how long it has followed or led since, on its clock. */
interface Elapsed {
  readonly entry: Entry;
  ms: number;
  /** Its last contact with a leader, which may be itself. */
  term: number;
  at: number;
}

export class ExpiredSessions extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S24',
    name: 'Expired sessions are removed',
    definition:
      'Even if no client writes, a leader removes an expired session within an election timeout, and an expired key or lock within two heartbeats. Under one leader, cluster time falls behind true time only by clock drift. When the leader changes, cluster time may fall further behind by as long as there was no leader, plus one second after a restart or a snapshot. Without any ttl or timer an idle leader writes nothing, so that second holds only for a member that has followed a leader since its start (L10).',
    antecedent: 'entries that leaders wrote only because something expired',
    catches: ['EXPIRY-UNASKED', 'TIME-LOST-AT-RESTART', 'TTL-RENEWED'],
  };
  readonly steps = ['Propose', 'Tick'] as const;
  readonly receives = ['AppendEntries'] as const;
  /** By member. Undefined after a restart or a snapshot, until it appends a command. */
  readonly #elapsed: (Elapsed | undefined)[] = [];
  readonly #sessions = new Map<number, Lifetime>();
  #applied = 0;
  readonly #idlePeriods: (IdlePeriod | undefined)[] = [];
  readonly #timeout: number;
  /** The last command, and the longest idle period of a leader after it while a key had a ttl. */
  #last = { index: 0, time: 0, silence: 0 };
  /**
   * The command of the latest term at which cluster time was furthest ahead of the slowest clock.
   */
  #pace = { term: 0, index: 0, ahead: 0 };
  /** When each leader had applied all that earlier leaders wrote, by term. */
  readonly #caughtUpAt = new Map<number, number>();

  constructor(ledger: Ledger) {
    super(ledger);
    this.#timeout = longestTimeout(ledger.world.plan);
  }

  onApply({ view, role, term }: MemberShadow, entry: Entry): void {
    if (role === 'leader' && term === entry.term && !this.#caughtUpAt.has(term)) {
      this.#caughtUpAt.set(term, this.ledger.now);
    }
    if (entry.index <= this.#applied) return;

    this.#applied = entry.index;
    const { replica } = view;
    if (entry.kind !== 'command' || replica === null) return;
    const { kind, sessionId, body } = readEnvelope(entry);
    const time = replica.clusterTime;
    if (this.ledger.clocksKeepBound) {
      this.#checkIdleTime(entry, time);
      this.#checkPace(entry, time);
    }

    if (kind === TICK) this.checks += 1;
    if (kind === OPEN_SESSION) {
      const timeout = body as number;
      this.#sessions.set(entry.index, { timeout, deadline: time + timeout });
    } else if (kind === CLOSE_SESSION) this.#sessions.delete(sessionId);
    const used = this.#sessions.get(sessionId);
    if (used !== undefined) used.deadline = time + used.timeout;
  }

  onBoot({ id }: MemberShadow): void {
    this.#elapsed[id] = undefined;
  }

  onRestore(shadow: MemberShadow): void {
    this.onBoot(shadow);
  }

  onReset(shadow: MemberShadow): void {
    this.onBoot(shadow);
  }

  onPersist({ shadow, role, term, message }: CoreStep, { entries, snapshot }: Persist): void {
    if (snapshot !== null) this.#elapsed[shadow.id] = undefined;
    const entry = entries.findLast(isCommand);
    if (entry === undefined) return;
    const before = this.#elapsed[shadow.id];
    this.#elapsed[shadow.id] = { entry, ms: 0, term, at: message.at };
    if (role !== 'leader' || before === undefined || before.entry.term === term) return;

    const advance = readEnvelope(entry).time - readEnvelope(before.entry).time;
    if (advance >= before.ms) return;
    throw this.violation(
      msg`${shadow} advances cluster time by ${advance} ms from index ${ref.index(before.entry.index)} to index ${ref.index(entry.index)}, although it had a leader for ${before.ms} ms in between: keys and sessions expire too late`,
    );
  }

  onReceive(step: CoreStep, message: PeerMessage): void {
    if (message.term === step.term) this.#noteLeader(step);
  }

  #noteLeader({ shadow, term, message: { at } }: CoreStep): void {
    const elapsed = this.#elapsed[shadow.id];
    if (elapsed === undefined) return;
    if (elapsed.term === term && at - elapsed.at <= this.#timeout) elapsed.ms += at - elapsed.at;
    elapsed.term = term;
    elapsed.at = at;
  }

  onSession(_shadow: MemberShadow, sessionId: number, sequence: number): void {
    if (sequence === 0) this.#sessions.delete(sessionId);
  }

  onStep(step: CoreStep): void {
    const { message, role, member, raft, shadow } = step;
    if (message.type === 'Propose' && step.effects.replies.some(isRefusal)) {
      this.#idlePeriods[shadow.id] = undefined;
    }

    if (message.type !== 'Tick' || role !== 'leader') return;
    this.#noteLeader(step);
    const { lastIndex } = raft.log;
    // A leader whose state is wrong must not judge by that state what is due.
    const isHindered = member.diskFaults === 'hindered' || Boolean(member.replica?.whyWrong);
    if (isHindered) this.#idlePeriods[shadow.id] = undefined;
    if (lastIndex !== shadow.applied || isHindered) return;

    const known = this.#idlePeriods[shadow.id];
    const { at } = message;
    const isSame = known?.raft === raft && known.term === step.term && known.index === lastIndex;
    if (!isSame || at - known.ticked > this.#timeout) {
      const { term } = step;
      this.#idlePeriods[shadow.id] = { raft, term, index: lastIndex, since: at, ticked: at };
      return;
    }

    this.#checkDeadline(step, known);
    known.ticked = at;
    if (
      lastIndex >= this.#last.index &&
      (member.machine?.nextDeadline?.() ?? Infinity) < Infinity
    ) {
      this.#last.silence = Math.max(this.#last.silence, at - known.since);
    }
    if (at - known.since > this.#timeout) this.#checkSessions(step, known, at);
  }

  #checkIdleTime({ index }: Entry, time: number): void {
    const last = this.#last;
    this.#last = { index, time, silence: 0 };
    const { clockDriftBound } = this.ledger.config;
    const passed = (last.silence * (1 - clockDriftBound)) / (1 + clockDriftBound);
    if (time - last.time >= passed - LOST_AT_CHANGE - this.#timeout) return;
    throw this.violation(
      msg`cluster time advances by ${time - last.time} ms from index ${ref.index(last.index)} to index ${ref.index(index)}, although a leader worked for ${last.silence} ms in between: keys and sessions expire too late`,
    );
  }

  #checkPace({ index, term }: Entry, time: number): void {
    const appendedAt = this.ledger.find(index, term)?.at ?? 0;
    if (appendedAt <= (this.#caughtUpAt.get(term) ?? Infinity)) return;
    const slowest = 1 - this.ledger.config.clockDriftBound;
    const ahead = time - (slowest * appendedAt) / 1000;
    const pace = this.#pace;
    if (term !== pace.term || ahead >= pace.ahead) this.#pace = { term, index, ahead };
    // Clocks are read in whole milliseconds.
    else if (pace.ahead - ahead > 1.01) {
      throw this.violation(
        msg`cluster time falls behind by ${Math.round(pace.ahead - ahead)} ms from index ${ref.index(pace.index)} to index ${ref.index(index)}, under one leader: keys and sessions expire too late`,
      );
    }
  }

  /** Judges by the previous Tick, since a leader writes the entry that is due after its Tick. */
  #checkDeadline({ shadow, member, raft }: CoreStep, { index, since, ticked }: IdlePeriod): void {
    const allowed = 2 * this.ledger.config.heartbeatInterval;
    if (ticked - since <= allowed) return;
    const deadline = this.ledger.deadlines[index] ?? member.machine?.nextDeadline?.() ?? Infinity;
    const late = member.replica!.clusterTime + ticked - since - deadline;
    if (!(late > allowed) || raft.status().transferringTo !== 0) return;
    throw this.violation(
      msg`${shadow} has led for ${ticked - since} ms without writing, although a key or timer was due ${late} ms ago`,
    );
  }

  #checkSessions({ shadow, member, raft }: CoreStep, silence: IdlePeriod, now: number): void {
    const time = member.replica!.clusterTime + now - silence.since;
    for (const [id, { deadline }] of this.#sessions) {
      // A deposed leader that was cut off does not know this session.
      if (id > silence.index) continue;
      if (time <= deadline + this.#timeout || raft.status().transferringTo !== 0) continue;
      throw this.violation(
        msg`${shadow} has led for ${now - silence.since} ms without writing, although session ${id} expired ${time - deadline} ms ago and is still there`,
      );
    }
  }
}

const isCommand = ({ kind }: Entry): boolean => kind === 'command';

const isRefusal = (reply: Reply): boolean =>
  reply.type === 'ProposalReply' && reply.result.outcome === 'rejected';
