/** How the operations of programs ended, and what was not simulated. */
import pc from 'picocolors';
import type { RunResult } from 'seedraft/sim';
import type { OperationOutcomes } from '#simulator';
import { sanitizeLine } from '../../support/escape.ts';
import { number, plural } from './layout.ts';

const OPERATIONS_SHOWN = 4;
const CAVEATS_SHOWN = 5;
const WARNINGS_SHOWN = 12;

/** `pay: 12 ok, 3 failed (2x fetch failed)` */
export function outcomeText({ operation, ok, failed, open, errors }: OperationOutcomes): string {
  const [commonest] = errors;
  const error =
    commonest === undefined ? '' : ` (${number(commonest.count)}x ${commonest.message})`;
  const counts = [
    ok === 0 ? 'never succeeded' : `${number(ok)} ok`,
    ...(failed > 0 ? [`${number(failed)} failed${error}`] : []),
    ...(open > 0 ? [`${number(open)} unfinished`] : []),
  ];
  return sanitizeLine(`${operation}: ${counts.join(', ')}`);
}

/** One line for each operation; those that succeed least often come first. */
export function outcomeLines(outcomes: readonly OperationOutcomes[], isVerbose: boolean): string[] {
  const share = ({ ok, failed, open }: OperationOutcomes): number => ok / (ok + failed + open);
  const sorted = outcomes.toSorted((one, other) => share(one) - share(other));
  const shown = isVerbose ? sorted : sorted.slice(0, OPERATIONS_SHOWN);
  const lines = shown.map((one) => (one.ok === 0 ? pc.yellow(outcomeText(one)) : outcomeText(one)));
  const more = sorted.length - shown.length;
  if (more > 0) lines.push(`and ${plural(more, 'other operation')} (--verbose)`);
  return lines.map((line) => `  ${line}`);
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
  return texts.map((text) => `${pc.yellow('note:')} ${sanitizeLine(text)}`);
}
