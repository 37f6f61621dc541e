/** Returns code that gets past the simulator's guards, as a native addon does. */
export const unguarded = (code: string): string =>
  `process.getBuiltinModule('node:async_hooks')[Symbol.for('seedraft.seal')].storage.exit(() => ${code})`;
