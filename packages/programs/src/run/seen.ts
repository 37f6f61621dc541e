/**
 * Everything that the user's rules can see of a run: operations, exposed values, and printed lines.
 */

import {
  acceptedByJson,
  askRule,
  HeldFinding,
  largestDrift,
  type OperationCounts,
  type OperationOutcomes,
  OutcomeSums,
  UserMistake,
  Violation,
} from '../../../../sim/src/index.ts';
import type { Operation } from '../../../check/src/index.ts';
import { hash64 } from '../../../codec/src/index.ts';
import type { Seen, SeenOperation, ServiceRule, ServiceRules } from '../define.ts';
import type { ProgramWorld } from './world.ts';

type Mutable<T> = { -readonly [K in keyof T]: T[K] };
type Action = () => unknown;

export const NOT_PLAIN_DATA = 'the value must be plain data, which can be copied';

const STATUS_LINE = /^HTTP\/1\.[01] (\d{3})/;
const STATUS_LINE_BYTES = 12;
const SERVER_ERROR = 500;
const MAX_ERROR_LENGTH = 120;

/** The status, if these bytes begin a response of HTTP/1. */
export function statusIn(bytes: Uint8Array): number | null {
  const [, status] =
    STATUS_LINE.exec(String.fromCharCode(...bytes.subarray(0, STATUS_LINE_BYTES))) ?? [];
  return status === undefined ? null : Number(status);
}

/** The implementations of those in define.ts. */
export interface ProgramFunctions {
  operation(name: string, ...given: readonly unknown[]): Promise<unknown>;
  expose(name: string, value: unknown): void;
}

/** Observes the operations of a run, for its recording. */
export interface SeenObserver {
  onInvoke(operation: SeenOperation): void;
  onComplete(operation: SeenOperation): void;
  onExpose(machine: string, name: string, value: unknown): void;
}

export class SeenRun implements Seen {
  readonly operations: Mutable<SeenOperation>[] = [];
  readonly exposed: Record<string, Record<string, unknown>> = {};
  healed: number | null = null;
  /**
   * The number of operations that have returned, and whose last response was not a server error.
   */
  successes = 0;
  readonly clockDrift: number;
  readonly wallClockStep: number;
  earlyObserver: SeenObserver | null = null;
  /** Whether anything has changed since the rules were last checked. */
  #isNew = false;
  #order = 0;
  readonly #positions = new Map<number, { invoked: number; returned: number }>();
  /** Failed operations whose error says that they had no effect. */
  readonly #withoutEffect = new Set<SeenOperation>();
  /** By the id of a machine: its open operations. */
  readonly #running = new Map<number, Set<SeenOperation>>();
  /** The last status of HTTP that an operation was answered with. */
  readonly #statuses = new Map<SeenOperation, number>();
  #warmUpOperations = 0;
  readonly #world: ProgramWorld;
  /** The values that the rules have not seen yet, each as its machine and its name. */
  readonly #unchecked = new Set<string>();
  readonly #checkRules: () => void;

  constructor(world: ProgramWorld, checkRules: () => void) {
    this.#checkRules = checkRules;
    this.#world = world;
    this.clockDrift = largestDrift(world.plan) / 1_000_000;
    const steps = world.plan.faults.filter(({ fault }) => fault === 'wall-clock-step');
    this.wallClockStep =
      Math.max(0, ...steps.map(({ parameters }) => Math.abs(Number(parameters.by)))) / 1000;

    for (const { id } of world.members) this.#running.set(id, new Set());
    world.tcpObservers.push((_host, { peer }, activity) => {
      if (activity.type === 'wrote') this.#noteStatus(peer, activity.bytes);
    });
  }

