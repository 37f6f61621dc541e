import type { OperationRule } from './define.ts';

/**
 * Appends a value to a state: text to a text, or an element to a list. An empty (null) state
 * becomes the text, or a list of one. Returns null if the value cannot be appended.
 */
export function appended(state: unknown, value: unknown): unknown {
  const isText = typeof value === 'string';
  if (state === null) return isText ? value : [value];
  if (Array.isArray(state)) return [...state, value];
  return isText && typeof state === 'string' ? state + value : null;
}

/** The rule for `append`, whose output is ignored. `pick` takes the value from the input. */
export function append(pick: (input: never) => unknown): OperationRule<unknown> {
  return {
    silent: true,
    apply: (before, input) => {
      const state = appended(before, pick(input));
      return state === null ? null : { state, output: null };
    },
  };
}
