/** The lines that `seedraft fuzz` prints while its campaign runs. */
import { commandLine, sanitizeLine } from '../../../../support/src/index.ts';
import type { UnitResult } from '../../../../testbed/src/index.ts';
import {
  formatSeeds,
  plural,
  runCommand,
  sourceOf,
  testedName,
} from '../../../../testbed/src/index.ts';
import type { Request } from './request.ts';

export function firstLine(request: Request): string {
  const { scenarios, seeds, isOpenEnded, minSeeds, forMilliseconds: limit } = request;
  const { length } = scenarios;
  const count = isOpenEnded ? 'as many seeds as fit' : `seeds ${formatSeeds(seeds)}`;
  const time = limit === Infinity ? '' : `, for ${limit / 1000} s`;
  const first = time && length > 1 ? `, but at least the first seed (${length} runs)` : '';
  const least = minSeeds === undefined ? first : `, but at least ${minSeeds} seeds`;
  const subject = request.hasOnlyBareCores ? 'bare cores' : testedName(request);
  const files = new Set(scenarios.map(({ file }) => file));
  return `testing ${subject}: ${plural(files.size, 'scenario')}, ${count}${time}${least}`;
}

export const machineHint = ({ words }: Request): string =>
  `tip: this command tests your state machine faster than the swarm scenario: ${commandLine('fuzz', 'machine', ...words)}`;

/** Tells of a run while the campaign goes on, with the command that repeats it. */
export function runLine(
  request: Request,
  { unit, seed }: Pick<UnitResult, 'unit' | 'seed'>,
  what: string,
): string {
  const { file } = sourceOf(request, unit);
  return `${sanitizeLine(`${file}, seed ${seed} ${what}`)}: ${runCommand(request, { unit, seed })}`;
}

const CAUSE_LENGTH = 300;

/** The full report needs another run, and waits for the end of the campaign. */
export function causeLine({ sentence }: UnitResult): string {
  const characters = [...(sentence ?? 'no reason was given').split('\n')[0]!];
  const rest = characters.length > CAUSE_LENGTH ? ' …' : '';
  return `  ${sanitizeLine(characters.slice(0, CAUSE_LENGTH).join(''))}${rest}`;
}
