/**
 * A state machine that stores texts in a table, with the key-value operations that load.ts uses.
 */
import { defineMachine, table } from 'seedraft/server';

/** A Standard Schema that accepts anything, since loading zod would slow every start. */
const unchecked = <T>() => ({
  '~standard': {
    version: 1 as const,
    vendor: 'seedraft',
    validate: (value: unknown) => ({ value: value as T }),
    types: undefined as { input: T; output: T } | undefined,
  },
});

export const machine = defineMachine({
  state: () => ({ texts: table<string, string>() }),
  commands: {
    put: {
      input: unchecked<[key: string, text: string]>(),
      run: ({ texts }, [key, text]) => void texts.set(key, text),
    },
  },
  queries: {
    list: {
      input: unchecked<string>(),
      run: ({ texts }, prefix) => [...texts.values({ prefix })],
    },
  },
});
