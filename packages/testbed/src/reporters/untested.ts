/** What a verdict says about the parts that were not tested, and about those that were. */

import { formatDuration } from '../../../../sim/src/index.ts';
import { sanitizeLine, yellow } from '../../../support/src/index.ts';
import type { Exercised, Untested } from '../campaign/untested.ts';
import { failing } from '../campaign/waivers.ts';
import { mostFrequent, number, plural, unwrapped } from './layout.ts';

const UNTESTED_SHOWN = 12;

const GIVE_EXAMPLES =
  'If generated inputs cannot get past the checks of a handler, give it valid ones: examples: [...]';

const isAlwaysRejected = ({ kind, sentence, waived }: Untested): boolean =>
  (kind === 'command' || kind === 'query') && !waived && sentence.includes('was never accepted');

export const untestedText = ({ sentence, waived }: Untested): string =>
  sanitizeLine(
    waived === undefined ? `not tested: ${sentence}` : `waived: ${sentence} (${waived})`,
  );

/** The parts that fail come first, and are followed by the line that waives them. */
export function untestedLines(parts: readonly Untested[], isVerbose: boolean): string[] {
  const all = [...failing(parts), ...parts.filter(({ fails }) => !fails)];
  const untested = isVerbose || all.length <= UNTESTED_SHOWN ? all : withFaultsAsOne(all);
  const shown = isVerbose ? untested : untested.slice(0, UNTESTED_SHOWN);
  const more = untested.length - shown.length;
  const lines = shown.map(untestedText);
  if (more > 0) lines.push(`not tested: ${plural(more, 'other part')} (--verbose)`);
  if (parts.some(isAlwaysRejected)) lines.push(GIVE_EXAMPLES);
  return [...lines.map((line) => yellow(line)), ...waiverLines(parts).map(unwrapped)];
}

/** Tells how to waive the parts that fail. The printed line is valid in TypeScript and in YAML. */
export function waiverLines(parts: readonly Untested[]): string[] {
  const items = new Set(failing(parts).map(({ item }) => item));
  if (items.size === 0) return [];
  const keyOf = (item: string): string => {
    const escaped = JSON.stringify(item);
    return item.includes("'") || escaped.includes('\\') ? escaped : `'${item}'`;
  };
  const entries = Array.from(items, (item) => `${keyOf(item)}: 'your reason'`);
  return [
    'Make the runs reach these parts (docs/fuzzing/testing.md#what-was-not-tested in the package).',
    'If a part need not be tested, add it with your reason to waive in the config or the scenario:',
    sanitizeLine(`  waive: { ${entries.join(', ')} }`),
  ];
}

/** A scenario that replays one seed has dozens of faults, which would hide every other line. */
function withFaultsAsOne(untested: readonly Untested[]): readonly Untested[] {
  const faults = untested.filter(
    ({ kind, scenario, waived }) => kind === 'fault' && scenario && !waived,
  );
  if (faults.length <= 1) return untested;
  const names = mostFrequent(faults.map(({ name }) => [name, 1]));
  const sentence = `${faults.length} written faults never struck: ${names} (--verbose)`;
  return [{ ...faults[0]!, sentence }, ...untested.filter((one) => !faults.includes(one))];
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
