/** Fails a test that ends although a fault which it has armed never struck. */
import { expect, onTestFinished } from 'vitest';

/** Whether each fault of the running test has struck, or null before it has armed one. */
let faults: Map<string, boolean> | null = null;

/**
 * Returns the function to call when the fault strikes. Faults with the same description count as
 * one, so that a test of many seeds or clusters needs it to strike only in some.
 */
export function arm(description: string): () => void {
  faults ??= checkedAtEnd();
  const armed = faults;
  if (!armed.has(description)) armed.set(description, false);
  return () => void armed.set(description, true);
}

function checkedAtEnd(): Map<string, boolean> {
  const armed = new Map<string, boolean>();
  onTestFinished(({ task }) => {
    faults = null;
    // An error that has ended the test early is the better explanation.
    if (task.result?.state === 'fail') return;
    const unused = [...armed.keys()].filter((description) => !armed.get(description));
    expect(unused, 'faults that never struck').toEqual([]);
  });
  return armed;
}
