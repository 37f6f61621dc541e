/**
 * Visits every state within the bounds, breadth first, so that the first violation found is one of
 * the shortest. `advance` visits a number of states, so the caller can check time and memory
 * between calls.
 */

import { type Configuration, firstConfiguration } from '../../../packages/core/src/index.ts';
import type { Violation } from '../violations/violation.ts';
import type { Bounds } from './bounds.ts';
import { checkCluster } from './cluster-rules.ts';
import { Frontier } from './frontier.ts';
import { type Hashes, scramble } from './hash.ts';
import { Histories, type History } from './history.ts';
import { Logs } from './logs.ts';
import { MemberStates, memberNamed } from './member.ts';
import { checkInto, type Input, type MemberState, type Result } from './member-state.ts';
import { MessageTable } from './messages.ts';
import {
  type Budget,
  decodeMove,
  encodeMove,
  leastElection,
  type Move,
  type MoveKind,
  Moves,
  SPENT,
} from './moves.ts';
import { renamingsOf } from './renaming.ts';
import { Seen, Words } from './seen.ts';

/** S1..S15: the rules that can be checked on states of the core. */
export const EXPLORED_RULES: readonly string[] = Array.from({ length: 15 }, (_, i) => `S${i + 1}`);

export interface ExplorationOptions {
  readonly bounds: Bounds;
  /**
   * Rules to check; other violations are ignored. Default: EXPLORED_RULES, and S22 for errors that
   * a member throws.
   */
  readonly rules?: readonly string[];
  /**
   * Set to false to count states separately that differ only in the names of members (for
   * comparisons).
   */
  readonly symmetry?: boolean;
  /** Receives each state when it is found (for comparisons). */
  readonly onState?: (
    members: readonly MemberState[],
    history: History,
    /** Numbers of events used, then the messages in transit. */
    rest: readonly number[],
  ) => void;
}

export interface Found {
  readonly rule: string;
  /** The sub-id of the failed check, such as `S22.error`. Absent if it has none. */
  readonly check?: string;
  readonly sentence: string;
  /** Moves from the first state; the last one breaks the rule. */
  readonly moves: readonly Move[];
}

export interface ExplorationStatus {
  /** Number of different states found. */
  readonly states: number;
  /** Number of moves that changed something. */
  readonly transitions: number;
  /** Number of moves from the first state to the current ones. */
  readonly depth: number;
  readonly frontier: number;
  /** Number of different states of single members, and of different messages. */
  readonly memberStates: number;
  readonly messages: number;
  /** Number of steps executed by the core; the results of the others were cached. */
  readonly coreSteps: number;
  readonly bytes: number;
  /** True when all states have been visited. */
  readonly complete: boolean;
  readonly found: Found | null;
}

const ROOT = 0xffffffff;

export class Exploration {
  readonly bounds: Bounds;
  readonly bootstrap: Configuration;
  readonly messageTable: MessageTable;
  readonly members: MemberStates;
  readonly histories: Histories;
  readonly #options: ExplorationOptions;
  readonly #count: number;
  readonly #moves: Moves;
  readonly #seen = new Seen();
  readonly #parents = new Words();
  readonly #codes = new Words();
  readonly #rules: ReadonlySet<string>;
  #current = new Frontier();
  #next = new Frontier();
  #depth = 0;
  #transitions = 0;
  #found: Found | null = null;
  /** Number of the current state. */
  #at = -1;
  #row = new Int32Array(4096);
  #successor = new Int32Array(4096);
  readonly #now: MemberState[] = [];
  readonly #sums: Hashes;
  readonly #successorSums: Hashes;
  readonly #least = { hi: 0, lo: 0 };
  #spentBudgets = 0;
  #history: History;
  #length = 0;

