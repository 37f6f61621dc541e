/** What Vitest knows of the running file, but does not offer in all versions that we allow. */

interface WorkerState {
  readonly filepath?: string;
  readonly config?: { readonly testNamePattern?: RegExp };
  readonly current?: { readonly concurrent?: boolean };
}

const workerState = (): WorkerState =>
  (globalThis as { readonly __vitest_worker__?: WorkerState }).__vitest_worker__ ?? {};

/** Vitest 3 does not tell matchers their test. Among concurrent tests it is unknown. */
export function runningTest(): object | undefined {
  const { current } = workerState();
  return current?.concurrent ? undefined : current;
}

export const runningFile = (): string | undefined => workerState().filepath;

export const namePattern = (): RegExp | undefined => workerState().config?.testNamePattern;
