/** What the shims need of the thread in which a program runs, and of its machine. */
import { running, type Scope } from '../kernel/context.ts';
import type { SimulatedFileSystem } from '../kernel/file-system.ts';
import type { Lead } from '../kernel/lead.ts';
import type { ResolverHost } from '../kernel/resolver.ts';
import type { TcpStack } from '../kernel/tcp-stack.ts';
import type { UdpCalls } from '../kernel/udp-stack.ts';
import type { Loader } from '../loader/loader.ts';

/** The state that the threads of a process share. */
export interface ProcessState {
  cwd: string;
  umask: number;
  /** The monotonic clock at the start, in microseconds. */
  readonly started: number;
}

export interface WorkerStart {
  /** A path, a `data:` URL, or with `isText` the code itself. */
  readonly file: string;
  readonly isText: boolean;
  readonly env: Record<string, string>;
  readonly args: readonly string[];
  /** Whether the files that the thread has opened are closed when it ends. */
  readonly closesFiles: boolean;
  /** Flags of Node. */
  readonly flags: readonly string[];
  /** Returns the values of `node:worker_threads` inside the thread. */
  exports(thread: ThreadHost): Readonly<Record<string, unknown>>;
  /** Receives the output of the thread instead of the machine. */
  readonly output?: (fd: 1 | 2, text: string) => boolean;
  /** Called once. `error` is set if the thread threw. */
  onEnd(code: number, error?: { readonly thrown: unknown }): void;
}

export interface ThreadHost extends ResolverHost, Scope {
  /** The machine's name. */
  readonly name: string;
  /** 0 for the main thread. */
  readonly threadId: number;
  /** Null for the main thread. */
  readonly worker: WorkerStart | null;
  readonly env: Record<string, string>;
  readonly argv: string[];
  readonly state: ProcessState;
  /** Shims must not keep the file system, since this getter throws `Exit` once the thread ends. */
  readonly files: SimulatedFileSystem;
  /**
   * Shims must not cache `tcp` or `udp`, since these getters throw `Exit` once the thread has
   * ended.
   */
  readonly tcp: Pick<TcpStack, 'dial' | 'listen' | 'isFree' | 'freePort'>;
  readonly udp: UdpCalls;
  readonly loader: Loader;
  readonly address: string;
  /** Sockets, servers and threads that keep the program running. */
  readonly handles: Set<object>;
  /** Whether any thread of the program listens or has a connection. */
  readonly hasSockets: boolean;
  readonly lead: Lead;
  /** Microseconds on the machine's monotonic clock. */
  micros(): number;
  /** Milliseconds since 1970 on the machine's wall clock. */
  wallMillis(): number;
  /** Like `micros`, for the program itself: a loop that waits for the clock lets time pass. */
  readClock(): number;
  /** Lets time pass while code runs. */
  spend(micros: number): void;
  /** Uniform in [0, 2^32). */
  chance(): number;
  /** Calls back after the time that work of Node's thread pool takes. */
  afterWork(cost: 'light' | 'heavy', done: () => void): void;
  /** Writes to standard output or error. */
  write(fd: 1 | 2, text: string): void;
  exit(code: number): void;
  /** Ends the thread with an error that its handlers do not see. */
  crash(thrown: unknown): void;
  signal(name: NodeJS.Signals): void;
  startWorker(start: WorkerStart): ThreadHost;
  /** Runs a callback that is due in a thread that is not blocked. False if none is. */
  runOtherThread(blocked: ReadonlySet<ThreadHost>): boolean;
  /** Notes that the run departs from Node from here on, so that a violation proves nothing. */
  depart(action: string, remedy: string): void;
  /** Ends the run as inconclusive, whatever the program would make of the refusal. */
  giveUp(refusal: Error): never;
  /** Registers a function that releases real resources when the thread or the run ends. */
  onEnd(release: () => void): void;
}

/** Returns the running thread, or null while the simulator's own code runs. */
export function runningThread(): ThreadHost | null {
  return running.scope as ThreadHost | null;
}