  constructor(options: ExplorationOptions) {
    const { bounds } = options;
    this.bounds = bounds;
    this.#options = options;
    this.#rules = new Set(options.rules ?? [...EXPLORED_RULES, 'S22']);
    this.#count = bounds.voters + (bounds.changes > 0 ? 1 : 0);

    const renamings = renamingsOf(bounds.voters, this.#count, options.symmetry ?? true);
    this.#sums = new Int32Array(2 * renamings.length);
    this.#successorSums = new Int32Array(2 * renamings.length);
    const voters = Array.from({ length: bounds.voters }, (_, i) => memberNamed(i + 1));
    this.bootstrap = firstConfiguration(voters);

    const logs = new Logs(renamings);
    this.messageTable = new MessageTable(renamings, logs);
    this.members = new MemberStates(bounds, this.bootstrap, renamings, logs, this.messageTable);
    this.histories = new Histories(renamings, logs);
    this.#moves = new Moves(bounds, this.members, this.messageTable);
    this.#history = this.histories.first;
    this.#begin();
  }

  get status(): ExplorationStatus {
    const { all } = this.members;
    const rows = this.#current.bytes + this.#next.bytes;
    return {
      states: this.#seen.size,
      transitions: this.#transitions,
      depth: this.#depth,
      frontier: this.#current.rows + this.#next.rows,
      memberStates: all.length,
      messages: this.messageTable.all.length,
      coreSteps: this.members.coreSteps,
      bytes: this.#seen.bytes + this.#parents.bytes + this.#codes.bytes + rows,
      complete: this.#found === null && this.#current.rows === 0 && this.#next.rows === 0,
      found: this.#found,
    };
  }

  /** Visits up to `states` more states. Returns false when the search is over. */
  advance(states: number): boolean {
    for (let i = 0; i < states && this.#found === null; i += 1) {
      if (this.#current.rows === 0) {
        if (this.#next.rows === 0) return false;
        [this.#current, this.#next] = [this.#next, new Frontier()];
        this.#depth += 1;
      }
      this.#length = this.#current.shift(this.#row);
      this.#at += 1;
      this.#expand();
    }
    return this.#found === null;
  }

  #begin(): void {
    for (let id = 1; id <= this.#count; id += 1) {
      const member = this.members.first(id);
      this.#now.push(member);
      this.#row[id - 1] = member.number;
    }

    this.#length = this.#count + 2;
    this.#sum();
    const first = this.#now[0]!;
    const history = this.histories.first;
    const nothing = {
      before: first,
      after: first,
      history,
      spentBudgets: 0,
      delivered: -1,
      sent: [],
    };
    this.#enter(nothing, ROOT, 0);
  }

  /** Tries every move of the state in #row. */
  #expand(): void {
    const row = this.#row;
    const count = this.#count;
    for (let i = 0; i < count; i += 1) {
      this.#now[i] = this.members.all[row[i]!]!;
    }

    this.#history = this.histories.all[row[count]!]!;
    this.#spentBudgets = row[count + 1]!;
    this.#sum();
    for (let i = 0; i < count && this.#found === null; i += 1) {
      this.#moves.ofMember(this.#now[i]!, this.#spentBudgets, this.#offer);
    }

    for (let i = count + 2; i < this.#length && this.#found === null; i += 1) {
      // Equal messages lead to the same state.
      if (i > count + 2 && row[i] === row[i - 1]) continue;
      this.#moves.ofMessage(row[i]!, this.#now, this.#spentBudgets, this.#offer);
    }
  }

  readonly #offer = (
    kind: MoveKind,
    before: MemberState,
    argument: number,
    input: Input,
    budget: Budget | null,
  ): void => {
    if (this.#found !== null) return;
    const result = this.members.step(before, input);
    if (result.idle) return;
    const code = encodeMove(kind, before.id, argument);
    const history = this.#check(before, result, code);
    if (history === null || result.next === null || result.next.term > this.bounds.terms) return;

    this.#transitions += 1;
    const { next: after, sent } = result;
    const spentBudgets =
      budget === null ? this.#spentBudgets : this.#spentBudgets + (1 << SPENT[budget]);
    const delivered = kind === 'deliver' ? argument : -1;
    this.#enter({ before, after, history, spentBudgets, delivered, sent }, this.#at, code);
  };

  /** Checks the rules for a step. Returns the new history, or null if a rule is broken. */
  #check(before: MemberState, result: Result, code: number): History | null {
    for (const violation of result.violations) this.#report(violation, code);
    const after = result.next;
    if (this.#found !== null || after === null) return null;
    const position = before.id - 1;
    this.#now[position] = after;

    let history = this.#history;
    if (after !== before || result.sent.length > 0) {
      const { bootstrap, histories } = this;
      const check = checkInto((violation) => this.#report(violation, code));
      const step = { before, after, result, members: this.#now, bootstrap };
      history = checkCluster(step, history, histories, check);
    }

    let least = this.bounds.terms + 1;
    for (const member of this.#now) least = Math.min(least, leastElection(member));
    this.#now[position] = before;
    return this.#found === null ? this.histories.settle(history, least) : null;
  }

  #report({ rule, check, message }: Violation, code: number): void {
    if (this.#found !== null || !this.#rules.has(rule)) return;
    const moves = [...this.#path(this.#at), decodeMove(code)];
    this.#found = { rule, ...(check !== null && { check }), sentence: message, moves };
  }

  #path(state: number): Move[] {
    const moves: Move[] = [];
    for (let at = state; this.#parents.at(at) !== ROOT; at = this.#parents.at(at)) {
      moves.unshift(decodeMove(this.#codes.at(at)));
    }
    return moves;
  }

  /**
   * Builds the row of the next state: the member's new state, and the messages without the
   * delivered one and with those sent.
   */
  #build({ after, history, spentBudgets, delivered, sent }: Change): number {
    const row = this.#row;
    const successor = this.#successor;
    const count = this.#count;
    for (let i = 0; i < count; i += 1) successor[i] = row[i]!;
    successor[after.id - 1] = after.number;
    successor[count] = history.number;
    successor[count + 1] = spentBudgets;

    let length = count + 2;
    let skip = delivered;
    for (let i = count + 2; i < this.#length; i += 1) {
      const message = row[i]!;
      if (message === skip) skip = -1;
      else {
        successor[length] = message;
        length += 1;
      }
    }

    for (const message of sent) {
      let at = length;
      for (; at > count + 2 && successor[at - 1]! > message; at -= 1) {
        successor[at] = successor[at - 1]!;
      }
      successor[at] = message;
      length += 1;
    }
    return length;
  }

  /** Adds the next state, unless it was seen under some renaming. */
  #enter(change: Change, parent: number, code: number): void {
    const { hi, lo } = this.#leastHash(change);
    if (!this.#seen.add(hi, lo)) return;
    this.#parents.push(parent);
    this.#codes.push(code);
    const length = this.#build(change);
    this.#next.push(this.#successor, length);
    const { onState } = this.#options;
    if (onState === undefined) return;
    const row = [...this.#successor.subarray(0, length)];
    const members = row.slice(0, this.#count).map((n) => this.members.all[n]!);
    onState(members, change.history, row.slice(this.#count + 1));
  }

  /**
   * Computes the sum that all next states share: members and messages of the current state, for
   * each renaming.
   */
  #sum(): void {
    const row = this.#row;
    const sums = this.#sums;
    sums.fill(0);
    for (const member of this.#now) addTo(sums, member.hashes);
    for (let i = this.#count + 2; i < this.#length; i += 1) {
      addTo(sums, this.messageTable.all[row[i]!]!.hashes);
    }
  }

  /**
   * The smallest hash over all renamings of the next state, which differs from the current one by
   * `change`.
   */
  #leastHash(change: Change): { readonly hi: number; readonly lo: number } {
    const { before, after, delivered, sent } = change;
    const sums = this.#successorSums;
    sums.set(this.#sums);
    addTo(sums, change.history.hashes);
    if (before !== after) {
      takeFrom(sums, before.hashes);
      addTo(sums, after.hashes);
    }

    const { all } = this.messageTable;
    if (delivered >= 0) takeFrom(sums, all[delivered]!.hashes);
    for (let i = 0; i < sent.length; i += 1) {
      addTo(sums, all[sent[i]!]!.hashes);
    }

    const least = this.#least;
    for (let at = 0; at < sums.length; at += 2) {
      const lo = scramble((sums[at + 1]! + change.spentBudgets) | 0);
      const hi = scramble(sums[at]! ^ lo);
      if (at === 0 || hi < least.hi || (hi === least.hi && lo < least.lo)) {
        least.hi = hi;
        least.lo = lo;
      }
    }
    return least;
  }
}

/** A transition from the current state to the next one. */
interface Change {
  readonly before: MemberState;
  readonly after: MemberState;
  readonly history: History;
  readonly spentBudgets: number;
  /** The message that is no longer in transit, or -1. */
  readonly delivered: number;
  readonly sent: readonly number[];
}

function addTo(sums: Hashes, hashes: Hashes): void {
  for (let i = 0; i < sums.length; i += 1) {
    sums[i] = (sums[i]! + hashes[i]!) | 0;
  }
}

function takeFrom(sums: Hashes, hashes: Hashes): void {
  for (let i = 0; i < sums.length; i += 1) {
    sums[i] = (sums[i]! - hashes[i]!) | 0;
  }
}
