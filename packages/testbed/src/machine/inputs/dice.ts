/** The random choices from which one input is made. */
import type { UserDraw } from '../../../../../sim/src/index.ts';
import type { BranchSearch } from './branches.ts';
import { type Known, knownFor } from './known.ts';
import type { Below } from './pattern.ts';

export type Draw = Pick<UserDraw, 'integer' | 'key'>;

/** The values that a field accepts, as far as that is known without its whole schema. */
export interface Domain {
  readonly type: 'string' | 'number' | 'bigint' | 'date';
  readonly format?: string | undefined;
  /** The user has given this number an upper bound. */
  readonly isBounded?: boolean;
  readonly fits: (value: unknown) => boolean;
}

export interface Sources {
  /** May replace a value that was drawn from a pool. Enums and examples are never replaced. */
  readonly choose?: (dice: Dice, domain: Domain, drawn: unknown) => unknown;
  /** If set, a list has at most one item more than it needs, or two if it may be empty. */
  readonly hasShortLists?: boolean;
  /** Returns related values from the machine's state or its recent calls. */
  readonly row?: (field: string, below: Below) => readonly Known[];
  /** If set, most values are taken from `row` instead of the pools. */
  readonly prefersKnown?: boolean;
  /** If set, known numbers of any size are used, since each input is tried before it is sent. */
  readonly isSearch?: boolean;
}

/**
 * These thresholds divide a roll from 0 to 99. In rising order it selects: one of the first four
 * values of a pool, a known value, an odd value, and one of the pool's other values.
 */
const KNOWN_FROM = 50;
const ODD_FROM = 70;
const RARE_FROM = 76;
const EDGE_FROM = 88;

/** An input fills at most this many deeply nested optional keys and lists, which ends recursion. */
const DEEP_PARTS = 32;
/** Each input fills one in N deep parts. A large N saves budget for the end of a wide schema. */
const DEEP_ODDS = [2, 2, 6, 40];

/** One draw decides most values, and 0 gives the simplest, so that fast-check can shrink them. */
export class Dice {
  /** The key whose value is being drawn. */
  field = '';
  /** The target depth of a dive, which generates a deeply nested value. It is 0 outside a dive. */
  dive = 0;
  /** The depth that a dive has added. */
  dived = 0;
  /** Whether a value was drawn that the machine may be unable to store. */
  isOdd = false;
  /** Set only while a schema is prepared. */
  branches: BranchSearch | null = null;
  readonly below: Below = (limit) => this.#draw.integer(0, limit - 1);
  readonly #draw: Draw;
  readonly #sources: Sources;
  #row: readonly Known[] | null = null;
  #deepParts = 0;
  #deepOdds: number | undefined;

  constructor(draw: Draw, sources: Sources = {}) {
    this.#draw = draw;
    this.#sources = sources;
  }

  /** Usually picks one of the pool's first four values, and sometimes a known, odd or rare one. */
  from<T>(pool: readonly T[], type?: string, odd: readonly T[] = []): T {
    const roll = this.below(100);
    const first = this.#sources.prefersKnown ? 5 : KNOWN_FROM;
    const known =
      type !== undefined && roll >= first && roll < ODD_FROM ? this.#known(type) : undefined;
    if (known !== undefined) return known as T;
    if (roll >= ODD_FROM && roll < RARE_FROM && odd.length > 0) {
      this.isOdd = true;
      return odd[this.below(odd.length)]!;
    }
    if (roll < RARE_FROM) return pool[(roll % 4) % pool.length]!;

    // The plan's number of keys decides how much of a pool a run uses.
    const rare = roll < EDGE_FROM ? Number(this.#draw.key().slice(1)) : roll - EDGE_FROM;
    return pool[(4 + rare) % pool.length]!;
  }

  /** Like `from`, but a guide may choose another value of the domain. */
  within(domain: Domain, pool: readonly unknown[], odd?: readonly unknown[]): unknown {
    const drawn = this.from(pool, domain.type === 'date' ? undefined : domain.type, odd);
    return this.#sources.choose?.(this, domain, drawn) ?? drawn;
  }

  /** Picks the length of a list that needs `least` items. */
  length(pool: readonly number[], least: number): number {
    return this.#sources.hasShortLists ? Math.max(1, least) + this.below(2) : this.from(pool);
  }

  /** Whether to fill an optional key or a list that lies deep in the input. */
  fillsDeepPart(): boolean {
    if (this.#deepParts === DEEP_PARTS) return false;
    this.#deepOdds ??= DEEP_ODDS[this.below(DEEP_ODDS.length)]!;
    if (this.below(this.#deepOdds) !== 1) return false;
    this.#deepParts += 1;
    return true;
  }

  #known(type: string): unknown {
    const { row, isSearch = false } = this.#sources;
    if (row === undefined) return undefined;
    // A new row is sometimes picked, since an input such as a transfer refers to two rows.
    if (this.#row === null || this.below(4) === 3) this.#row = row(this.field, this.below);
    return knownFor(this.#row, { type, field: this.field, mayBeLarge: isSearch }, this.below);
  }
}
