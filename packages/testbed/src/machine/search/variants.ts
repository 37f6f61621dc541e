/**
 * Changes one part of a call: its caller, a field or a number. A rejected call is mostly right in
 * its other parts, so a variant succeeds far more often than a new draw. For each rejection, the
 * search learns which part is worth changing.
 */
import { isRecord, isSame } from '../../../../../sim/src/index.ts';
import { drawCaller } from '../callers.ts';
import { setField } from '../inputs/json-schema.ts';
import type { CallStep } from '../runner/steps.ts';
import { Forecast, Tally } from './forecast.ts';
import { type DrawnCall, type FreeValue, type Guide, rowsFor } from './guide.ts';
import { idOfCaller, type KnownRecord } from './known.ts';
import { isFieldName, isIdField, mapLeaves, visitLeaves } from './leaves.ts';
import { drawLarge, drawSmall, numbered } from './mutations.ts';
import type { Random } from './random.ts';
import { rejectionOf, type Trace } from './trace.ts';
import type { Walker } from './walker.ts';

/** `.name` stands for that field of the input, and `any field` may also add or remove one. */
export type Part =
  | 'all'
  | 'small numbers'
  | 'large numbers'
  | 'longer lists'
  | 'inner ids'
  | 'new key'
  | 'other key'
  | 'new caller'
  | 'caller'
  | 'input'
  | 'number'
  | 'any field'
  | `.${string}`;

/** A part may have few values, so it is drawn up to this often until it differs. */
const MAX_DRAWS = 3;
const COST_OF_DRAW = 0.1;
const MAX_CALLERS = 12;

const mayBeNewKey = ({ field }: FreeValue): boolean => field.takesNewKeys;
const isShortList = (value: unknown): value is unknown[] =>
  Array.isArray(value) && value.length < 3;
const mayBeInnerId = ({ field, domain }: FreeValue): boolean => field.mayBeInnerId(domain);
const isAmount = ({ value, isKey }: FreeValue): boolean => typeof value === 'number' && !isKey;

export class Variants {
  readonly #walker: Walker;
  readonly #guide: Guide;
  readonly #random: Random;
  readonly #afterStep: () => boolean;
  /**
   * For each operation, rejection and part: how often it was changed, and how often that helped.
   */
  readonly #scores = new Tally();
  readonly #forecast = new Forecast();

  /** `afterStep` returns false if the search must not go on. */
  constructor(walker: Walker, guide: Guide, random: Random, afterStep: () => boolean) {
    this.#walker = walker;
    this.#guide = guide;
    this.#random = random;
    this.#afterStep = afterStep;
  }

  /** Draws a promising call around these rows, and attempts it. */
  call(f: string, rows: readonly KnownRecord[], retries: number): void {
    for (let left = MAX_DRAWS; left > 0; left -= 1) {
      const drawn = this.#draw(f, rows);
      if (!this.isPromising(drawn)) continue;
      this.attempt(drawn, retries);
      return;
    }
  }

  isPromising(drawn: DrawnCall): boolean {
    return this.#random.chance(this.#forecast.of(drawn, this.#walker.known).share);
  }

