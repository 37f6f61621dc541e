/**
 * `node:worker_threads` for one program. A thread is a further program of the same process, with
 * globals of its own and messages that are copied. Code takes no time, so no thread is ever busy.
 */
import { EventEmitter } from 'node:events';
import { Timers } from '../kernel/timers.ts';
import { Program } from '../loader/program.ts';
import type { Environment, EnvironmentHost } from './environment.ts';

interface WorkerOptions {
  readonly workerData?: unknown;
  readonly env?: Readonly<Record<string, string>>;
  readonly eval?: boolean;
  readonly transferList?: readonly ArrayBuffer[];
}

/** Compiled once, however often a thread is started. */
const compiled = new Map<string, Program>();

function programOf(file: string | URL, isText: boolean): Program {
  const [, encoded] = /^data:text\/javascript;base64,(.*)$/.exec(String(file)) ?? [];
  if (encoded === undefined && !isText) {
    throw new Error(
      `${String(file)} is not part of the program. Name the thread's file where it starts: new Worker(new URL('./worker.js', import.meta.url))`,
    );
  }
  const text = encoded === undefined ? String(file) : Buffer.from(encoded, 'base64').toString();
  const program = compiled.get(text) ?? new Program(text);
  compiled.set(text, program);
  return program;
}

/** One end of the channel between two threads. Messages wait until somebody listens. */
class ChannelEnd extends EventEmitter {
  readonly #host: Pick<EnvironmentHost, 'timers' | 'handles'>;
  #waiting: unknown[] = [];
  other: ChannelEnd | null = null;

  constructor(host: Pick<EnvironmentHost, 'timers' | 'handles'>) {
    super();
    this.#host = host;
    this.on('newListener', (event) => {
      if (event !== 'message') return;
      this.ref();
      for (const _ of this.#waiting) this.#wake();
    });
  }

  postMessage(message: unknown, transfer?: readonly ArrayBuffer[]): void {
    const copy: unknown = structuredClone(message, { transfer: [...(transfer ?? [])] });
    if (this.other !== null) this.other.#take(copy);
  }

  #take(message: unknown): void {
    this.#waiting.push(message);
    this.#wake();
  }

  #wake(): void {
    this.#host.timers.setImmediate(() => {
      if (this.#waiting.length > 0 && this.listenerCount('message') > 0) {
        this.emit('message', this.#waiting.shift());
      }
    });
  }

  /** Messages that were sent before still arrive. */
  close(): void {
    if (this.other !== null) this.other.other = null;
    this.other = null;
    this.unref();
  }

  ref(): void {
    if (this.other !== null) this.#host.handles.add(this);
  }

  unref(): void {
    this.#host.handles.delete(this);
  }
}

export interface Thread {
  readonly host: Pick<EnvironmentHost, 'timers' | 'handles'>;
  /** Ends the thread if its code threw this error. Returns false if other code did. */
  failed(thrown: unknown): boolean;
  end(code: number): void;
}

/** The values that `node:worker_threads` exports inside a thread. */
export interface OwnThread {
  readonly threadId: number;
  readonly parentPort: EventEmitter;
  readonly workerData: unknown;
}

type Launch = (host: EnvironmentHost, thread: OwnThread) => Environment;

export function threadsOf(host: EnvironmentHost, own: OwnThread | null, launch: Launch): object {
  class Worker extends ChannelEnd implements Thread {
    readonly threadId: number;
    readonly host: EnvironmentHost;
    readonly #program: Program;
    #isOver = false;
    readonly #closers = new Set<() => void>();

    constructor(file: string | URL, options: WorkerOptions = {}) {
      super(host);
      this.#program = programOf(file, options.eval === true);
      this.host = this.#hostOf(options.env ?? host.env);
      this.threadId = host.addThread(this);
      const data: unknown = structuredClone(options.workerData, {
        transfer: [...(options.transferList ?? [])],
      });

      const parentPort = new ChannelEnd(this.host);
      this.other = parentPort;
      parentPort.other = this;
      this.ref();

      this.host.timers.setImmediate(() => {
        const thread = { threadId: this.threadId, parentPort, workerData: data };
        host.timers.setImmediate(() => this.emit('online'));
        this.#program.start(launch(this.host, thread).globals);
      });
    }

    /**
     * Creates this thread's view of the machine, so that its connections and ports close with it.
     */
    #hostOf(env: EnvironmentHost['env']): EnvironmentHost {
      const { name, address, files, tcp } = host;
      const closers = this.#closers;
      return {
        name,
        address,
        files,
        env,
        handles: new Set(),
        timers: new Timers(() => host.micros()),
        addThread: (thread) => host.addThread(thread),
        endThread: (thread) => host.endThread(thread),
        tcp: {
          freePort: () => tcp.freePort(),
          unlisten: (port) => tcp.unlisten(port),
          dial: (peer, port) => {
            const connection = tcp.dial(peer, port);
            closers.add(() => connection.close());
            return connection;
          },
          listen: (port, onConnection) => {
            const isFree = tcp.listen(port, (connection) => {
              closers.add(() => connection.close());
              onConnection(connection);
            });
            if (isFree) closers.add(() => tcp.unlisten(port));
            return isFree;
          },
        },
        micros: () => host.micros(),
        chance: () => host.chance(),
        resolve: (wanted) => host.resolve(wanted),
        print: (line) => host.print(line),
        signal: (wanted) => host.signal(wanted),
        exit: (code) => this.end(code),
      };
    }

    failed(thrown: unknown): boolean {
      if (this.#isOver || !this.#program.threw(thrown)) return false;
      this.end(1);
      this.emit('error', thrown);
      return true;
    }

    end(code: number): void {
      if (this.#isOver) return;
      this.#isOver = true;
      this.close();
      host.endThread(this);
      for (const close of this.#closers) close();
      host.timers.setImmediate(() => this.emit('exit', code));
    }

    terminate(): Promise<number> {
      if (this.#isOver) return Promise.resolve(0);
      return new Promise((resolve) => {
        this.once('exit', resolve);
        this.end(1);
      });
    }
  }
  return {
    Worker,
    isMainThread: own === null,
    threadId: 0,
    parentPort: null,
    workerData: null,
    ...own,
  };
}
