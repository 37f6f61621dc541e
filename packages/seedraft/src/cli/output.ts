/**
 * Output of commands: results on stdout, everything else on stderr. If a result cannot be written
 * to stdout, this is reported once on stderr. The verdict stays, but a command that would have
 * succeeded ends with an error.
 */

import { fstatSync, writeFileSync } from 'node:fs';
import {
  EXIT,
  maskedValue,
  sanitize,
  sanitizeJson,
  writeProblem,
  yellow,
} from '../../../support/src/index.ts';
import { terminalWidth, wrap } from '../../../testbed/src/index.ts';

const STDOUT = 1;

let isFile: boolean | undefined;
let isLost = false;
const closing = new AbortController();

/** Aborted when a write to stdout has failed. A command that only prints should then end. */
export const outputClosed: AbortSignal = closing.signal;

export const out = (text: string): void => {
  try {
    isFile ??= fstatSync(STDOUT).isFile();
    // A stream silently ignores a partial write to a full disk, so files are written synchronously.
    if (isFile) writeFileSync(STDOUT, `${text}\n`);
    else process.stdout.write(`${text}\n`);
  } catch (error) {
    onOutputError(error as NodeJS.ErrnoException);
  }
};

/** Prints a value as one line of JSON. */
export const outObject = (value: unknown): void => out(sanitizeJson(value));

/** Serializes a value as JSON, with bytes in base64 instead of an object of numbers. */
export const jsonText = (value: unknown): string =>
  JSON.stringify(value, (_, one: unknown) =>
    one instanceof Uint8Array ? { base64: Buffer.from(one).toString('base64') } : one,
  );

export const note = (text: string): void => {
  process.stderr.write(`${text}\n`);
};

/** Prints a note that is wrapped to the terminal. */
export const remark = (text: string): void => note(wrap(text, terminalWidth(process.stderr)));

/** Prints a warning that does not affect the result. */
export const warn = (text: string): void => remark(`${yellow('warning:')} ${sanitize(text)}`);

/**
 * Returns the exit code. If output was lost, success becomes an error; failures keep their code.
 */
export function exitWith(verdict: number, isSomethingLost: boolean): number {
  return isSomethingLost && verdict === EXIT.pass ? EXIT.refused : verdict;
}

/**
 * Reports that stdout cannot be written. A pipe that was closed early (`| head`) is not an error.
 */
function onOutputError(error: NodeJS.ErrnoException): void {
  closing.abort();
  if (error.code === 'EPIPE' || isLost) return;
  isLost = true;
  warn(`standard output ${writeProblem(error)}. The exit code still says how the command ended.`);
}

/** Tested code may print by itself, as a config does while it loads. */
function maskWrites(stream: NodeJS.WriteStream): void {
  stream.write = new Proxy(stream.write.bind(stream), {
    apply: (write, _, [chunk, ...rest]: unknown[]): unknown =>
      Reflect.apply(write, stream, [maskedValue(chunk), ...rest]),
  });
}

/** Keeps secrets out of the output, and the exit code right whatever happens to the output. */
export function guardOutput(): void {
  maskWrites(process.stdout);
  maskWrites(process.stderr);
  process.stdout.on('error', onOutputError);
  // Errors of stderr cannot be reported.
  process.stderr.on('error', () => {});
  process.on('exit', (code) => {
    process.exitCode = exitWith(code, isLost);
  });
}
