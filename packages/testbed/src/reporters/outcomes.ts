/** How the operations of programs ended, and what was not simulated. */

import type { OperationOutcomes, RunResult } from '../../../../sim/src/index.ts';
import { CLASS_COUNTS } from '../../../../sim/src/index.ts';
import { sanitizeLine, yellow } from '../../../support/src/index.ts';
import { haveMostlyFailed } from '../campaign/untested.ts';
import { number, plural } from './layout.ts';

const OPERATIONS_SHOWN = 4;
const ERRORS_SHOWN = 6;
const CAVEATS_SHOWN = 5;
const WARNINGS_SHOWN = 12;

/**
 * `pay: 12 ok, 3 failed (3x fetch failed)`. Several errors get a line each, since the rare ones
 * tell most.
 */
export function linesOfOutcome(
  { operation, ok, failed, open, errors }: OperationOutcomes,
  isVerbose = false,
): string[] {
  const texts = errors.map(
    ({ count, message, varies }) => `${number(count)}x ${varies ? 'like ' : ''}${message}`,
  );
  const counts = [
    ok === 0 ? 'never succeeded' : `${number(ok)} ok`,
    ...(failed > 0
      ? [`${number(failed)} failed${texts.length === 1 ? ` (${texts[0]})` : ''}`]
      : []),
    ...(open > 0 ? [`${number(open)} unfinished`] : []),
  ];
  const listed = texts.length === 1 ? [] : texts;
  const isShortened = !isVerbose && listed.length > ERRORS_SHOWN;
  const shown = isShortened
    ? [
        ...listed.slice(0, ERRORS_SHOWN - 1),
        `and ${listed.length - ERRORS_SHOWN + 1} other errors (--verbose)`,
      ]
    : listed;
  return [
    sanitizeLine(`${operation}: ${counts.join(', ')}`),
    ...shown.map((text) => `  ${sanitizeLine(text)}`),
  ];
}

/** The operations that succeed least often come first. */
export function outcomeLines(outcomes: readonly OperationOutcomes[], isVerbose: boolean): string[] {
  const share = ({ ok, failed, open }: OperationOutcomes): number => ok / (ok + failed + open);
  const sorted = outcomes.toSorted((one, other) => share(one) - share(other));
  const shown = isVerbose ? sorted : sorted.slice(0, OPERATIONS_SHOWN);
  const lines = shown.flatMap((one) =>
    linesOfOutcome(one, isVerbose).map((line) => (one.ok === 0 ? yellow(line) : line)),
  );
  const more = sorted.length - shown.length;
  if (more > 0) lines.push(`and ${plural(more, 'other operation')} (--verbose)`);
  return lines.map((line) => `  ${line}`);
}

/** Warns if most operations failed, because a pass then proves little. */
export function mostlyFailedLines(outcomes: readonly OperationOutcomes[] = []): string[] {
  if (!haveMostlyFailed(outcomes)) return [];
  const failed = outcomes.reduce((sum, one) => sum + one.failed, 0);
  const all = outcomes.reduce((sum, { ok, open }) => sum + ok + open, failed);
  const warning = `most operations failed (${number(failed)} of ${number(all)}), so this pass shows little. If the programs need more time, add workload: { timeScale: 5, warmUp: 60s } to the scenario.`;
  return caveatLines({ warnings: [warning] });
}

/** Simulated states are small, so the code that makes and reads further chunks may never run. */
export function oneChunkLines(counts: RunResult['sometimes']): string[] {
  if (!counts[CLASS_COUNTS.oneChunk] || counts[CLASS_COUNTS.moreChunks]) return [];
  const untested = counts[CLASS_COUNTS.lateChunk]
    ? 'no snapshot had a second chunk, except after a command that may have added its rows'
    : 'no snapshot had a second chunk, so no command ran between two chunks';
  const warning = `${untested}. If a larger state has several chunks, make the size of a chunk a parameter of your constructor, and set that size to one row in the config.`;
  return caveatLines({ warnings: [warning] });
}

/** Tells where a run may differ from one on real hosts, whatever its verdict. */
export function caveatLines({
  limits = [],
  sharedChanges = [],
  warnings = [],
}: Pick<RunResult, 'limits' | 'sharedChanges' | 'warnings'>): string[] {
  const shortened = (all: readonly string[], most = CAVEATS_SHOWN): string[] =>
    all.length <= most ? [...all] : [...all.slice(0, most), `${all.length - most} more (--json)`];
  const changes = `programs changed built-in objects, which all hosts of a run share: ${shortened(sharedChanges).join(', ')}`;
  const texts = [
    ...shortened(limits),
    ...shortened(warnings, WARNINGS_SHOWN),
    ...(sharedChanges.length > 0 ? [changes] : []),
  ];
  return texts.map((text) => `${yellow('note:')} ${sanitizeLine(text)}`);
}
