/** Failures in the callbacks of promises that users' code has left behind. */

let failures: unknown[] | null = null;

/**
 * Reports what went wrong in such a callback, even if the callback catches it. If no run can fail
 * for it any more, it becomes an unhandled rejection, which fails a test runner.
 */
export function failLate(error: unknown): void {
  // biome-ignore lint/style/noRestrictedGlobals: this is reached only outside of a run.
  if (failures === null) void Promise.reject(error);
  else failures.push(error);
}

/** Returns what `action` passes to `failLate`. Within another such action, it does nothing. */
export function lateFailuresOf(action: () => void): readonly unknown[] {
  if (failures !== null) return [];
  const found: unknown[] = [];
  failures = found;
  try {
    action();
  } finally {
    failures = null;
  }
  return found;
}
