/** The entry point of the CLI: runs one command, and exits with its code. */
import { CommanderError } from 'commander';
import pc from 'picocolors';
import { guardOutput, note, outObject, remark } from './cli/output.ts';
import { program } from './cli/program.ts';
import { S3Failure } from './server/s3/failure.ts';
import { environmentFailure } from './support/environment-failure.ts';
import { sanitize } from './support/escape.ts';
import { EXIT, UsageError } from './support/exit-codes.ts';
import { withLocalCommands } from './support/shell.ts';

/** Describes the error on stderr, and as an object on stdout if --json was given. */
function reportError(error: unknown): number {
  const { code, message, isInternal } = classify(error);
  const shown = sanitize(withLocalCommands(message));
  if (isInternal) {
    note(error instanceof Error ? sanitize(error.stack ?? message) : shown);
    note(
      'seedraft itself failed; this is not a finding about your cluster. Please report it with the command line and the lines above.',
    );
  } else if (!(error instanceof CommanderError)) remark(`${pc.red('error:')} ${shown}`);

  if (process.argv.includes('--json')) outObject({ error: message, exitCode: code });
  return code;
}

function classify(error: unknown): { code: number; message: string; isInternal: boolean } {
  const environment = environmentFailure(error);
  if (environment !== null) return { ...environment, isInternal: false };

  const message = (error instanceof Error ? error.message : String(error)).replace(/^error: /, '');
  if (error instanceof S3Failure) {
    return { code: EXIT.refused, message: `${error.code}: ${message}.`, isInternal: false };
  }
  const isUsage = error instanceof UsageError || error instanceof CommanderError;
  return { code: isUsage ? EXIT.usage : EXIT.internal, message, isInternal: !isUsage };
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
