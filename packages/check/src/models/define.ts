/**
 * A model from a plain sequential machine: for each operation, what it answers and what it leaves
 * behind. All models of this room are written this way, and a user's own can be. A history's output
 * is legal when it equals the machine's answer (or `matches` it); an output that was never learned
 * is legal in any state. A specification with several legal answers implements `Model` itself.
 */
import { canonical, equal } from '../canonical.ts';
import type { Model, Operation } from '../history.ts';

/** What an operation answers in a state, and the state after it. */
export interface Outcome<S> {
  readonly state: S;
  readonly output: unknown;
}

export interface OperationRule<S> {
  /** Pure; never changes `state` in place. Null: impossible in this state, whatever its output. */
  apply(state: S, input: never): Outcome<S> | null;
  /**
   * Never changes the state, or not when this is its learned output. Wrongly declared, verdicts are
   * wrong.
   */
  readonly readOnly?: boolean | ((output: unknown) => boolean);
  /** Leaves a state that depends on the input alone. */
  readonly overwrites?: boolean;
  /** Its answer says nothing: whatever output the history gives is legal. */
  readonly silent?: boolean;
  /**
   * Whether what the history says agrees with what the machine answers. Default: equal plain
   * values.
   */
  matches?(observed: unknown, answered: unknown): boolean;
  /** Why this input, or learned output, is outside the model's language; null if it is inside. */
  refuses?(input: unknown, output: unknown): string | null;
  /** For people: the input. Default: its canonical text. */
  show?(input: never): string;
}

export interface Definition<S> {
  readonly name: string;
  readonly initial: S;
  /** By `f`. */
  readonly operations: Readonly<Record<string, OperationRule<S>>>;
  /**
   * Operations whose inputs give different texts touch independent states, each starting as
   * `initial`.
   */
  partition?(input: never, f: string): string;
  /** Default: the canonical text of the state. */
  key?(state: S): string;
  /** For people: a state. Default: its key. */
  show?(state: S): string;
}

/**
 * The state is boxed, because null is a fine state of a machine and means "impossible" in
 * `Model.step`.
 */
export interface Box<S> {
  readonly state: S;
}

/** A mistake in a model. The message names the model and the operation. */
export class ModelError extends Error {
  constructor(model: string, where: string, flaw: string, cause?: unknown) {
    super(`model ${model}, ${where}: ${flaw}`, { cause });
    this.name = 'ModelError';
  }
}

/**
 * A model that follows the definition. Operations with an `f` it does not name are refused, not
 * illegal. Whatever the functions of the definition throw comes out as a ModelError.
 */
export function defineModel<S>(definition: Definition<S>): Model<Box<S>> {
  const rules = new Map(Object.entries(definition.operations));
  const { name, partition, show, key = canonical } = definition;
  // Also shows whether a state was changed after it was first seen.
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
        const flaw = isChanged(before)
          ? 'apply changes the state in place; it must return a new one'
          : flawOf(outcome);
        if (flaw !== null) throw new ModelError(name, `operation ${operation.f}`, flaw);
        // In a history, too, an absent output is null.
        const answer = outcome.output ?? null;
        const agrees = operation.output === undefined || matches(rule, operation, answer);
        if (!agrees) return null;
        // An operation that only reads leaves the very box.
        return Object.is(outcome.state, before.state) ? before : { state: outcome.state };
      }),
    key: (box) => {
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
      guarded(name, `operation ${operation.f}`, () => refusal(name, rules, operation)),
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

function guarded<T>(model: string, where: string, ask: () => T): T {
  try {
    return ask();
  } catch (error) {
    if (error instanceof ModelError) throw error;
    throw new ModelError(model, where, `it throws ${error}`, error);
  }
}

/** Why this is no outcome; users write models in JavaScript, too. */
function flawOf(outcome: unknown): string | null {
  if (typeof outcome === 'object' && outcome !== null) {
    if ('state' in outcome) return null;
    if ('then' in outcome) return 'apply is asynchronous; it must return at once';
  }
  const given = outcome === undefined ? 'nothing' : 'something else';
  return `apply returns ${given}; it must return {state, output}, or null for an impossible operation`;
}

function matches<S>(rule: OperationRule<S>, { output }: Operation, answered: unknown): boolean {
  if (rule.silent) return true;
  if (rule.matches) return rule.matches(output, answered);
  return equal(output, answered);
}

function refusal<S>(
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
