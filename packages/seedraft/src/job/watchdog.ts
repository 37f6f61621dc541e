/** Kills a job if this process dies without ending it, as by SIGKILL. */
import { spawn } from 'node:child_process';

/** Its input ends when this process does. The last line lists what to kill. */
const SCRIPT = `trap '' HUP INT QUIT TERM
while read -r line; do targets=$line; done
[ -z "$targets" ] || kill -s KILL -- $targets`;

export class Watchdog {
  /** In a session of its own, so that it survives a signal to our process group. */
  readonly #shell = spawn('/bin/sh', ['-c', SCRIPT, 'seedraft-watchdog'], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  });
  #line = '';

  constructor() {
    // Without a shell, as on Windows, the job runs without a watchdog.
    this.#shell.on('error', () => {});
    this.#shell.stdin?.on('error', () => {});
  }

  /** `targets`: pids, and process groups as negative numbers. */
  watch(targets: readonly number[]): void {
    const line = targets.join(' ');
    if (line !== this.#line) this.#shell.stdin?.write(`${line}\n`);
    this.#line = line;
  }

  dismiss(): void {
    this.#shell.stdin?.end('\n');
  }
}
