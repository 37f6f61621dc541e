/**
 * S25, work makes progress: a leader does not send a follower the same entries or the same part of
 * a snapshot again and again. It repeats them after a loss, which it notices at a heartbeat or
 * after an election timeout. Also, a follower does not answer an AppendEntries before its entries
 * are durable, unless that confirms a new round.
 *
 * Otherwise two members keep their disks and the network busy for ever, and only a bill shows it.
 * Counted: snapshots that were begun.
 */
import type { AppendEntriesReply, Index, MemberId, PeerMessage } from 'seedraft/core';
import { longestTimeout } from '../plan/settings.ts';
import type { Micros } from '../time/clock.ts';
import type { Ledger } from './ledger.ts';
import { type Hooks, Rule, type RuleDefinition, type Step, seconds } from './rule.ts';
import type { MemberShadow } from './shadow.ts';

/** The entries, or the snapshot, that a leader sent to one follower last. */
interface Sending {
  readonly index: Index;
  readonly since: Micros;
  /** How often it went back to what it had sent already. */
  times: number;
  /** Offset of the last chunk of a snapshot. */
  offset: number;
}

/** Copies, late answers and restarts cause some more. */
const MOST = 10;

export class NoIdleWork extends Rule implements Hooks {
  static override readonly definition: RuleDefinition = {
    id: 'S25',
    name: 'Work makes progress',
    definition:
      'Within a heartbeat a leader sends a follower the same entries only a few times, and within an election timeout the same part of a snapshot. A follower sends no answer that says nothing new. A member issues no durable write again, asks a full disk only now and then, and syncs, moves or reads its whole state only with a reason. A client keeps a session while it has writes for it, and not for long after; it waits only with a reason, tries every member that it knows of, repeats what can be repeated, and sends writes together that wait together.',
    antecedent: 'snapshots that a leader began to send',
    catches: ['IDLE-SESSION', 'SNAPSHOT-LOOP'],
  };
  readonly sends = ['AppendEntries', 'InstallSnapshot'] as const;
  readonly receives = ['AppendEntries'] as const;
  /** By member: its last answer about a round alone, in this boot. */
  readonly #rounds: (AppendEntriesReply | undefined)[] = [];
  readonly #entries: Sendings;
  readonly #snapshots: Sendings;

  constructor(ledger: Ledger) {
    super(ledger);
    const { plan } = ledger.world;
    this.#entries = new Sendings(plan.raft.heartbeatInterval * 1000);
    this.#snapshots = new Sendings(longestTimeout(plan) * 1000);
  }

  onBoot({ id }: MemberShadow): void {
    this.#rounds[id] = undefined;
  }

  onReceive({ shadow, effects }: Step, message: PeerMessage): void {
    if (message.type !== 'AppendEntries') return;
    const last = message.prevLogIndex + message.entries.length;
    for (const reply of effects.messages) {
      if (reply.type !== 'AppendEntriesReply' || !reply.success || reply.matchIndex >= last)
        continue;
      const known = this.#rounds[shadow.id];
      this.#rounds[shadow.id] = reply;
      if (known?.term !== reply.term || known.round < reply.round) continue;
      throw this.violation(
        `${shadow.name} confirms round ${reply.round} to ${this.ledger.name(reply.to)} again, before the entries up to ${last} are durable`,
      );
    }
  }

  onSend({ shadow }: Step, message: PeerMessage): void {
    if (message.type === 'AppendEntries') {
      if (message.entries.length === 0) return;
      const first = message.prevLogIndex + 1;
      this.#judge(shadow, message.to, this.#entries, first, `the entries from ${first} on`);
    } else if (message.type === 'InstallSnapshot') {
      const { snapshot, offset } = message;
      if (offset === 0) this.checks += 1;
      const last = snapshot.lastIncludedIndex;
      this.#judge(shadow, message.to, this.#snapshots, last, `the snapshot up to ${last}`, offset);
    }
  }

  #judge(
    { id, name }: MemberShadow,
    to: MemberId,
    all: Sendings,
    index: Index,
    what: string,
    offset = 0,
  ): void {
    const { times, since } = all.count(id, to, index, offset, this.ledger.now);
    if (times <= MOST) return;
    throw this.violation(
      `${name} sends ${this.ledger.name(to)} ${what} for the ${times}th time since ${seconds(since)}`,
    );
  }
}

class Sendings {
  /** By leader, then by follower. */
  readonly #last: (Sending | undefined)[][] = [];
  readonly #period: Micros;

  constructor(period: Micros) {
    this.#period = period;
  }

  count(leader: MemberId, follower: MemberId, index: Index, offset: number, now: Micros): Sending {
    this.#last[leader] ??= [];
    const sendings = this.#last[leader];
    let sending = sendings[follower];
    if (sending?.index !== index || now - sending.since >= this.#period) {
      sending = { index, since: now, times: 0, offset };
      sendings[follower] = sending;
    }
    if (offset <= sending.offset) sending.times += 1;
    sending.offset = offset;
    return sending;
  }
}
