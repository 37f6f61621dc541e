/** Runs a program to its end. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';

export const BIN = fileURLToPath(
  new URL('../../packages/seedraft/bin/seedraft.js', import.meta.url),
);

export interface Ended {
  /** -1: a signal ended it. */
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

export interface How {
  readonly cwd: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly uid?: number;
}

export function ended(
  program: string,
  args: readonly string[],
  { cwd, env, uid }: How,
): Promise<Ended> {
  const options = {
    cwd,
    // On GitHub, failures would be annotated too.
    env: { ...process.env, NO_COLOR: '1', GITHUB_ACTIONS: '', ...env },
    ...(uid !== undefined && { uid, gid: uid }),
  };
  return new Promise((resolve) => {
    const child = execFile(program, [...args], options, (_, stdout, stderr) => {
      resolve({ code: child.exitCode ?? -1, stdout, stderr });
    });
  });
}

export const seedraft = (how: How, ...args: readonly string[]): Promise<Ended> =>
  ended(process.execPath, [BIN, ...args], how);
