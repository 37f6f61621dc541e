/**
 * Tells which handler a worker is in, through shared memory, which outlives the worker. A handler
 * that exhausts the heap or calls process.exit leaves no stack that would name it.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { sanitizeLine } from '#support/escape';

/**
 * The words at the start: the position of the handler's name (0 for none), and a count of calls.
 */
const [POSITION, CALLS] = [0, 1];
const HEAD_BYTES = 8;
const BYTES = 1 << 16;
const POLL_MILLISECONDS = 100;

/** In a worker: keeps the memory up to date with `current.handler`. */
export function publishHandler(
  current: { handler: string | null },
  memory: SharedArrayBuffer,
): void {
  const [words, bytes] = [new Int32Array(memory), Buffer.from(memory)];
  const positions = new Map<string | null, number>([[null, 0]]);
  let [handler, end] = [current.handler, HEAD_BYTES];
  const add = (name: string): number => {
    const position = end + 4 * name.length < BYTES ? end : 0;
    if (position > 0) end += bytes.write(`${name}\0`, end);
    positions.set(name, position);
    return position;
  };
  words[POSITION] = 0;
  Object.defineProperty(current, 'handler', {
    get: () => handler,
    set(name: string | null) {
      handler = name;
      words[POSITION] = positions.get(name) ?? add(name!);
      words[CALLS]! += 1;
    },
  });
}

/** It prints the last line of its input, once the process that writes that has gone. */
const REPORTER = `const last = require('node:fs').readFileSync(0, 'utf8').split('\\n').at(-2); if (last) console.error(last);`;

/** In the main thread: one worker's running handler. */
export class RunningHandler {
  readonly memory = new SharedArrayBuffer(BYTES);
  readonly #words = new Int32Array(this.memory);
  readonly #timer = setInterval(() => this.#poll(), POLL_MILLISECONDS).unref();
  #calls = 0;
  #reporter: ChildProcess | undefined;
  #reported: string | null = null;

  get name(): string | null {
    const [position, bytes] = [Atomics.load(this.#words, POSITION), Buffer.from(this.memory)];
    return position === 0 ? null : bytes.toString('utf8', position, bytes.indexOf(0, position));
  }

  /**
   * V8 aborts the whole process for some allocations, so a call that takes long is also told to
   * another process, which can still print it then.
   */
  #poll(): void {
    const calls = Atomics.load(this.#words, CALLS);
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
