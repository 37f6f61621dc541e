/**
 * Builds a model from a sequential specification: for each operation, its output and the next
 * state. All built-in models are written this way. An output in a history is legal if it equals (or
 * `matches`) the specified one; an unknown output is legal in any state. A specification with
 * several legal outputs implements `Model` directly.
 */
import { canonical, equal } from '../canonical.ts';
import type { Model, Operation } from '../history.ts';

/** The output of an operation, and the state after it. */
export interface Outcome<S> {
  readonly state: S;
  readonly output: unknown;
}

export interface OperationRule<S> {
  /**
   * Applies the operation without changing `state` in place. Returns null if it is impossible in
   * this state, whatever its output.
   */
  apply(state: S, input: never): Outcome<S> | null;
  /**
   * Whether the operation leaves the state unchanged: always, or given this output. Declaring this
   * wrongly gives wrong verdicts.
   */
  readonly readOnly?: boolean | ((output: unknown) => boolean);
  /** True if the next state depends on the input alone. */
  readonly overwrites?: boolean;
  /** True if the output is ignored, so that any output is legal. */
  readonly silent?: boolean;
  /** Whether the observed output agrees with the specified one. Default: deep equality. */
  matches?(observed: unknown, answered: unknown): boolean;
  /** Validates the input and the output, if known. Returns an error message, or null. */
  refuses?(input: unknown, output: unknown): string | null;
  /** Formats the input for display. Default: its canonical text. */
  show?(input: never): string;
}

export interface Definition<S> {
  readonly name: string;
  readonly initial: S;
  /** The rule for each operation, by its `f`. */
  readonly operations: Readonly<Record<string, OperationRule<S>>>;
  /**
   * Names the partition of an operation. Each partition has its own state, which starts as
   * `initial`.
   */
  partition?(input: never, f: string): string;
  /** A text that identifies a state. Default: its canonical text. */
  key?(state: S): string;
  /** Formats a state for display. Default: its key. */
  show?(state: S): string;
}

/** Wraps a state, because null is a valid state but means "impossible" in `Model.step`. */
export interface Box<S> {
  readonly state: S;
}

/** A bug in a model. The message names the model and the operation. */
export class ModelError extends Error {
  constructor(model: string, where: string, problem: string, cause?: unknown) {
    super(`model ${model}, ${where}: ${problem}`, { cause });
    this.name = 'ModelError';
  }
}

/**
 * Builds a model from a definition. An operation whose `f` it does not name makes the verdict
 * `unknown`, not `illegal`. Errors thrown by the definition's functions are wrapped in a
 * ModelError.
 */
export function defineModel<S>(definition: Definition<S>): Model<Box<S>> {
  const rules = new Map(Object.entries(definition.operations));
  const { name, partition, show, key = canonical } = definition;
  // Caches the keys of objects, which also reveals a state that was mutated after it was first seen.
  // Other states stay out, since each entry of a WeakMap burdens the garbage collector.
  const keys = new WeakMap<Box<S>, string>();
  const isChanged = (box: Box<S>): boolean =>
    typeof box.state === 'object' && keys.has(box) && keys.get(box) !== key(box.state);

  return {
    name,
    operations: [...rules.keys()],
    initial: () => ({ state: definition.initial }),
    step: (before, operation) =>
      guarded(name, `operation ${operation.f}`, () => {
        const rule = rules.get(operation.f)!;
        const outcome = rule.apply(before.state, operation.input as never);
        if (outcome === null) return null;

        const problem = isChanged(before)
          ? 'apply changes the state in place; it must return a new state instead'
          : validateOutcome(outcome);
        if (problem !== null) throw new ModelError(name, `operation ${operation.f}`, problem);

        // In a history, too, an absent output is null.
        const answer = outcome.output ?? null;
        const agrees = operation.output === undefined || matches(rule, operation, answer);
        if (!agrees) return null;
        // An operation that only reads returns the same box.
        return Object.is(outcome.state, before.state) ? before : { state: outcome.state };
      }),
    expects: ({ state }, { f, input }) =>
      guarded(name, `operation ${f}`, () => {
        const outcome = rules.get(f)!.apply(state, input as never);
        return outcome === null ? undefined : (outcome.output ?? null);
      }),
    key: (box) => {
      if (typeof box.state !== 'object') return guarded(name, 'its state', () => key(box.state));
      const known = keys.get(box);
      if (known !== undefined) return known;
      const text = guarded(name, 'its state', () => key(box.state));
      keys.set(box, text);
      return text;
    },
    isReadOnly: ({ f, output }) => {
      const readOnly = rules.get(f)?.readOnly ?? false;
      return typeof readOnly === 'boolean' ? readOnly : output !== undefined && readOnly(output);
    },
    isBlind: ({ f, output }) => {
      const rule = rules.get(f);
      return rule?.overwrites === true && (rule.silent === true || output === undefined);
    },
    refuses: (operation) =>
      guarded(name, `operation ${operation.f}`, () => validateOperation(name, rules, operation)),
    describe: (operation) => describe(rules.get(operation.f), operation),
    ...(show && { show: ({ state }: Box<S>) => show(state) }),
    ...(partition && {
      partition: (operation: Operation) =>
        guarded(name, `operation ${operation.f}`, () =>
          partition(operation.input as never, operation.f),
        ),
    }),
  };
}

function guarded<T>(model: string, where: string, call: () => T): T {
  try {
    return call();
  } catch (error) {
    if (error instanceof ModelError) throw error;
    throw new ModelError(model, where, `it throws ${error}`, error);
  }
}

/** Validates the result of `apply`, since users also write models in JavaScript. */
function validateOutcome(outcome: unknown): string | null {
  if (typeof outcome === 'object' && outcome !== null) {
    if ('state' in outcome) return null;
    if ('then' in outcome) return 'apply is asynchronous; it must return synchronously';
  }
  const given = outcome === undefined ? 'nothing' : 'something else';
  return `apply returns ${given}; it must return {state, output}, or null for an impossible operation`;
}

function matches<S>(rule: OperationRule<S>, { output }: Operation, answered: unknown): boolean {
  if (rule.silent) return true;
  if (rule.matches) return rule.matches(output, answered);
  return equal(output, answered);
}

function validateOperation<S>(
  model: string,
  rules: ReadonlyMap<string, OperationRule<S>>,
  operation: Operation,
): string | null {
  const rule = rules.get(operation.f);
  if (rule !== undefined) return rule.refuses?.(operation.input, operation.output) ?? null;
  return `${model} has no operation ${operation.f} (it has ${[...rules.keys()].join(', ')})`;
}

function describe<S>(rule: OperationRule<S> | undefined, operation: Operation): string {
  const { f, input, output } = operation;
  const shown = rule?.show ? rule.show(input as never) : input === null ? '' : canonical(input);
  return `${f}${shown === '' ? '' : ` ${shown}`} -> ${answer(rule, output)}`;
}

function answer<S>(rule: OperationRule<S> | undefined, output: unknown): string {
  if (output === undefined) return '?';
  return rule?.silent ? 'ok' : canonical(output);
}