  #noteStatus(machine: number, bytes: Uint8Array): void {
    const operation = this.soleOperationOn(machine);
    if (operation === undefined) return;
    const status = statusIn(bytes);
    if (status !== null) this.#statuses.set(operation, status);
  }

  /** With several open operations it is unknown which one a response belongs to. */
  soleOperationOn(machine: number): SeenOperation | undefined {
    const running = this.#running.get(machine);
    return running?.size === 1 ? [...running][0] : undefined;
  }

  statusOf(operation: SeenOperation): number | undefined {
    return this.#statuses.get(operation);
  }

  hasSucceeded(operation: SeenOperation): boolean {
    return operation.outcome === 'ok' && (this.#statuses.get(operation) ?? 0) < SERVER_ERROR;
  }

  get log(): Seen['log'] {
    return this.#world.printed.map(({ at, host, line }) => ({
      at: at / 1000,
      program: host,
      line,
    }));
  }

  /** Lines of real servers do not count. */
  get isEmpty(): boolean {
    const world = this.#world;
    return (
      this.operations.length + Object.keys(this.exposed).length === 0 &&
      world.printed.every(({ host }) => world.hostNamed(host)!.server !== null)
    );
  }

  get open(): readonly SeenOperation[] {
    return this.operations.filter(({ outcome }) => outcome === 'open');
  }

  /** Returns whether the rules must be checked again, and clears that flag. */
  takeNew(): boolean {
    const isNew = this.#isNew;
    this.#isNew = false;
    if (isNew) this.#unchecked.clear();
    return isNew;
  }

  /** Values of one event are checked together, but none may be replaced before its check. */
  #beforeExposing(key: string): void {
    try {
      if (this.#unchecked.has(key)) this.#checkRules();
    } catch (thrown) {
      // The program could catch the violation.
      this.#world.fail(thrown as Error);
    }
    this.#unchecked.add(key);
  }

  /** Returns the implementations of `operation` and `expose` (define.ts) for one machine. */
  functionsFor(machine: string, onCall: () => void): ProgramFunctions {
    return {
      operation: (name: string, ...given: readonly unknown[]) => {
        onCall();
        return this.#operate(
          machine,
          name,
          given.length > 1 ? given[0] : null,
          given.at(-1) as Action,
        );
      },
      expose: (name: string, value: unknown) => {
        onCall();
        this.#beforeExposing(`${machine} ${name}`);
        this.exposed[machine] = { ...this.exposed[machine], [name]: copyOf(name, value) };
        this.#isNew = true;
        this.earlyObserver?.onExpose(machine, name, this.exposed[machine][name]);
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
      input: copyOf(name, input),
      outcome: 'open',
      output: null,
      error: null,
      began: this.#world.now / 1000,
      ended: null,
    };
    const running = this.#running.get(this.#world.hostNamed(client)!.id)!;
    running.add(operation);
    this.operations.push(operation);
    this.#positions.set(id, { invoked: this.#next(), returned: Infinity });
    this.earlyObserver?.onInvoke(operation);

    try {
      const output = await action();
      operation.output = copyOf(name, output ?? null);
      operation.outcome = 'ok';
      if (this.hasSucceeded(operation)) this.successes += 1;
      this.#positions.get(id)!.returned = this.#next();
      return output;
    } catch (error) {
      operation.outcome = 'failed';
      operation.error = describe(error);
      const { outcome } = Object(error) as { readonly outcome?: unknown };
      if (outcome === 'not applied') this.#withoutEffect.add(operation);
      return undefined;
    } finally {
      running.delete(operation);
      operation.ended = this.#world.now / 1000;
      this.#isNew = true;
      this.#world.choices.mix(hash64(JSON.stringify(acceptedByJson(operation))).lo);
      this.earlyObserver?.onComplete(operation);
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
      ...this.#positions.get(id)!,
    }));
  }

  /** Call this when a warm-up ends. Its failures are expected, unless nothing has succeeded. */
  endWarmUp(): void {
    if (this.successes > 0) this.#warmUpOperations = this.operations.length;
  }

  /** An operation that returned although the server reported an error counts as failed here. */
  outcomes(): OperationOutcomes[] {
    const sums = new OutcomeSums();
    for (const [at, operation] of this.operations.entries()) {
      const { name, outcome, error } = operation;
      if (at < this.#warmUpOperations && outcome === 'failed') continue;
      const status = this.#statuses.get(operation) ?? 0;
      const problem = outcome === 'ok' && status >= SERVER_ERROR ? `HTTP ${status}` : error;
      const message = problem === null ? undefined : firstLineOf(problem);
      sums.add({
        operation: name,
        ok: Number(outcome === 'ok' && message === undefined),
        failed: Number(message !== undefined),
        open: Number(outcome === 'open'),
        errors: message === undefined ? [] : [{ message, count: 1 }],
      });
    }
    return sums.list();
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

/** The rules of one kind, with a count of how often each was checked or held. */
export class RuleSet {
  readonly counts: Record<string, number>;
  readonly #rules: ServiceRules;

  constructor(rules: ServiceRules = {}) {
    this.#rules = rules;
    this.counts = Object.fromEntries(Object.keys(rules).map((name) => [name, 0]));
  }

  /** Checks the rules in order, and throws a Violation for the first that is broken. */
  assertAll(seen: Seen): void {
    const held = new HeldFinding();
    for (const [name, rule] of Object.entries(this.#rules)) {
      this.counts[name]! += 1;
      held.attempt(() => {
        const message = checkRule(name, rule, seen);
        if (message !== null) throw new Violation(name, message);
      }, name);
    }
    held.release();
  }

  /**
   * Evaluates the rules that have never held yet, and counts those that hold now. Returns the first
   * that still fails, or null if every rule has held at least once.
   */
  note(seen: Seen): { readonly name: string; readonly message: string } | null {
    let missing: { name: string; message: string } | null = null;
    for (const [name, rule] of Object.entries(this.#rules)) {
      if (this.counts[name]! > 0) continue;
      const message = checkRule(name, rule, seen);
      if (message === null) this.counts[name]! += 1;
      else missing ??= { name, message };
    }
    return missing;
  }
}

/** Returns the rule's failure message, or null if it holds. */
function checkRule(name: string, rule: ServiceRule, seen: Seen): string | null {
  const answer = askRule(`the rule "${name}"`, () => rule(seen));
  if (answer === undefined || answer === true) return null;
  if (answer === false) return `the rule "${name}" returned false`;
  if (typeof answer === 'string') return answer;
  throw new UserMistake(
    `the rule "${name}" must return true, false, or a message that says what is wrong; it may also use node:assert`,
  );
}

/** Copies a value, since the program may change it later. */
function copyOf(name: string, value: unknown): unknown {
  try {
    return structuredClone(value);
  } catch {
    throw new TypeError(`${name}: ${NOT_PLAIN_DATA}`);
  }
}

function firstLineOf(text: string): string {
  const [line = ''] = text.split('\n', 1);
  return line.length <= MAX_ERROR_LENGTH ? line : `${line.slice(0, MAX_ERROR_LENGTH - 1)}…`;
}

/** Formats an error with its causes: `fetch failed: connect ECONNREFUSED`. */
export function describe(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const cause = error.cause === undefined ? '' : `: ${describe(error.cause)}`;
  return `${error.message}${cause}`;
}
