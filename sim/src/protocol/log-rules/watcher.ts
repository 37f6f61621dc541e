/** Describes a member after each of its steps, and tells the rules that are on what it has done. */
import { BrokenEntry } from '../../violations/broken-entry.ts';
import { Text } from '../../violations/text.ts';
import { Violation } from '../../violations/violation.ts';
import {
  NOTHING_TO_CHECK,
  type ProtocolEvent,
  type ProtocolMemberView,
  type ProtocolView,
  type ProtocolWatcher,
} from '../protocol.ts';
import { checkedMember, checkedTerm, type LogMember } from './description.ts';
import { seenAt } from './entries.ts';
import { History } from './history.ts';
import { type Entry, Ledger } from './ledger.ts';
import type { Finding, Hooks, LogRule, Running } from './log-rule.ts';
import { TrackedMember } from './member.ts';

export type Describe = (state: unknown, member: ProtocolMemberView) => unknown;

type Step = Extract<ProtocolEvent, { type: 'step' }>;
type Listener = { readonly name: string; readonly hooks: Hooks };

export class LogWatcher implements ProtocolWatcher {
  readonly found: Violation[] = [];
  /**
   * Lists only the rules that are on, or were asked for, so that others do not count as untested.
   * `logRules` counts the steps at which any was on.
   */
  readonly checks: Record<string, number> & { logRules: number } = { logRules: 0 };
  readonly #describe: Describe;
  readonly #ledger = new Ledger();
  readonly #history = new History();
  readonly #members: TrackedMember[] = [];
  readonly #listeners: { [H in keyof Hooks]?: Listener[] } = {};
  /** The rules whose fields no description has had yet. */
  readonly #waiting: Map<string, LogRule>;
  /** The fields that descriptions have had. */
  readonly #fields = new Set<string>();
  /** Otherwise any learner may be the first to commit an entry, and compact it at once. */
  readonly #onlyLeadersCommit: boolean;
  #isAnyOn = false;

  constructor(describe: Describe, rules: ReadonlyMap<string, LogRule>, asked: readonly string[]) {
    this.#describe = describe;
    this.#waiting = new Map(rules);
    this.#onlyLeadersCommit = rules.has('leader-completeness');
    for (const name of asked) this.checks[name] = 0;
  }

