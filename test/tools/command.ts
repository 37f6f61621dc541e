/** Runs `seedraft`, or another program, until it exits. */
import { execFile } from 'node:child_process';
import path from 'node:path';
import { ROOT } from '../mutants/root.ts';

export const BIN = path.join(ROOT, 'packages/seedraft/bin/seedraft.js');

/** Under Vitest, a program that hangs is killed and named before its test times out. */
const LIMIT_MS = process.env.VITEST ? 450_000 : undefined;

export interface Exited {
  /** The exit code, or -1 if a signal ended the program. */
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface RunOptions {
  readonly cwd?: string;
  /** Variables beside those of this process. An undefined value removes one. */
  readonly env?: NodeJS.ProcessEnv;
  readonly uid?: number;
  /** The milliseconds after which the program is killed. Its output until then is returned. */
  readonly timeout?: number;
}

export function runProgram(
  program: string,
  args: readonly string[],
  { cwd, env, uid, timeout }: RunOptions = {},
): Promise<Exited> {
  const options = {
    cwd,
    timeout: timeout ?? LIMIT_MS,
    // A program could answer SIGTERM with exit code 0, and its timeout would look like success.
    killSignal: 'SIGKILL' as const,
    // On GitHub, the command would also print annotations for failures.
    env: { ...process.env, NO_COLOR: '1', GITHUB_ACTIONS: '', ...env },
    maxBuffer: 1 << 24,
    ...(uid !== undefined && { uid, gid: uid }),
  };
  return new Promise((resolve, reject) => {
    const child = execFile(program, [...args], options, (error, stdout, stderr) => {
      const command = [program, ...args].join(' ');
      if (timeout === undefined && error?.killed)
        reject(new Error(`timed out waiting for: the end of ${command}\n${stdout}${stderr}`));
      else resolve({ code: child.exitCode ?? -1, stdout, stderr });
    });
  });
}

export const runSeedraft = (options: RunOptions, ...args: readonly string[]): Promise<Exited> =>
  runProgram(process.execPath, [BIN, ...args], options);