  /** Sends a valid call, and up to `retries` variants of it while it is rejected. */
  attempt(drawn: DrawnCall, retries: number): void {
    const [walker, random, { f }] = [this.#walker, this.#random, drawn.call];
    const hasSucceeded = this.#guide.profile(f).writes.size > 0;
    const sent = [drawn.call];
    let best = this.#send(drawn);
    for (let left = retries; this.#afterStep() && left > 0; left -= 1) {
      const code = rejectionOf(best);
      if (code === undefined || this.#guide.profile(f).isSlow) return;
      const parts = partsOf(best.drawn!, walker.callers() === null);
      const scores = parts.map((part) => this.#scores.of([f, code, part]));
      const odds = scores.map(({ tried, succeeded }) => (succeeded + 0.5) / (tried + 1));
      // Some rejections are due to the state, and no variant helps.
      if (hasSucceeded && !random.chance(0.2 + 5 * Math.max(...odds))) return;
      const at = random.weighted(odds.map((one) => one * one));
      const variant = this.vary(best.drawn!, parts[at]!, walker.known.rowsNamed(best.reads.found));
      const isWorthSending =
        variant !== undefined &&
        !sent.some((one) => isSame(one, variant.call)) &&
        this.isPromising(variant);
      scores[at]!.tried += isWorthSending ? 1 : 0.1;
      if (!isWorthSending) continue;
      sent.push(variant.call);
      const next = this.#send(variant);
      // A call that has found rows in more tables has probably passed more checks.
      const [isAccepted, gain] = [
        rejectionOf(next) === undefined,
        next.reads.hits - best.reads.hits,
      ];
      // A whole new call is worth less, since it leaves the rows that were meant.
      scores[at]!.succeeded +=
        (isAccepted ? 1 : gain > 0 ? 0.3 : 0) * (parts[at] === 'all' ? 0.5 : 1);
      if (isAccepted || gain >= 0) best = next;
    }
  }

  /**
   * Returns a valid call that differs in this part, if one is found. New values come from `rows`.
   */
  vary(drawn: DrawnCall, part: Part, rows: readonly KnownRecord[]): DrawnCall | undefined {
    for (let left = MAX_DRAWS; left > 0; left -= 1) {
      const variant = this.#changed(drawn, part, left > 1 ? rows : []);
      if (!isSame(variant.call, drawn.call) && this.#walker.isValid(variant.call)) return variant;
    }
    return undefined;
  }

  #draw(f: string, rows: readonly KnownRecord[]): DrawnCall {
    this.#walker.runner.session.overhead += COST_OF_DRAW;
    return this.#guide.draw(f, this.#walker, rows);
  }

  #send(drawn: DrawnCall): Trace {
    const walker = this.#walker;
    const { learn } = this.#forecast.of(drawn, walker.known);
    walker.send(drawn);
    learn(rejectionOf(walker.last!) === undefined);
    return walker.last!;
  }

  /** Returns undefined if no other caller has the role that the operation needs. */
  #otherCaller({ f, caller }: CallStep): unknown {
    const [walker, profile] = [this.#walker, this.#guide.profile(f)];
    const all = (walker.callers() ?? [...walker.known.callers.values()]).slice(-MAX_CALLERS);
    const others = all.filter(
      (one) => caller === undefined || idOfCaller(one) !== idOfCaller(caller),
    );
    return this.#random.recent(
      this.#random.chance(0.3)
        ? others
        : others.filter((one) => profile.isLikelyCaller(one, walker.known)),
    );
  }

  #changed(drawn: DrawnCall, part: Part, rows: readonly KnownRecord[]): DrawnCall {
    const [walker, random, { call, free }] = [this.#walker, this.#random, drawn];
    if (part === 'number' && free.some(isAmount)) return this.#withOtherNumber(drawn);
    if (part === 'small numbers' || part === 'large numbers') {
      const draw = part === 'small numbers' ? drawSmall : drawLarge;
      return free
        .filter((one) => isAmount(one) && !one.field.mayBeTime)
        .reduce((now, one) => withValue(now, one, draw(random, one.domain)), drawn);
    }
    if (part === 'inner ids') return this.#withIdsFrom(rows, drawn);
    if (part === 'new key') {
      const old = random.pick(free.filter(mayBeNewKey))!;
      return withValue(drawn, old, numbered(old.value, random.below(100), old.domain));
    }
    if (part === 'other key') {
      const old = random.pick(free.filter(({ field }) => field.isLookedUp));
      const key =
        old &&
        random.recent(
          old.field.keysIn(walker.known).filter((one) => one !== old.value && old.domain.fits(one)),
        );
      return key === undefined ? drawn : withValue(drawn, old!, key, true);
    }
    if (part === 'longer lists' && !Object.values(call.input ?? {}).some(isShortList)) return drawn;
    if (part === 'new caller') {
      const { schema } = walker.runner.session.application.spec.caller!;
      return { call: { ...call, caller: drawCaller(schema, random, {}) }, free };
    }
    const caller = part === 'caller' && call.caller !== undefined && this.#otherCaller(call);
    if (caller) return { call: { ...call, caller }, free };
    // A new value must fit the rows that the rest of the call still names.
    const name = part[0] === '.' ? part.slice(1) : undefined;
    const others = part === 'input' ? [] : free.filter(({ field }) => field.name !== name);
    const kept = rowsFor(others, walker.known);
    const other = this.#draw(call.f, part === 'all' ? [] : [...rows, ...kept]);
    if (part === 'all') return other;
    if (part === 'caller') return { call: { ...call, caller: other.call.caller }, free };

    const [old, fresh] = [call.input, other.call.input];
    // An input without free values may be one of the user's examples, which must stay whole.
    const isDivisible =
      free.length > 0 && other.free.length > 0 && isRecord(old) && isRecord(fresh);
    if (part === 'input' || !isDivisible)
      return { call: { ...call, input: fresh }, free: other.free };
    const keys = Object.keys({ ...old, ...fresh });
    const isOpen = (key: string): boolean =>
      !isSame(old[key], fresh[key]) &&
      !free.some(({ value, isKey }) => isKey && value === old[key]);
    const changed = name ?? random.pick(keys.filter(isOpen));
    const input: Record<string, unknown> = {};
    for (const key of keys) {
      const [list, more] = [old[key], fresh[key]];
      const from = part !== 'longer lists' && key === changed ? fresh : old;
      if (part === 'longer lists' && isShortList(list) && Array.isArray(more)) {
        const added = more.filter((one) => !list.some((item) => isSame(item, one))).slice(0, 1);
        setField(input, key, [...list, ...added]);
      } else if (Object.hasOwn(from, key)) setField(input, key, from[key]);
    }
    return { call: { ...call, input }, free: freeValuesIn(input, [...free, ...other.free]) };
  }

  /** All ids change together, since a rejection does not say which of them was wrong. */
  #withIdsFrom(rows: readonly KnownRecord[], drawn: DrawnCall): DrawnCall {
    const unused = new Set(
      rows.flatMap(({ values, fields }) =>
        values.filter((_, at) => fields[at]![0] !== '#' && isIdField(fields[at]!)),
      ),
    );
    return drawn.free.filter(mayBeInnerId).reduce((now, one) => {
      const id = this.#random.pick([...unused].filter(one.domain.fits));
      return id !== undefined && unused.delete(id) ? withValue(now, one, id, true) : now;
    }, drawn);
  }

