/** Runs a command line, and turns any error into a message and an exit code. */

import { type Command, CommanderError } from 'commander';
import { S3Failure } from '../../../server/src/index.ts';
import {
  EndlessProgram,
  EXIT,
  environmentFailure,
  red,
  sanitize,
  UsageError,
  withLocalCommands,
} from '../../../support/src/index.ts';
import { note, outObject, remark } from './output.ts';
import { program } from './program.ts';

/** Runs the command that the words after `seedraft` name, and sets `process.exitCode`. */
export async function execute(words: readonly string[]): Promise<void> {
  try {
    const commands = await program(words[0] ?? '--help');
    // By default commander takes any word that begins with -V for its own flag, even the value of
    // another flag, and exits with success (its issue 636).
    commands.enablePositionalOptions(!asksForVersion(commands, words));
    await commands.parseAsync(words, { from: 'user' });
  } catch (error) {
    // Help and version also arrive as errors.
    const isHelp = error instanceof CommanderError && error.exitCode === 0;
    process.exitCode = isHelp ? EXIT.pass : reportError(error, words);
  }
}

/** Whether the flag for the version directly follows the names of commands. */
function asksForVersion(command: Command, [word, ...rest]: readonly string[]): boolean {
  const named = command.commands.find((one) => one.name() === word);
  return named ? asksForVersion(named, rest) : word === '--version' || word === '-V';
}

/** Describes the error on stderr, and as an object on stdout if --json was given. */
export function reportError(error: unknown, words: readonly string[]): number {
  const { code, message, isInternal } = classify(error);
  const shown = sanitize(withLocalCommands(message));
  if (isInternal) {
    note(error instanceof Error ? sanitize(error.stack ?? message) : shown);
    note(
      'seedraft itself failed; this is not a finding about your cluster. Please report it with the command line and the lines above.',
    );
  } else if (!(error instanceof CommanderError)) remark(`${red('error:')} ${shown}`);

  if (words.includes('--json')) outObject({ error: message, exitCode: code });
  return code;
}

function classify(error: unknown): { code: number; message: string; isInternal: boolean } {
  const environment = environmentFailure(error);
  if (environment !== null) return { ...environment, isInternal: false };

  const message = (error instanceof Error ? error.message : String(error)).replace(/^error: /, '');
  if (error instanceof S3Failure) {
    return { code: EXIT.refused, message: `${error.code}: ${message}.`, isInternal: false };
  }
  if (error instanceof EndlessProgram) return { code: EXIT.unfinished, message, isInternal: false };
  const isUsage = error instanceof UsageError || error instanceof CommanderError;
  return { code: isUsage ? EXIT.usage : EXIT.internal, message, isInternal: !isUsage };
}
