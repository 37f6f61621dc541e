/** What a verdict says about the parts that were not tested, and about those that were. */
import pc from 'picocolors';
import { formatDuration } from '#simulator';
import { sanitizeLine } from '../../support/escape.ts';
import type { Exercised, Untested } from '../campaign/untested.ts';
import { plural } from './layout.ts';

const UNTESTED_SHOWN = 12;

export const untestedText = ({ sentence }: Untested): string =>
  `not tested: ${sanitizeLine(sentence)}`;

export function untestedLines(untested: readonly Untested[], isVerbose: boolean): string[] {
  const shown = isVerbose ? untested : untested.slice(0, UNTESTED_SHOWN);
  const more = untested.length - shown.length;
  const lines = shown.map(untestedText);
  if (more > 0) lines.push(`not tested: ${plural(more, 'other part')} (--verbose)`);
  return lines.map((line) => pc.yellow(line));
}

/**
 * For `--verbose`: every handler, and the written faults that struck in only some of their runs.
 */
export function exercisedLines({ writtenFaults = [], handlers = [] }: Exercised): string[] {
  const calls = handlers.map(({ kind, name, accepted, rejected }) => {
    const counts = `${accepted.toLocaleString('en')} accepted, ${rejected.toLocaleString('en')} rejected`;
    return `${kind} ${name}: ${kind === 'timer' ? plural(accepted, 'run') : counts}`;
  });
  const faults = writtenFaults
    .filter(({ struck, missed }) => struck > 0 && missed > 0)
    .map(
      ({ scenario, fault, at, struck, missed }) =>
        `fault ${fault} at ${formatDuration(at)} in ${scenario}: struck in ${struck} of ${struck + missed} runs`,
    );
  return [...calls, ...faults].map(sanitizeLine);
}
