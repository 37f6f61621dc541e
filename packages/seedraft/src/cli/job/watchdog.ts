/** Kills a job if this process dies without ending it, as by SIGKILL. */
import { spawn } from 'node:child_process';

/**
 * Its input ends when this process does. The last line lists what to kill. Newer processes are
 * found by the mark in their environment, in several rounds because they may fork meanwhile.
 */
const SCRIPT = `trap '' HUP INT QUIT TERM
targets=
while read -r line; do targets=$line; done
[ "$targets" != dismissed ] || exit
[ -z "$targets" ] || kill -s KILL -- $targets
for round in 1 2 3 4 5; do
  for file in $(grep -lsF -e "$1" /proc/[0-9]*/environ); do
    file=\${file#/proc/}
    kill -s KILL "\${file%/environ}"
  done
done`;

export class Watchdog {
  readonly #input;
  #line = '';

  constructor(mark: string) {
    // In a session of its own, so that it survives a signal to our process group.
    const shell = spawn('/bin/sh', ['-c', SCRIPT, 'seedraft-watchdog', mark], {
      detached: true,
      stdio: ['pipe', 'ignore', 'ignore'],
    });
    // Without a shell, as on Windows, the job runs without a watchdog.
    shell.on('error', () => {});
    this.#input = shell.pid === undefined ? null : shell.stdin;
    this.#input?.on('error', () => {});
  }

  /** Sets what to kill: pids, and process groups as negative numbers. */
  watch(targets: readonly number[]): void {
    const line = targets.join(' ');
    if (line !== this.#line) this.#input?.write(`${line}\n`);
    this.#line = line;
  }

  /** Calls `action` once the targets so far would reach the watchdog even if this process died. */
  whenInformed(action: () => void): void {
    if (this.#input === null) action();
    else this.#input.write(`${this.#line}\n`, action);
  }

  dismiss(): void {
    this.#input?.end('dismissed\n');
  }
}
