/**
 * Run-length encoding of a log by term. Runs are ascending and without gaps, and neighbours differ
 * in term, so equal logs have equal runs.
 */
import type { Entry, Index, LogView, Term } from '../../../../packages/core/src/index.ts';
import type { LogPatch, LogRun } from './recording.ts';

/** Encodes entries, which must ascend by index. */
export function runsOf(entries: readonly Entry[]): LogRun[] {
  return joined(entries.map(({ index, term }) => ({ first: index, last: index, term })));
}

export function runsFrom(log: LogView, from: Index): LogRun[] {
  const runs: LogRun[] = [];
  for (let index = Math.max(from, log.firstIndex); index <= log.lastIndex; index += 1) {
    runs.push({ first: index, last: index, term: log.termAt(index)! });
  }
  return joined(runs);
}

/** The log after a patch. Entries before `firstIndex` are compacted. */
export function patched(
  runs: readonly LogRun[],
  patch: LogPatch | null,
  firstIndex: Index,
): LogRun[] {
  const keepTo = patch === null ? Infinity : patch.from - 1;
  const kept = runs.map((run) => ({ ...run, last: Math.min(run.last, keepTo) }));
  const all = [...kept, ...(patch?.runs ?? [])];
  return joined(all.map((run) => ({ ...run, first: Math.max(run.first, firstIndex) })));
}

export function lastIn(runs: readonly LogRun[]): { readonly index: Index; readonly term: Term } {
  const run = runs.at(-1);
  return run === undefined ? { index: 0, term: 0 } : { index: run.last, term: run.term };
}

/** Drops empty runs, and merges neighbours of one term. */
export function joined(runs: readonly LogRun[]): LogRun[] {
  const result: LogRun[] = [];
  for (const run of runs.filter(({ first, last }) => first <= last)) {
    const before = result.at(-1);
    const continues = before?.term === run.term && before.last === run.first - 1;
    if (continues) result[result.length - 1] = { ...before, last: run.last };
    else result.push(run);
  }
  return result;
}

export function covers(runs: readonly LogRun[], index: Index): boolean {
  return runs.some(({ first, last }) => first <= index && index <= last);
}

/** Formats entries as `7@3..9@3`. */
export function formatRuns(runs: readonly LogRun[]): string {
  const [first, last] = [runs[0], runs.at(-1)];
  if (first === undefined || last === undefined) return 'none';
  const start = `${first.first}@${first.term}`;
  return first.first === last.last ? start : `${start}..${last.last}@${last.term}`;
}
