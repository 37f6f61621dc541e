/**
 * Runs `seedraft` in the process of the test, with the parsing, error handling and exit code of the
 * real command. That saves the start of Node, and the simulator stays compiled between commands.
 *
 * The working directory, the environment and the standard streams belong to the whole process. So
 * commands run one after another, and code that runs beside a command sees its directory and
 * variables. Use `runSeedraft` where the process is the subject: for `serve`, `compat` and the jobs
 * of `lock`, for closed pipes, for variables that Node reads at its start, and for a handler that
 * never returns. The time limit of `fuzz` counts from the start of the process, so give it
 * `--seeds`, and no `--for`. Commands that load a user's file or start threads need the sim or the
 * system tier.
 */
// esbuild starts its service in the working directory of its first import, which must stay.
import 'esbuild';
import { Readable } from 'node:stream';
import { execute } from '../../packages/seedraft/src/cli/execute.ts';
import { STOP_SIGNALS } from '../../packages/seedraft/src/cli/interrupt.ts';
import type { Exited, RunOptions } from './command.ts';

export interface InProcessOptions extends Omit<RunOptions, 'uid' | 'timeout'> {
  /** What `process.stdin` yields. A command that reads descriptor 0 itself needs a process. */
  readonly stdin?: string | Readable;
  /** Receives each text that the command prints, and a function that acts like Ctrl-C. */
  readonly onOutput?: (text: string, interrupt: () => void) => void;
  /** How the output is decoded. `latin1` keeps binary output intact. */
  readonly encoding?: BufferEncoding;
}

let previous: Promise<unknown> = Promise.resolve();

/** Takes the arguments of `runSeedraft`, and returns the same result. */
export function runInProcess(options: InProcessOptions, ...words: string[]): Promise<Exited> {
  const result = previous.then(() => runAlone(options, words));
  previous = result.catch(() => {});
  return result;
}

async function runAlone(
  { cwd = '.', env, stdin = '', onOutput, encoding }: InProcessOptions,
  words: readonly string[],
): Promise<Exited> {
  const { exitCode, sourceMapsEnabled } = process;
  const directory = process.cwd();
  process.chdir(cwd);
  process.exitCode = 0;
  // On GitHub, the command would also print annotations for failures.
  const variables = swapVariables({ GITHUB_ACTIONS: '', ...env });

  const others = new Set(STOP_SIGNALS.flatMap((name) => process.listeners(name)));
  const listeners = (name) => process.listeners(name).filter((one) => !others.has(one));
  const interrupt = () => {
    for (const listener of listeners('SIGINT')) listener('SIGINT');
  };

  const [stdout, stderr] = [[], []];
  const writeTo =
    (chunks) =>
    (chunk, ...rest) => {
      chunks.push(Buffer.from(chunk));
      rest.find((one) => typeof one === 'function')?.();
      queueMicrotask(() => onOutput?.(String(chunk), interrupt));
      return true;
    };
  const input = typeof stdin === 'string' ? Readable.from([Buffer.from(stdin)]) : stdin;
  const restorers = [
    replace(process.stdout, 'write', writeTo(stdout)),
    replace(process.stderr, 'write', writeTo(stderr)),
    replace(process, 'stdin', input),
    // Vitest's hook ignores the source map of a user's bundled file.
    replace(Error, 'prepareStackTrace', undefined),
  ];

  try {
    await execute(words);
    const decode = (chunks) => Buffer.concat(chunks).toString(encoding);
    return { code: process.exitCode, stdout: decode(stdout), stderr: decode(stderr) };
  } finally {
    for (const restore of restorers) restore();
    for (const name of STOP_SIGNALS) for (const one of listeners(name)) process.off(name, one);
    swapVariables(variables);
    process.setSourceMapsEnabled(sourceMapsEnabled);
    process.exitCode = exitCode;
    process.chdir(directory);
  }
}

/** Sets or removes environment variables, and returns their earlier values. */
function swapVariables(variables: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const before = {};
  for (const [name, value] of Object.entries(variables)) {
    before[name] = process.env[name];
    if (value === undefined) delete process.env[name];
    else process.env[name] = value;
  }
  return before;
}

/** Replaces a property, and returns a function that restores it. */
function replace(owner: object, name: string, value: unknown): () => void {
  const before = Object.getOwnPropertyDescriptor(owner, name);
  Object.defineProperty(owner, name, { value, configurable: true, writable: true });
  return () => (before ? Object.defineProperty(owner, name, before) : delete owner[name]);
}
