/**
 * Starts a process that runs its command only after `open()`, so that the watchdog can learn its
 * pid first. Node cannot pause between fork and exec, so a shell waits and then calls exec.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { accessSync, constants, statSync } from 'node:fs';
import path from 'node:path';
import type { Writable } from 'node:stream';
import { EXIT } from '../../../../support/src/index.ts';

const SHELL = '/bin/sh';
/** If this process dies first, the input ends and nothing runs. The trap is for a failed exec. */
const SCRIPT = `trap 'exit ${EXIT.usage}' EXIT; read -r seedraft_gate <&3 && exec "$@" 3<&-`;
/** A shell may drop variables with other names. */
const SHELL_NAME = /^[A-Za-z_]\w*$/;

export interface Gated {
  readonly child: ChildProcess;
  open(): void;
}

/**
 * Spawns a gated command. It starts at once if no shell exists or one would alter the environment.
 */
export function spawnGated(
  [file = '', ...args]: readonly string[],
  options: { readonly env: NodeJS.ProcessEnv; readonly detached: boolean },
): Gated {
  const isEnvironmentKept = Object.keys(options.env).every((name) => SHELL_NAME.test(name));
  // Node reports why a command cannot be run; a shell would only exit.
  if (!isEnvironmentKept || !isExecutable(SHELL) || !isFound(file, options.env)) {
    return { child: spawn(file, args, { ...options, stdio: 'inherit' }), open: () => {} };
  }

  const child = spawn(SHELL, ['-c', SCRIPT, 'seedraft', file, ...args], {
    ...options,
    stdio: ['inherit', 'inherit', 'inherit', 'pipe'],
  });
  const gate = child.stdio?.[3] as Writable | undefined;
  // A signal may end the shell before it has read.
  gate?.on('error', () => {});
  return { child, open: () => gate?.end('\n') };
}

function isFound(file: string, { PATH = '/usr/bin:/bin' }: NodeJS.ProcessEnv): boolean {
  if (file.includes('/')) return isExecutable(file);
  return PATH.split(':').some((folder) => isExecutable(path.join(folder, file)));
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK);
    return statSync(file).isFile();
  } catch {
    return false;
  }
}
