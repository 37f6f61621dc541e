/**
 * Everything that the user's rules can see of a run: operations, exposed values, and printed lines.
 */
import type { Operation } from 'seedraft/check';
import { hash64 } from 'seedraft/codec';
import { type OperationCounts, Violation } from 'seedraft/sim';
import { largestDrift, OwnMistake } from '#simulator';
import type { Seen, SeenOperation, ServiceRule, ServiceRules } from '../define.ts';
import type { ProgramWorld } from './world.ts';

type Mutable<T> = { -readonly [K in keyof T]: T[K] };
type Action = () => unknown;

/** What a run tells those who explain it. */
export interface SeenObserver {
  onInvoke(operation: SeenOperation): void;
  onComplete(operation: SeenOperation): void;
}

export class SeenRun implements Seen {
  readonly operations: Mutable<SeenOperation>[] = [];
  readonly exposed: Record<string, Record<string, unknown>> = {};
  healed: number | null = null;
  readonly clockDrift: number;
  witness: SeenObserver | null = null;
  /** Something was seen since the rules were last checked. */
  #isNew = false;
  #order = 0;
  readonly #places = new Map<number, { invoked: number; returned: number }>();
  /** Failed operations whose error says that they had no effect. */
  readonly #withoutEffect = new Set<SeenOperation>();
  readonly #world: ProgramWorld;

  constructor(world: ProgramWorld) {
    this.#world = world;
    this.clockDrift = largestDrift(world.plan) / 1_000_000;
  }

  get log(): Seen['log'] {
    return this.#world.printed.map(({ at, host, line }) => ({
      at: at / 1000,
      program: host,
      line,
    }));
  }

  get open(): readonly SeenOperation[] {
    return this.operations.filter(({ outcome }) => outcome === 'open');
  }

  /** The rules must be checked again. */
  takeNew(): boolean {
    const isNew = this.#isNew;
    this.#isNew = false;
    return isNew;
  }

  /** `operation` and `expose` of define.ts, as the program on this machine gets them. */
  functionsFor(machine: string): Readonly<Record<string, unknown>> {
    return {
      operation: (name: string, ...given: readonly unknown[]) =>
        this.#operate(machine, name, given.length > 1 ? given[0] : null, given.at(-1) as Action),
      expose: (name: string, value: unknown) => {
        this.exposed[machine] = { ...this.exposed[machine], [name]: plain(name, value) };
        this.#isNew = true;
      },
    };
  }

  async #operate(client: string, name: string, input: unknown, action: Action): Promise<unknown> {
    if (typeof name !== 'string' || typeof action !== 'function') {
      throw new TypeError(
        "operation takes a name and a function: operation('buy', async () => ...)",
      );
    }
    const id = this.operations.length + 1;
    const operation: Mutable<SeenOperation> = {
      id,
      client,
      name,
      input: plain(name, input),
      outcome: 'open',
      output: null,
      error: null,
      began: this.#world.now / 1000,
      ended: null,
    };
    this.operations.push(operation);
    this.#places.set(id, { invoked: this.#next(), returned: Infinity });
    this.witness?.onInvoke(operation);
    try {
      const output = await action();
      operation.output = plain(name, output ?? null);
      operation.outcome = 'ok';
      this.#places.get(id)!.returned = this.#next();
      return output;
    } catch (error) {
      operation.outcome = 'failed';
      operation.error = describe(error);
      const { outcome } = error as { readonly outcome?: unknown };
      if (outcome === 'not applied') this.#withoutEffect.add(operation);
      return undefined;
    } finally {
      operation.ended = this.#world.now / 1000;
      this.#isNew = true;
      this.#world.choices.mix(hash64(JSON.stringify(operation)).lo);
      this.witness?.onComplete(operation);
    }
  }

  #next(): number {
    this.#order += 1;
    return this.#order - 1;
  }

  history(): Operation[] {
    const effective = this.operations.filter((operation) => !this.#withoutEffect.has(operation));
    return effective.map(({ id, client, name, input, output, outcome }) => ({
      process: Number(client.replace(/\D+/g, '')),
      f: name,
      input,
      output: outcome === 'ok' ? output : undefined,
      ...this.#places.get(id)!,
    }));
  }

  countInto(counts: OperationCounts): void {
    const count = (wanted: string): number =>
      this.operations.filter(({ outcome }) => outcome === wanted).length;
    counts.invoked = this.operations.length;
    counts.acknowledged = count('ok');
    counts.writes = counts.acknowledged;
    counts.info = count('failed');
    counts.open = count('open');
  }
}

/** The rules of one kind, with the number of times that each was checked or seen. */
export class RuleSet {
  readonly counts: Record<string, number>;
  readonly #rules: ServiceRules;

  constructor(rules: ServiceRules = {}) {
    this.#rules = rules;
    this.counts = Object.fromEntries(Object.keys(rules).map((name) => [name, 0]));
  }

  /** Throws a Violation with the first broken rule. */
  assertAll(seen: Seen): void {
    for (const [name, rule] of Object.entries(this.#rules)) {
      this.counts[name]! += 1;
      const flaw = flawOf(name, rule, seen);
      if (flaw !== null) throw new Violation(name, flaw);
    }
  }

  /**
   * Counts the rules that hold now. Null: each has held at least once; otherwise one that has not,
   * and why.
   */
  note(seen: Seen): { readonly name: string; readonly flaw: string } | null {
    let missing: { name: string; flaw: string } | null = null;
    for (const [name, rule] of Object.entries(this.#rules)) {
      if (this.counts[name]! > 0) continue;
      const flaw = flawOf(name, rule, seen);
      if (flaw === null) this.counts[name]! += 1;
      else missing ??= { name, flaw };
    }
    return missing;
  }
}

/** Null: the rule holds. */
function flawOf(name: string, rule: ServiceRule, seen: Seen): string | null {
  try {
    const answer: unknown = rule(seen);
    if (answer === undefined || answer === true) return null;
    if (answer === false) return `the rule "${name}" returned false`;
    if (typeof answer === 'string') return answer;
  } catch (error) {
    if (error instanceof Error && error.name === 'AssertionError') return error.message;
    throw new OwnMistake(`the rule "${name}" threw`, error);
  }
  throw new OwnMistake(
    `the rule "${name}" must return true, false, or a sentence that says what is wrong; it may also use node:assert`,
  );
}

/** A copy, since the program may change the value later. */
function plain(name: string, value: unknown): unknown {
  try {
    return structuredClone(value);
  } catch {
    throw new TypeError(`${name}: the value must be plain data, which can be copied`);
  }
}

/** With its causes: `fetch failed: connect ECONNREFUSED`. */
function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const cause = error.cause === undefined ? '' : `: ${describe(error.cause)}`;
  return `${error.message}${cause}`;
}
