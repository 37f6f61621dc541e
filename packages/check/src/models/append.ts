import type { OperationRule } from './define.ts';

/**
 * Text is joined to text; anything else becomes the last element of a list. From null, text becomes
 * that text, and anything else a list of one. Null if there is neither text nor a list.
 */
export function appended(state: unknown, value: unknown): unknown {
  const isText = typeof value === 'string';
  if (state === null) return isText ? value : [value];
  if (Array.isArray(state)) return [...state, value];
  return isText && typeof state === 'string' ? state + value : null;
}

/** `append`, its output ignored. `pick` takes the value from the input. */
export function append(pick: (input: never) => unknown): OperationRule<unknown> {
  return {
    silent: true,
    apply: (before, input) => {
      const state = appended(before, pick(input));
      return state === null ? null : { state, output: null };
    },
  };
}
