/** The switches on the command line: their names, and `--pause` of a restore. */
import { SWITCHES, type Switch } from '../../../../replica/src/index.ts';
import { pausedIn } from '../../../../server/src/index.ts';
import type { BackupFile } from '../../../../store/src/level/index.ts';
import { commandLine, UsageError } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';

export interface PauseFlag {
  readonly pause?: readonly Switch[];
}

export function addPauseOption(command: CliCommand): CliCommand {
  return command.option(
    '--pause <switches>',
    'start the restored cluster with timers, commands or both paused, comma-separated',
    (text: string, before: readonly string[] = []) => parseSwitches([...before, text]),
  );
}

export function parseSwitches(words: readonly string[]): readonly Switch[] {
  const names = words.flatMap((word) => word.split(',')).map((name) => name.trim());
  const unknown = names.find((name) => !SWITCHES.includes(name as Switch));
  if (unknown === undefined) return SWITCHES.filter((name) => names.includes(name));
  throw new UsageError(
    `there is no switch ${JSON.stringify(unknown)}: name commands, timers or effects.`,
  );
}

export function describePaused(paused: readonly Switch[]): string {
  if (paused.length === 0) return 'Nothing is paused.';
  return `Paused: ${paused.join(', ')}. To end that: ${commandLine('resume', ...paused)}`;
}

/** Returns no lines unless the state in the backup has a switch on. */
export function describePausedIn(backup: BackupFile): string[] {
  const paused = pausedIn(backup);
  if (paused.length === 0) return [];
  return [
    `The cluster starts with ${paused.join(' and ')} paused. To end the pause: ${commandLine('resume', ...paused)}`,
  ];
}
