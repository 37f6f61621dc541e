/** The entry point of the CLI: runs one command, and exits with its code. */
import { execute, reportError } from './cli/execute.ts';
import { guardOutput } from './cli/output.ts';

const words = process.argv.slice(2);
guardOutput();
process.on('uncaughtException', (error) => process.exit(reportError(error, words)));
await execute(words);
