/** What a verdict says about the parts that were not tested, and about those that were. */
import pc from 'picocolors';
import { formatDuration } from '#simulator';
import { sanitizeLine } from '#support/escape';
import type { Exercised, Untested } from '../campaign/untested.ts';
import { mostFrequent, number, plural } from './layout.ts';

const UNTESTED_SHOWN = 12;

export const untestedText = ({ sentence }: Untested): string =>
  `not tested: ${sanitizeLine(sentence)}`;

export function untestedLines(all: readonly Untested[], isVerbose: boolean): string[] {
  const untested = isVerbose || all.length <= UNTESTED_SHOWN ? all : withFaultsAsOne(all);
  const shown = isVerbose ? untested : untested.slice(0, UNTESTED_SHOWN);
  const more = untested.length - shown.length;
  const lines = shown.map(untestedText);
  if (more > 0) lines.push(`not tested: ${plural(more, 'other part')} (--verbose)`);
  return lines.map((line) => pc.yellow(line));
}

/** A scenario that replays one seed has dozens of faults, which would hide every other line. */
function withFaultsAsOne(untested: readonly Untested[]): readonly Untested[] {
  const faults = untested.filter(({ kind }) => kind === 'fault');
  if (faults.length <= 1) return untested;
  const names = mostFrequent(faults.map(({ name }) => [name, 1]));
  const sentence = `${faults.length} written faults never struck: ${names} (--verbose)`;
  return [{ ...faults[0]!, sentence }, ...untested.filter(({ kind }) => kind !== 'fault')];
}

/**
 * For `--verbose`: every handler, and the written faults that struck in only some of their runs.
 */
export function exercisedLines({ writtenFaults = [], handlers = [] }: Exercised): string[] {
  const calls = handlers.flatMap(({ kind, name, accepted, rejected }) => {
    if (kind === 'option' || kind === 'branch' || kind === 'check') return [];
    if (kind === 'moment' || kind === 'rule') return `${kind} ${name}: ${plural(accepted, 'time')}`;
    const counts = `${number(accepted)} accepted, ${number(rejected)} rejected`;
    return `${kind} ${name}: ${kind === 'timer' || kind === 'migration' ? plural(accepted, 'run') : counts}`;
  });
  const faults = writtenFaults
    .filter(({ struck, missed }) => struck > 0 && missed > 0)
    .map(
      ({ scenario, fault, at, struck, missed }) =>
        `fault ${fault} at ${formatDuration(at)} in ${scenario}: struck in ${struck} of ${struck + missed} runs`,
    );
  return [...calls, ...faults].map(sanitizeLine);
}
