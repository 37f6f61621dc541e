/**
 * Helpers for verdicts. A verdict has three outcomes and is not a boolean, so that "not illegal"
 * cannot be mistaken for "linearizable". Call `isPass`, or handle all three with `settle`.
 */
import { canonical } from './canonical.ts';
import type { Model, Operation, Verdict } from './history.ts';

/** True only for `ok`. `unknown` is not a pass, and not a violation either. */
export function isPass(verdict: { readonly verdict: 'ok' | 'illegal' | 'unknown' }): boolean {
  return verdict.verdict === 'ok';
}

type Of<V extends { readonly verdict: string }, K> = Extract<V, { readonly verdict: K }>;

/** Handles a verdict of either check; the compiler asks for all three cases. */
export function settle<V extends { readonly verdict: 'ok' | 'illegal' | 'unknown' }, R>(
  verdict: V,
  cases: {
    readonly ok: (verdict: Of<V, 'ok'>) => R;
    readonly illegal: (verdict: Of<V, 'illegal'>) => R;
    readonly unknown: (verdict: Of<V, 'unknown'>) => R;
  },
): R {
  switch (verdict.verdict) {
    case 'ok':
      return cases.ok(verdict as Of<V, 'ok'>);
    case 'illegal':
      return cases.illegal(verdict as Of<V, 'illegal'>);
    case 'unknown':
      return cases.unknown(verdict as Of<V, 'unknown'>);
  }
}

/** Explains a verdict in a few lines. */
export function explain<S>(verdict: Verdict, model: Model<S>): string {
  return settle(verdict, {
    ok: ({ operations, steps }) => `linearizable: ${operations} operations, ${steps} steps`,
    unknown: ({ reason, steps }) => `not decided after ${steps} steps: ${reason}`,
    illegal: ({ partition, window, before, blocking, states }) => {
      const where = partition === null ? '' : `, on ${partition}`;
      const lines = window.map((operation) => {
        const mark = operation === blocking ? '>' : ' ';
        return `${mark} ${span(operation)}  process ${nameOf(operation)}  ${describe(model, operation)}`;
      });
      return [
        `not linearizable${where}: ${describe(model, blocking)} (process ${nameOf(blocking)}) cannot be linearized.`,
        `Before it, the state can only have been ${states.map(brief).join(' or ')}.`,
        `No order of these operations is legal if the state is ${before.map(brief).join(' or ')} at first (${blocking.lines ? 'lines' : 'events'} [invoked, returned]):`,
        ...lines,
      ].join('\n');
    },
  });
}

/**
 * Returns the output that the model expects, or undefined. A model that was built from another one
 * may have inherited an `expects` that does not fit it, so `step` must agree.
 */
export function expectedOutput<S>(model: Model<S>, state: S, operation: Operation): unknown {
  try {
    const output = model.expects?.(state, operation);
    if (output === undefined) return undefined;
    return model.step(state, { ...operation, output }) === null ? undefined : output;
  } catch {
    return undefined;
  }
}

/** Shortens a large state, which would bury the message around it. */
export function brief(state: string): string {
  return state.length <= 300 ? state : `${state.slice(0, 100)} … ${state.slice(-197)}`;
}

/** Formats an operation for display, with the model's `describe` if it has one. */
export function describe<S>(model: Model<S>, operation: Operation): string {
  if (model.describe) return model.describe(operation);
  const { f, input, output } = operation;
  return `${f} ${textOf(input)} -> ${output === undefined ? '?' : textOf(output)}`;
}

function textOf(value: unknown): string {
  try {
    return JSON.stringify(value);
  } catch {
    // `JSON.stringify` throws on a BigInt.
    return canonical(value);
  }
}

function nameOf({ client, process }: Operation): string | number {
  return client ?? process;
}

function span({ lines, invoked, returned }: Operation): string {
  const [from, to] = lines ?? [invoked, returned === Infinity ? null : returned];
  return `[${from}, ${to ?? 'never'}]`;
}