  #withOtherNumber(drawn: DrawnCall): DrawnCall {
    const random = this.#random;
    const old = random.pick(drawn.free.filter(isAmount))!;
    const number = old.value as number;
    const candidates = [
      1,
      1,
      2,
      3,
      number + 1,
      number - 1,
      Math.floor(number / 2),
      random.magnitude(8),
      drawLarge(random, old.domain),
    ];
    return withValue(drawn, old, random.pick(candidates.filter(old.domain.fits)));
  }
}

function withValue(
  { call, free }: DrawnCall,
  old: FreeValue,
  value = old.value,
  isKey = false,
): DrawnCall {
  const input = mapLeaves(call.input, '', (leaf, field) =>
    leaf === old.value && field === old.field.name ? value : leaf,
  );
  return {
    call: { ...call, input },
    free: freeValuesIn(input, [...free, { ...old, value, isKey }]),
  };
}

function partsOf({ call, free }: DrawnCall, mayInventCallers: boolean): Part[] {
  // The keys of a dictionary are data, of which there may be any number.
  const fields = isRecord(call.input) ? Object.keys(call.input).filter(isFieldName) : [];
  const parts: Part[] = ['all', ...fields.map((key) => `.${key}` as const)];
  if (call.caller !== undefined) parts.push('caller', 'input');
  if (free.some(isAmount)) parts.push('number', 'small numbers');
  if (call.caller !== undefined && mayInventCallers) parts.push('new caller');
  if (free.some(mayBeNewKey)) parts.push('new key');
  if (free.some(mayBeInnerId)) parts.push('inner ids');
  return parts;
}

function freeValuesIn(input: unknown, candidates: readonly FreeValue[]): FreeValue[] {
  const found: FreeValue[] = [];
  visitLeaves(input, '', (leaf, name) => {
    const free = candidates.find(({ value, field }) => value === leaf && field.name === name);
    if (free !== undefined) found.push(free);
  });
  return found;
}
