/** A Standard Schema that accepts anything, since loading zod would slow every start. */
export const unchecked = <T>() => ({
  '~standard': {
    version: 1 as const,
    vendor: 'seedraft',
    validate: (value: unknown) => ({ value: value as T }),
    types: undefined as { input: T; output: T } | undefined,
  },
});
