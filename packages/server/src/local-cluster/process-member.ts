/**
 * A member as a child process that runs `seedraft serve`. It is controlled by signals, and observed
 * through its output and one message when it is ready. Every exit is reported, whatever the cause.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { STOP_MESSAGE } from '../serve/stop-request.ts';
import { formatLogRecord, type LogRecord, parseLogRecord } from './log-record.ts';

const BIN = fileURLToPath(new URL('../../../seedraft/bin/seedraft.js', import.meta.url));

/** The message that `serve` sends to its parent process when it listens. */
export interface ReadyMessage {
  readonly type: 'ready';
  readonly id: number;
  readonly peerAddress: string;
  readonly clientAddress: string;
  readonly httpAddress: string;
  /** The `host:port` of each protocol. */
  readonly apis: Readonly<Record<string, string>>;
}

export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface ProcessMemberOptions {
  /** Flags of `serve`. */
  readonly flags: readonly string[];
  /** The `seedraft.js` of another version. */
  readonly program?: string | undefined;
  readonly environment?: Readonly<Record<string, string>>;
  /** If true, the member logs JSON, and `onLine` gets each record beside its text. */
  readonly hasRecords?: boolean | undefined;
  readonly onLine: (line: string, record: LogRecord | null) => void;
  readonly onExit: (exit: Exit) => void;
}

/** A small young generation, as in deploy/: a member's data lives either long or very briefly. */
const SMALL_YOUNG_GENERATION = '--max-semi-space-size=4';
/** As in deploy/: each further arena of malloc keeps freed memory of its own. */
const FEW_ARENAS = { MALLOC_ARENA_MAX: '2' };

export class ProcessMember {
  readonly #child: ChildProcess;
  /** Resolves when the member is ready. Rejects with its last lines of output if it exits first. */
  readonly ready: Promise<ReadyMessage>;
  /** Resolves when the process has ended. */
  readonly exited: Promise<Exit>;
  readonly #lastLines: string[] = [];

  constructor({
    flags,
    program = BIN,
    environment,
    hasRecords,
    onLine,
    onExit,
  }: ProcessMemberOptions) {
    const format = hasRecords ? ['--log-format', 'json'] : [];
    // In a separate process group, so that Ctrl-C in a terminal reaches only the parent, which then
    // stops the members in order.
    this.#child = spawn(
      process.execPath,
      [SMALL_YOUNG_GENERATION, program, 'serve', ...flags, ...format],
      {
        detached: true,
        windowsHide: true,
        stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
        env: { ...FEW_ARENAS, ...process.env, ...environment },
      },
    );
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      createInterface({ input: stream! }).on('line', (raw) => {
        const record = hasRecords ? parseLogRecord(raw) : null;
        const line = record === null ? raw : formatLogRecord(record);
        if (this.#lastLines.push(line) > 20) this.#lastLines.shift();
        onLine(line, record);
      });
    }

    this.exited = new Promise((resolve) => {
      this.#child.once('error', () => resolve({ code: null, signal: null }));
      this.#child.once('close', (code, signal) => resolve({ code, signal }));
    });
    this.ready = new Promise((resolve, reject) => {
      this.#child.on('message', (message) => resolve(message as ReadyMessage));
      void this.exited.then((exit) => reject(new Error(this.#earlyExitMessage(exit))));
    });
    // Callers may wait only for the exit.
    this.ready.catch(() => {});
    void this.exited.then(onExit);
  }

  get pid(): number {
    return this.#child.pid ?? 0;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  signal(name: NodeJS.Signals): void {
    if (this.isRunning) this.#child.kill(name);
  }

  /** Asks the member to stop gracefully. On Windows, any signal would kill it. */
  requestStop(): void {
    // The callback takes the error of a channel that the member has closed already.
    if (process.platform === 'win32') this.#child.send(STOP_MESSAGE, () => {});
    else {
      this.signal('SIGCONT');
      this.signal('SIGTERM');
    }
  }

  /** Requests a stop, and sends SIGKILL if the process still runs after `timeout` ms. */
  async stop(timeout: number): Promise<Exit> {
    this.requestStop();
    const timer = setTimeout(() => this.signal('SIGKILL'), timeout);
    try {
      return await this.exited;
    } finally {
      clearTimeout(timer);
    }
  }

  #earlyExitMessage({ code, signal }: Exit): string {
    const how = signal === null ? `with exit code ${code}` : `by ${signal}`;
    return [`A member ended ${how} before it was ready. Its last lines:`, ...this.#lastLines].join(
      '\n  ',
    );
  }
}
