/**
 * The command `seedraft`: reads the arguments, runs one subcommand, and ends with its exit code. No
 * other file reads argv.
 */
import { CommanderError } from 'commander';
import pc from 'picocolors';
import { guardOutput, note, outObject } from './cli/output.ts';
import { program } from './cli/program.ts';
import { S3Failure } from './server/s3/failure.ts';
import { environmentFailure } from './support/environment-failure.ts';
import { sanitize } from './support/escape.ts';
import { EXIT, UsageError } from './support/exit-codes.ts';
import { withLocalCommands } from './support/shell.ts';

/** Describes the error on stderr, and as an object on stdout if --json was given. */
function reportError(error: unknown): number {
  const { code, message, isOurs } = judge(error);
  const shown = sanitize(withLocalCommands(message));
  if (isOurs) {
    note(error instanceof Error ? sanitize(error.stack ?? message) : shown);
    note(
      'seedraft itself failed; this is not a finding about your cluster. Please report it with the command line and the lines above.',
    );
  } else if (!(error instanceof CommanderError)) note(`${pc.red('error:')} ${shown}`);
  if (process.argv.includes('--json')) outObject({ error: message, exitCode: code });
  return code;
}

function judge(error: unknown): { code: number; message: string; isOurs: boolean } {
  const environment = environmentFailure(error);
  if (environment !== null) return { ...environment, isOurs: false };
  const message = (error instanceof Error ? error.message : String(error)).replace(/^error: /, '');
  if (error instanceof S3Failure) {
    return { code: EXIT.refused, message: `${error.code}: ${message}.`, isOurs: false };
  }
  const isUsage = error instanceof UsageError || error instanceof CommanderError;
  return { code: isUsage ? EXIT.usage : EXIT.internal, message, isOurs: !isUsage };
}

guardOutput();
process.on('uncaughtException', (error) => process.exit(reportError(error)));
try {
  await (await program(process.argv[2] ?? '--help')).parseAsync(process.argv);
} catch (error) {
  // Help and version also arrive as errors.
  const isHelp = error instanceof CommanderError && error.exitCode === 0;
  process.exitCode = isHelp ? EXIT.pass : reportError(error);
}
