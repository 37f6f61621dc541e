/**
 * Chooses the calls of a run from the schemas. Operations that are seldom accepted get more draws,
 * and their inputs are tried on a copy of the state first.
 */
import type { UserDraw } from '../../../../sim/src/index.ts';
import { type SimulatedCaller, simulatedCaller } from './callers.ts';
import type { Sources } from './inputs/dice.ts';
import { fixedDraw, type Inputs } from './inputs/inputs.ts';
import { type Known, rowOf } from './inputs/known.ts';
import type { Below } from './inputs/pattern.ts';
import type { Sending } from './keyed-calls.ts';
import { searchInput } from './look-ahead.ts';
import type { Progress } from './progress.ts';
import type { GuidedCalls } from './tables/guided-calls.ts';
import { operationNamed } from './view.ts';

type Item = readonly [f: string, inputs: Inputs];
export type Menu = Record<'commands' | 'queries', readonly Item[]> & {
  readonly isEarlier: boolean;
  /** True if a workload has named the operation, so that the scenario's mix does not apply. */
  readonly isFixed?: boolean;
};

/** Each command in rotation is favoured for this many operations, so that states fill and drain. */
const PHASE = 64;
/** This many accepted operations are remembered as a source of input values. */
const MAX_RECENT = 12;
/** An operation is rare if its rejections outnumber its successes by more than this factor. */
const RARE = 4;
/** A search for an input copies the state, so searches are spaced out in proportion to cost. */
const TRIES_PER_CALL = 3;
const BYTES_PER_CALL = 256;
const MAX_BACKOFF = 6;

export class DrawnCalls {
  /** This is undefined outside the simulator, where the state cannot be read. */
  readonly #progress: Progress | undefined;
  readonly #guided: GuidedCalls | undefined;
  readonly #recent: (() => readonly unknown[])[] = [];
  readonly #sources: Sources = { row: (field, below) => this.#row(field, below) };
  readonly #eager: Sources = { ...this.#sources, prefersKnown: true };
  /** For each operation: the call number at which searching resumes, and its failed searches. */
  readonly #searches = new Map<string, { readonly from: number; readonly misses: number }>();
  #calls = 0;

  constructor(progress: Progress | undefined, guided: GuidedCalls | undefined) {
    this.#guided = guided;
    this.#progress = progress;
  }

  /** Returns undefined to request an empty read, which runs no query. */
  next(
    menu: Menu,
    draw: UserDraw,
    chooseCaller: (f: string) => SimulatedCaller | null,
  ): Sending | undefined {
    this.#calls += 1;
    const item = this.#choose(menu, draw);
    if (item === undefined) return undefined;
    const guided = this.#guided?.callFor(item[0], menu.isEarlier);
    if (guided !== undefined)
      return {
        f: guided.f,
        input: guided.input,
        caller: guided.caller === undefined ? null : simulatedCaller(guided.caller),
      };
    const caller = chooseCaller(item[0]);
    return { f: item[0], input: this.#input(item, draw, caller?.bytes), caller };
  }

  /**
   * Remembers an accepted call. `values` lazily decodes its input and result, as few are needed.
   */
  accepted(values: () => readonly unknown[]): void {
    if (this.#recent.push(values) > MAX_RECENT) this.#recent.shift();
  }

  #choose({ commands, queries, isFixed }: Menu, draw: UserDraw): Item | undefined {
    if (draw.mix !== undefined && !isFixed) {
      // This may find nothing, since an earlier version of the machine may lack the operation.
      const name = draw.weighted(draw.mix);
      return [...commands, ...queries].find(([f]) => f === name);
    }
    // The list is empty if all commands are internal.
    if (commands.length === 0) return queries.length > 0 ? draw.pick(queries) : undefined;
    const roll = draw.integer(0, 99);
    if (roll < 38) return draw.pick(commands);
    if (roll < 50) {
      // A command that is never accepted must not starve the others.
      const rare = commands.filter(([f]) => this.#isRare(f) && this.#maySearch(f));
      return draw.pick(rare.length > 0 ? rare : commands);
    }
    if (roll < 70) return commands[Math.floor(draw.id / PHASE) % commands.length];
    if (queries.length > 0) return draw.pick(queries);
    return roll < 90 ? draw.pick(commands) : undefined;
  }

  #isRare(f: string): boolean {
    const count = this.#progress?.countOf(f);
    return count !== undefined && count.rejected > RARE * count.accepted + 1;
  }

  #maySearch(f: string): boolean {
    return this.#calls >= (this.#searches.get(f)?.from ?? 0);
  }

  #input([f, inputs]: Item, draw: UserDraw, caller: Uint8Array | undefined): unknown {
    const latest = this.#progress?.latest;
    const isSearched = latest && this.#isRare(f) && this.#maySearch(f);
    if (!isSearched || operationNamed(latest.member.spec, f)?.input === undefined) {
      const count = this.#progress?.countOf(f);
      const isMostlyRejected = count !== undefined && count.rejected > count.accepted;
      return inputs(draw, isMostlyRejected && draw.integer(0, 2) > 0 ? this.#eager : this.#sources);
    }

    const seeded = fixedDraw(draw.integer(0, 0xffff));
    const sources = { ...this.#eager, isSearch: true };
    const { input, isFound, tried, bytes } = searchInput(
      latest.member,
      latest.time,
      f,
      () => inputs(seeded, sources),
      caller,
    );
    const misses = isFound ? 0 : (this.#searches.get(f)?.misses ?? 0) + 1;
    const wait =
      (tried / TRIES_PER_CALL) * Math.min(1 + misses, MAX_BACKOFF) + bytes / BYTES_PER_CALL;
    this.#searches.set(f, { from: this.#calls + wait, misses });
    return input;
  }

  #row(field: string, below: Below): readonly Known[] {
    const state = this.#progress?.latest?.member.state;
    if (state !== undefined && below(3) > 0) return rowOf(state, field, below);
    const values = this.#recent.at(-1 - below(this.#recent.length || 1))?.() ?? [];
    return values.flatMap((value) => rowOf(value, field, below));
  }
}