  check({ members }: ProtocolView, event: ProtocolEvent): typeof NOTHING_TO_CHECK {
    if (event.type !== 'step' && event.type !== 'crash') return NOTHING_TO_CHECK;
    if (this.#members.length === 0)
      this.#members.push(...members.map((view) => new TrackedMember(view, members, this.#ledger)));
    const member = this.#members.find(({ name }) => name === event.member)!;
    if (event.type === 'step') this.#afterStep(member, event);
    else this.#forget(member);
    return NOTHING_TO_CHECK;
  }

  finish(): void {
    for (const member of this.#members) {
      if (member.now === null) continue;
      member.before = member.now;
      this.#readLog(member as Running, true);
    }
  }

  #afterStep(tracked: TrackedMember, { input, effects }: Step): void {
    tracked.steps += 1;
    tracked.isQuiet =
      input.type === 'Persisted' || !(effects.send?.length || effects.replies?.length);
    const given = this.#describe(tracked.view.state, tracked.view);
    if (given === null) {
      this.#forget(tracked);
      return;
    }

    const described = checkedMember(given);
    this.#switchOn(described);
    if (this.#isAnyOn) this.checks.logRules += 1;
    const now = tracked.describe(described);
    const member = tracked as Running;
    const { before } = member;
    if (now.term > this.#ledger.highestTerm) this.#ledger.highestTerm = now.term;
    if (now.term < this.#ledger.lowestTerm) this.#ledger.lowestTerm = now.term;
    this.#readLog(member, false);

    const isCompacted = before
      ? now.first !== before.first || now.compacted !== before.compacted
      : now.compacted > 0 || now.first > 1;
    if (isCompacted) this.#tell('onCompaction', member);
    if (described.messageTerm !== undefined) this.#tellOfMessages(member, effects.send ?? []);
    if (now.leads && !member.keptLeading) this.#tell('onElected', member);
    this.#tell('onStep', member);
    if (input.type === 'Persisted') this.#tell('onPersisted', member);
    if (before === null) this.#tell('onRecovered', member);
  }

  #forget(member: TrackedMember): void {
    if (member.now !== null) this.#tell('onForgetting', member as Running);
    member.forget();
  }

  #switchOn(described: LogMember): void {
    const fields = this.#fields;
    const { size } = fields;
    // biome-ignore lint/suspicious/noForIn: it runs at each step, and allocates nothing.
    for (const key in described) fields.add(key);
    if (fields.size === size) return;
    for (const [name, rule] of this.#waiting) {
      if (!rule.needs.every((need) => [need].flat().some((key) => fields.has(key)))) continue;
      this.#waiting.delete(name);
      this.#isAnyOn = true;
      this.checks[name] ??= 0;
      const hooks = rule.watch({ ledger: this.#ledger, members: this.#members });
      for (const hook of HOOKS) {
        if (hooks[hook] === undefined) continue;
        this.#listeners[hook] = [...(this.#listeners[hook] ?? []), { name, hooks }];
      }
    }
  }

  #readLog(member: Running, isWhole: boolean): void {
    const { described, commit, compacted } = member.now;
    const changes = described.log === undefined ? [] : member.readLog(isWhole);
    for (const change of changes) this.#history.note(member, change);
    if (described.log !== undefined) this.#readCommits(member);
    const ledger = this.#ledger;
    const mayBeFirst = !this.#onlyLeadersCommit || described.leads !== false || member.isNew;
    if (mayBeFirst && Math.min(commit, compacted) > ledger.committed) {
      ledger.committed = Math.min(commit, compacted);
      ledger.hasGaps ||= ledger.committed > 0;
    }
    for (const change of changes) this.#tell('onChange', member, change);
  }

  #readCommits(member: Running): void {
    const { first, commit } = member.now;
    const ledger = this.#ledger;
    // A leader may commit and compact in one step. What others compact may be another's snapshot.
    const seenFrom = member.keptLeading ? Math.min(first, member.before!.first) : first;
    member.reported = Math.min(member.reported, commit);
    for (let index = Math.max(member.reported + 1, seenFrom); index <= commit; index += 1) {
      // A deposed leader may have installed a snapshot over its entries.
      if (index < first && index <= ledger.committed) continue;
      const entry = member.entryAt(index);
      if (entry === undefined && index < first) index = first - 1;
      else if (entry === undefined) {
        // A follower may hear of a commit before it has the entry.
        if (index > ledger.committed) this.#tell('onCommit', member, { index, entry });
        return;
      } else {
        if (index > ledger.committed && this.#isPremature(member, entry)) return;
        if (!ledger.commits.has(index)) this.#noteCommit(member, entry);
        this.#tell('onCommit', member, { index, entry });
      }
      member.reported = index;
    }
  }

  #isPremature(member: Running, entry: Entry): boolean {
    const listeners = this.#listeners.isPremature ?? NO_LISTENERS;
    return listeners.some(({ hooks }) => hooks.isPremature!(member, entry));
  }

  #noteCommit(member: Running, entry: Entry): void {
    const ledger = this.#ledger;
    const { highestTerm } = ledger;
    const { leads, term, voters } = member.now;
    const seen = seenAt(member, entry);
    const commit = { entry, seen, term: leads ? term : highestTerm, highestTerm };
    ledger.commits.set(entry.index, commit);
    this.#history.note(member, entry);
    if (entry.index <= ledger.committed) return;
    ledger.hasGaps ||= entry.index > Math.max(ledger.committed, 0) + 1;
    ledger.committed = entry.index;
    ledger.voters = voters;
    this.#tell('onFirstCommit', member, commit);
  }

  #tellOfMessages(member: Running, send: NonNullable<Step['effects']['send']>): void {
    const { described } = member.now;
    for (const { to, message } of send) {
      const term = checkedTerm(described.messageTerm!(message), 'messageTerm');
      if (term === undefined) continue;
      const sent = { to, message, term };
      if (described.isVote?.(message)) this.#tell('onVote', member, sent);
      this.#tell('onSent', member, sent);
    }
  }

  #tell<H extends Exclude<keyof Hooks, 'isPremature'>>(
    hook: H,
    member: Running,
    about?: Parameters<Required<Hooks>[H]>[1],
  ): void {
    for (const { name, hooks } of this.#listeners[hook] ?? NO_LISTENERS) {
      const found = (hooks[hook] as (member: Running, about: unknown) => Finding)(member, about);
      if (found === NOTHING_TO_CHECK) continue;
      this.checks[name]! += 1;
      if (found === undefined) continue;
      if (found instanceof Violation) this.found.push(found);
      else if (found instanceof Text) this.found.push(new Violation(name, found));
      else this.found.push(new BrokenEntry(name, found.message, this.#history.of(found.index)));
    }
  }
}

const NO_LISTENERS: readonly Listener[] = [];

const HOOKS = Object.keys({
  isPremature: 0,
  onFirstCommit: 0,
  onCommit: 0,
  onChange: 0,
  onCompaction: 0,
  onVote: 0,
  onSent: 0,
  onElected: 0,
  onStep: 0,
  onPersisted: 0,
  onForgetting: 0,
  onRecovered: 0,
} satisfies Record<keyof Hooks, 0>) as (keyof Hooks)[];
