/** Names the handler of a worker even if that handler aborts the whole process. */
import { type ChildProcess, spawn } from 'node:child_process';
import { sanitizeLine } from '../../../support/src/index.ts';
import { PublishedHandler } from './published-handler.ts';

const POLL_MILLISECONDS = 100;

/** It prints the last line of its input, once the process that writes that has gone. */
const REPORTER = `const last = require('node:fs').readFileSync(0, 'utf8').split('\\n').at(-2); if (last) console.error(last);`;

/** In the main thread: one worker's running handler. */
export class RunningHandler extends PublishedHandler {
  readonly #timer = setInterval(() => this.#poll(), POLL_MILLISECONDS).unref();
  #calls = 0;
  #reporter: ChildProcess | undefined;
  #reported: string | null = null;

  /**
   * V8 aborts the whole process for some allocations, so a call that takes long is also told to
   * another process, which can still print it then.
   */
  #poll(): void {
    const { calls } = this;
    const name = calls === this.#calls ? this.name : null;
    this.#calls = calls;
    if (name === this.#reported) return;
    this.#reported = name;
    if (this.#reporter === undefined) {
      this.#reporter = spawn(process.execPath, ['-e', REPORTER], {
        stdio: ['pipe', 'ignore', 'inherit'],
        env: {},
      });
      // Without the reporter, the campaign still works.
      this.#reporter.on('error', () => {}).stdin?.on('error', () => {});
    }
    this.#reporter.stdin?.write(
      name === null ? '\n' : `FAIL seedraft has died in ${sanitizeLine(name)}\n`,
    );
  }

  close(): void {
    clearInterval(this.#timer);
    this.#reporter?.kill('SIGKILL');
  }
}
