/**
 * The possible next events in a state. A state is a row of numbers: the members' states, the
 * history, the numbers of events used, and the messages in transit in ascending order.
 *
 * A lost message needs no move, since it is one that never arrives. Messages that can no longer
 * have an effect stay, because a core that wrongly obeys them is among the bugs to find.
 */
import type { MemberId, Term } from '../../../packages/core/src/index.ts';
import type { Bounds } from './bounds.ts';
import type { MemberStates } from './member.ts';
import { configurationOf, type Input, type MemberState } from './member-state.ts';
import type { MessageTable } from './messages.ts';

const KINDS = [
  'deliver',
  'duplicate',
  'tick',
  'persisted',
  'crash',
  'propose',
  'add',
  'remove',
] as const;
export type MoveKind = (typeof KINDS)[number];

export interface Move {
  readonly kind: MoveKind;
  readonly member: MemberId;
  /**
   * The message, the number of writes that a crash keeps, or the member that a change adds or
   * removes.
   */
  readonly argument: number;
}

/** Encodes a move in 32 bits, for the list of parents. */
export function encodeMove(kind: MoveKind, member: MemberId, argument: number): number {
  return KINDS.indexOf(kind) | (member << 3) | (argument << 7);
}

export function decodeMove(code: number): Move {
  const kind = KINDS[code & 7]!;
  return { kind, member: (code >>> 3) & 15, argument: code >>> 7 };
}

/** The number of events of each kind takes four bits of a word in the row. */
export const SPENT = {
  crashes: 0,
  entries: 4,
  changes: 8,
  duplicates: 12,
  heartbeats: 16,
} as const;
export type Budget = keyof typeof SPENT;

export function spent(word: number, budget: Budget): number {
  return (word >>> SPENT[budget]) & 15;
}

type Offer = (
  kind: MoveKind,
  member: MemberState,
  argument: number,
  input: Input,
  budget: Budget | null,
) => void;

export class Moves {
  readonly #bounds: Bounds;
  readonly #members: MemberStates;
  readonly #messageTable: MessageTable;

  constructor(bounds: Bounds, members: MemberStates, messageTable: MessageTable) {
    this.#bounds = bounds;
    this.#members = members;
    this.#messageTable = messageTable;
  }

  /** Moves of a member without a message. */
  ofMember(member: MemberState, spentBudgets: number, offer: Offer): void {
    const { crashes, entries } = this.#bounds;
    if (member.pending.length > 0) offer('persisted', member, 0, PERSISTED, null);
    this.#tick(member, spentBudgets, offer);
    if (spent(spentBudgets, 'crashes') < crashes) {
      for (let kept = 0; kept <= member.pending.length; kept += 1) {
        offer('crash', member, kept, { type: 'crash', kept }, 'crashes');
      }
    }

    if (member.role !== 'leader') return;
    const proposed = spent(spentBudgets, 'entries');
    if (proposed < entries) {
      offer('propose', member, 0, { type: 'propose', ordinal: proposed + 1 }, 'entries');
    }
    if (spent(spentBudgets, 'changes') < this.#bounds.changes) this.#change(member, offer);
  }

  ofMessage(
    inFlight: number,
    members: readonly MemberState[],
    spentBudgets: number,
    offer: Offer,
  ): void {
    const { to, message } = this.#messageTable.all[inFlight]!;
    const member = members[to - 1]!;
    // An order to start an election begins a term, like an election timeout.
    if (message.type === 'TimeoutNow' && member.term >= this.#bounds.terms) return;
    const input: Input = { type: 'deliver', letter: inFlight };
    offer('deliver', member, inFlight, input, null);
    if (spent(spentBudgets, 'duplicates') < this.#bounds.duplicates) {
      offer('duplicate', member, inFlight, input, 'duplicates');
    }
  }

  #tick(member: MemberState, spentBudgets: number, offer: Offer): void {
    if (member.raft.deadline === Infinity) return;
    // These ticks begin no term, and repeat messages. Without a bound they would continue for ever.
    if (member.role === 'leader' || member.role === 'pre-candidate') {
      if (spent(spentBudgets, 'heartbeats') >= this.#bounds.heartbeats) return;
      offer('tick', member, 0, TICK, 'heartbeats');
    } else if (member.term < this.#bounds.terms) offer('tick', member, 0, TICK, null);
  }

  #change(member: MemberState, offer: Offer): void {
    const { members } = configurationOf(member.log, this.#members.bootstrap);
    for (const { id } of members) {
      offer('remove', member, id, { type: 'change', subject: id, add: false }, 'changes');
    }
    const subject = this.#bounds.voters + 1;
    if (members.some(({ id }) => id === subject)) return;
    offer('add', member, subject, { type: 'change', subject, add: true }, 'changes');
  }
}

const TICK: Input = { type: 'tick' };
const PERSISTED: Input = { type: 'persisted' };

/**
 * The lowest term in which this member may still be elected: it is a candidate, or can start a
 * later term, perhaps after a crash.
 */
export function leastElection({ role, term, disk }: MemberState): Term {
  return role === 'candidate' && disk.term === term ? term : disk.term + 1;
}
