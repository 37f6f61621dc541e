/**
 * Invariants of this package. Refusals are values, but a broken invariant throws: the member stops,
 * and a replay shows the cause.
 */

export class StoreInvariantError extends Error {
  constructor(message: string) {
    super(`store: ${message}`);
    this.name = 'StoreInvariantError';
  }
}

/**
 * `message` states the invariant. It is a constant, so that a check that holds builds no string.
 */
export function assertStore(condition: boolean, message: string): asserts condition {
  if (!condition) throw new StoreInvariantError(message);
}
