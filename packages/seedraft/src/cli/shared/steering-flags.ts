/** `--learn` and `--steer` of `fuzz`. */
import path from 'node:path';
import { UsageError } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';

export interface SteeringFlags {
  readonly learn?: string;
  readonly steer?: string;
  readonly results?: string;
  readonly junit?: string;
}

export function addSteeringFlags(command: CliCommand): void {
  command
    .option(
      '--learn <file>',
      'measure coverage, and save the seeds with the most coverage in this file',
    )
    .option('--steer <file>', 'run the seeds saved by --learn first, then variations of them');
}

/** Refuses conflicting flags with a UsageError. Call it before any file is written. */
export function assertNoConflicts(flags: SteeringFlags): void {
  const { learn, steer, results } = flags;
  const file = learn ?? steer;
  if (file === undefined) return;
  if (file === '') throw new UsageError('--learn and --steer need a file, such as seeds.json.');
  if (learn !== undefined && steer !== undefined) {
    throw new UsageError(
      '--learn already runs the seeds of its own file first, as --steer would. Leave out --steer.',
    );
  }
  if (learn !== undefined && results !== undefined) {
    throw new UsageError(
      '--learn chooses other seeds each time, so its results cannot be merged. Leave out --results.',
    );
  }
  for (const flag of ['results', 'junit'] as const) {
    if (path.resolve(flags[flag] ?? '') !== path.resolve(file)) continue;
    throw new UsageError(`--${flag} ${file} would destroy the learned seeds. Name another file.`);
  }
}
