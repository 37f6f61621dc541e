/**
 * The progress of a run as a whole: how often each handler has run, and the latest state. Members
 * apply the same entries, so only the first to take a step counts it.
 */

import type { HandlerCount } from '../../../../sim/src/index.ts';
import type { Answer, Request, Spec } from '../../../machine/src/index.ts';
import { withCodes } from '../campaign/untested.ts';
import type { MachineStep } from './step.ts';
import { TextFields } from './text-fields.ts';

/** A state, with the version of the definition that it belongs to. */
export interface MemberState {
  readonly spec: Spec;
  readonly state: object;
  /**
   * With tables, this tries a request, since `state` then serves only to draw inputs.
   */
  readonly isRejected?: (request: Request, caller: Uint8Array | undefined) => boolean;
}

type Count = { -readonly [Key in keyof HandlerCount]: HandlerCount[Key] };

export class Progress {
  /** The member that is furthest ahead, and its cluster time. */
  latest: { readonly member: MemberState; readonly time: number } | null = null;
  readonly #operations = new Map<string, Count>();
  readonly #timers = new Map<string, Count>();
  readonly #migrations = new Map<string, Count>();
  readonly #effects = new Map<string, Count>();
  readonly #moments = new Map<string, Count>();
  /**
   * With tables: the runs by the earlier version, which are no coverage of the current handlers.
   */
  readonly #ofEarlier = new Map<Count, { accepted: number; rejected: number }>();
  readonly #codes = new Map<Count, Set<string>>();
  readonly #texts = new Map<string, TextFields>();
  readonly #open = new Map<string, HandlerCount>();
  #position = 0;
  /** This is false while a member takes a step that another member has already taken. */
  #isNew = true;

  /**
   * `migrations` are the tables and fields that the run's upgrade is to migrate, and `moments` the
   * names in the config's `sometimes`.
   */
  constructor(
    { commands, queries, timers, effects }: Spec,
    migrations: Iterable<string> = [],
    moments: Iterable<string> = [],
  ) {
    const counts = { accepted: 0, rejected: 0 };
    for (const name of commands.keys())
      this.#operations.set(name, { kind: 'command', name, ...counts });
    for (const [name, { isInternal }] of commands)
      if (!isInternal) this.#texts.set(name, new TextFields(name));
    for (const name of queries.keys())
      this.#operations.set(name, { kind: 'query', name, ...counts });
    for (const name of timers.keys()) this.#timers.set(name, { kind: 'timer', name, ...counts });
    for (const name of migrations)
      this.#migrations.set(name, { kind: 'migration', name, ...counts });
    for (const name of effects.keys()) this.#effects.set(name, { kind: 'effect', name, ...counts });
    for (const name of moments) this.#moments.set(name, { kind: 'moment', name, ...counts });
  }

  get handlers(): HandlerCount[] {
    const handlers = [
      ...this.#operations.values(),
      ...this.#timers.values(),
      ...this.#migrations.values(),
      ...this.#effects.values(),
      ...this.#moments.values(),
    ].map((one) => {
      const { accepted = 0, rejected = 0 } = this.#ofEarlier.get(one) ?? {};
      const count = {
        ...one,
        accepted: one.accepted - accepted,
        rejected: one.rejected - rejected,
      };
      return withCodes(count, this.#codes.get(one) ?? []);
    });
    return [
      ...handlers,
      ...new Map(this.#open.values().map((one) => [one.name, one])).values(),
      ...this.#texts.values().flatMap(({ counts }) => counts),
    ];
  }

  /** Returns undefined for an operation that only the earlier version has. */
  countOf(operation: string): HandlerCount | undefined {
    return this.#operations.get(operation);
  }

  runsOf(timer: string): number {
    return this.#timers.get(timer)?.accepted ?? 0;
  }

  /** Wraps a member's definition so that the runs of its timers are counted. */
  counting(spec: Spec): Spec {
    return withTimerRuns(spec, (name) => {
      if (this.#isNew) this.ran(name);
    });
  }

  migrated(name: string): void {
    this.#add(this.#migrations.get(name), 'accepted', false);
  }

  emitted(effect: string, isEarlier: boolean): void {
    this.#add(this.#effects.get(effect), 'accepted', isEarlier);
  }

  /** Lists a check as not tested, unless `closed` is called with its key before the run ends. */
  leftOpen(key: string, name: string, sentence: string): void {
    this.#open.set(key, { kind: 'check', name, sentence, accepted: 0, rejected: 0 });
  }

  closed(key: string): void {
    this.#open.delete(key);
  }

  reached(moment: string): void {
    this.#add(this.#moments.get(moment), 'accepted', false);
  }

  ran(timer: string, isEarlier = false): void {
    this.#add(this.#timers.get(timer), 'accepted', isEarlier);
  }

  /** A member is about to change its state. Returns whether it is the first to take this step. */
  begin(position: number, member: MemberState, time: number): boolean {
    this.#isNew = position > this.#position;
    if (!this.#isNew) return false;
    this.#position = position;
    this.latest = { member, time };
    return true;
  }

  answered(step: MachineStep, answer: Answer | null, isEarlier = false): void {
    const count = 'request' in step ? this.#operations.get(step.request[0]) : undefined;
    const code = answer?.[1];
    const outcome = code === undefined ? 'accepted' : 'rejected';
    this.#add(count, outcome, isEarlier);
    if ('request' in step && !isEarlier)
      this.#texts.get(step.request[0])?.take(step.request, outcome);
    if (count !== undefined && code !== undefined && !isEarlier)
      this.#codes.set(count, (this.#codes.get(count) ?? new Set<string>()).add(code));
  }

  #add(count: Count | undefined, outcome: 'accepted' | 'rejected', isEarlier: boolean): void {
    if (count === undefined) return;
    count[outcome] += 1;
    if (!isEarlier) return;
    if (!this.#ofEarlier.has(count)) this.#ofEarlier.set(count, { accepted: 0, rejected: 0 });
    this.#ofEarlier.get(count)![outcome] += 1;
  }
}

/** Wraps a definition so that each timer calls `onRun` before it runs. */
export function withTimerRuns(spec: Spec, onRun: (timer: string) => void): Spec {
  const timers = Array.from(spec.timers, ([name, { at, run }]) => {
    const observed: typeof run = (state, context) => {
      onRun(name);
      run(state, context);
    };
    return [name, { at, run: observed }] as const;
  });
  return { ...spec, timers: new Map(timers) };
}

/** This exceeds the number of commands that a simulated client puts into one entry. */
const COMMANDS_PER_ENTRY = 1024;

/** Numbers steps identically on all members: first an entry's timers, then its commands. */
export class Positions {
  #last = 0;

  ofTimers(index: number): number {
    return index * COMMANDS_PER_ENTRY;
  }

  ofNextCommand(index: number): number {
    this.#last = Math.max(this.#last, this.ofTimers(index)) + 1;
    return this.#last;
  }
}
