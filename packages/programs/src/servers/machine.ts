/**
 * A real server as the program of a simulated machine. Each input makes it run until all its
 * processes wait, which takes no virtual time. It gets the machine's clock, disk delays and
 * network.
 */
import { UserMistake } from '../../../../sim/src/index.ts';
import type { ServerDefinition } from '../define.ts';
import { OS_CONSTANTS } from '../kernel/constants.ts';
import type { Connection } from '../kernel/tcp.ts';
import type { TcpStack } from '../kernel/tcp-stack.ts';
import type { Timer, Timers } from '../kernel/timers.ts';
import { Console } from './console.ts';
import {
  creditFrame,
  decodeAddress,
  encodeAddress,
  type Frame,
  fileFrame,
  frame,
  framesOf,
  runFrame,
  type ServerLink,
  startFrame,
} from './frames.ts';
import { KINDS } from './kinds/index.ts';
import { type ServerKind, STARTUP_MICROS } from './kinds/kind.ts';
import { type CommitMoment, Relay, type RelayHost } from './relay.ts';
import type { Session } from './sessions/session.ts';

/** What a server needs of its machine. */
export interface ServerHost {
  readonly address: string;
  readonly tcp: TcpStack;
  readonly systemTimers: Timers;
  readonly files: { readonly disk: { later(wait: 'fsync', run: () => void): void } };
  /** The monotonic clock, and the time since 1970. */
  micros(): number;
  wallMicros(): number;
  chance(): number;
  resolve(name: string): { readonly id: number; readonly address: string } | null;
  print(line: string): void;
  exit(code: number): void;
  arm(): void;
}

/** The program of a machine that runs a real server. */
export class ServerProgram {
  readonly kind: ServerKind;
  readonly keepAliveMillis: number;
  readonly link: ServerLink;

  constructor({ kind, settings }: ServerDefinition, link: ServerLink) {
    this.kind = KINDS[kind];
    this.keepAliveMillis = 1000 * this.kind.keepAliveOf(settings);
    this.link = link;
  }
}

export interface CommitCut {
  readonly moment: CommitMoment;
  /** Returns false if the connection is broken already. */
  cut(connection: Connection): boolean;
}

/** A server's monotonic clock is ahead of its machine's, since servers take 0 for "never". */
const UPTIME = 100_000_000;
/** The connection on which an operator sends commands. Clients get the following even numbers. */
const OPERATOR = 2;
const FIRST_CLIENT_PORT = 32_768;
const CLIENT_PORTS = 28_000;

export class ServerMachine {
  /** Faults that wait for the next commit. */
  readonly commitCuts = new Set<CommitCut>();
  /** True if it is a replica that has reached its primary since it started. */
  isFollowing = false;
  readonly #kind: ServerKind;
  readonly #newSession: () => Session;
  readonly #keepAliveMillis: number;
  readonly #link: ServerLink;
  readonly #host: ServerHost;
  /** The address of its primary, if it is a replica. */
  #primary: string | null = null;
  #wasPromoted = false;
  /** Whether its next start begins with the template's files. */
  #isNew = true;
  #isRunning = false;

  readonly #requests: Buffer[] = [];
  #isStepping = false;
  #timer: Timer | null = null;
  #deadline = Infinity;
  #partialLine = '';
  readonly #relays = new Map<number, Relay>();
  readonly #consoles = new Map<number, Console>();
  #lastConnection = OPERATOR;
  readonly #relayHost: RelayHost = {
    queue: (request) => void this.#requests.push(request),
    step: () => this.#step(),
    cuts: (connection, moment) => this.#cuts(connection, moment),
    closed: ({ id }) => void this.#relays.delete(id),
  };

  constructor({ kind, keepAliveMillis, link }: ServerProgram, host: ServerHost) {
    this.#keepAliveMillis = keepAliveMillis;
    this.#kind = kind;
    this.#newSession = kind.sessions();
    this.#link = link;
    this.#host = host;
  }

  // --- starting and ending

  start(): void {
    const [kind, host, primary] = [this.#kind, this.#host, this.#primary];
    const isNew = this.#isNew;
    this.#isNew = false;
    this.#isRunning = true;

    if (isNew) this.#requests.push(frame('reset'));
    if (primary !== null && kind.replicaFile) this.#requests.push(fileFrame(kind.replicaFile));
    const words = primary === null ? [] : kind.argumentsOf(kind.following(primary));
    this.#requests.push(startFrame(host.chance(), { host: host.address, port: kind.port }, words));
    host.tcp.listen(kind.port, (connection) => this.#accept(connection));

    if (isNew) this.#warmUp();
    this.#step();
    // A crash may have interrupted the promotion.
    if (this.#wasPromoted) this.#sendPromotion();
  }

  /** Starts the server a moment ago, so that it is ready when the other programs start. */
  #warmUp(): void {
    const now = this.#host.micros();
    const replies: Frame[] = [];
    for (let at = now - STARTUP_MICROS; at < now;) {
      const frames = this.#run(at);
      for (const { type, id } of frames)
        if (type === 'flush') this.#requests.push(frame('flush', id));
      replies.push(...frames.filter(({ type }) => type !== 'flush'));
      if (this.#requests.length === 0) at = deadlineOf(frames);
    }

    // The same lines at the start of each run would only hide those that matter.
    const hasExited = replies.some(({ type }) => type === 'exited');
    for (const reply of replies) if (hasExited || reply.type !== 'output') this.#handle(reply);
  }

  signal(name: NodeJS.Signals): void {
    const number = OS_CONSTANTS.signals[name === 'SIGTERM' ? this.#kind.stopSignal : name];
    this.#later(() => {
      this.#requests.push(frame('signal', number));
      this.#step();
    });
  }

  /** The server's processes are gone. Only after `dropped` and `torn` so is the page cache. */
  end(fate: 'kept' | 'dropped' | 'torn'): void {
    const keptPpm = fate === 'torn' ? this.#host.chance() % 1_000_000 : 0;
    this.#requests.push(fate === 'kept' ? frame('kill') : frame('powerLoss', keptPpm));
    this.#isRunning = false;
    this.isFollowing = false;
    this.#relays.clear();
    for (const console of this.#consoles.values()) console.isClosed = true;
    this.#consoles.clear();
    this.#partialLine = '';
    this.#wakeAt(Infinity);
  }

  /** Its next start begins with the template's files. */
  reset(): void {
    this.#isNew = true;
  }

  // --- replication

  /** From its next start on it is a replica, made from the template. */
  follow(primary: string): void {
    this.#primary = primary;
    this.#isNew = true;
  }

  promote(): void {
    this.#primary = null;
    this.#wasPromoted = true;
    this.isFollowing = false;
    this.#later(() => this.#sendPromotion());
  }

  #sendPromotion(): void {
    const { promotion } = this.#kind;
    if ('command' in promotion) {
      this.#requests.push(
        frame('open', OPERATOR, encodeAddress({ host: '127.0.0.1', port: FIRST_CLIENT_PORT })),
        frame('data', OPERATOR, Buffer.from(promotion.command)),
        frame('end', OPERATOR),
      );
    } else {
      const number = OS_CONSTANTS.signals[promotion.signal];
      this.#requests.push(fileFrame(promotion.file), frame('signal', number));
    }
    this.#step();
  }

  // --- steps

  /** Runs an action in an event of its own, which waits while the machine is paused or hangs. */
  #later(action: () => void): void {
    const { systemTimers, tcp } = this.#host;
    systemTimers.setImmediate(() => tcp.backlog.call(action));
    this.#host.arm();
  }

  #run(micros: number): readonly Frame[] {
    const wallClock = this.#host.wallMicros() - this.#host.micros() + micros;
    this.#requests.push(runFrame(UPTIME + micros, wallClock));
    try {
      return framesOf(this.#link.exchange(Buffer.concat(this.#requests.splice(0))));
    } catch (error) {
      // The run says nothing about the programs, so it must not end as a violation.
      throw new UserMistake((error as Error).message);
    }
  }

  /** Handling a reply can queue further requests, which the same call then sends. */
  #step(): void {
    if (this.#isStepping || !this.#isRunning) return;
    this.#isStepping = true;
    do {
      const frames = this.#run(this.#host.micros());
      this.#wakeAt(deadlineOf(frames));
      for (const reply of frames) this.#handle(reply);
    } while (this.#isRunning && this.#requests.length > 0);
    this.#isStepping = false;
  }

  #wakeAt(deadline: number): void {
    if (deadline === this.#deadline) return;
    this.#deadline = deadline;
    this.#timer?.close();
    if (deadline === Infinity) return;

    const { systemTimers, tcp } = this.#host;
    const onDue = (): void => {
      this.#deadline = Infinity;
      tcp.backlog.call(() => this.#step());
    };
    // Timers count from the next whole millisecond, and end within an hour.
    const delay = Math.ceil(deadline / 1000) - Math.ceil(this.#host.micros() / 1000);
    this.#timer = systemTimers.set(onDue, Math.min(delay, 3_600_000));
  }

  #handle({ type, id, bytes }: Frame): void {
    const relay = this.#relays.get(id);
    const console = this.#consoles.get(id);
    if (console !== undefined && type === 'data') {
      console.replies.add(bytes);
      this.#requests.push(creditFrame(id, bytes.length));
    } else if (console !== undefined && type === 'close') console.isClosed = true;
    else if (type === 'data') relay?.send(bytes);
    else if (type === 'close') relay?.close();
    else if (type === 'wroteLog') relay?.session?.wroteLog?.();
    else if (type === 'open') this.#dial(id, bytes);
    else if (type === 'flush') this.#flush(id);
    else if (type === 'output') this.#print(String(bytes));
    else if (type === 'exited') this.#host.exit(id);
    else if (type === 'woken') {
      const by = this.#relays.get(bytes.readUInt32LE(0))?.connection.id;
      if (relay && by) this.#host.tcp.report(relay.connection, { type: 'woken', by });
    }
  }

  #flush(task: number): void {
    this.#host.files.disk.later('fsync', () => {
      this.#requests.push(frame('flush', task));
      this.#step();
    });
  }

  #print(text: string): void {
    const lines = (this.#partialLine + text).split('\n');
    this.#partialLine = lines.pop()!;
    for (const line of lines) {
      this.isFollowing ||= this.#primary !== null && this.#kind.followsPattern.test(line);
      this.#host.print(line);
    }
  }

  // --- connections

  #accept(connection: Connection): void {
    connection.keepAlive(this.#keepAliveMillis);
    this.#lastConnection += 2;
    const id = this.#lastConnection;
    const { address } = this.#host.resolve(`#${connection.peer}`)!;
    const port = FIRST_CLIENT_PORT + (id % CLIENT_PORTS);
    this.#relays.set(id, new Relay(this.#relayHost, id, connection, this.#newSession()));
    this.#requests.push(frame('open', id, encodeAddress({ host: address, port })));
    this.#step();
  }

  openConsole(): Console {
    this.#lastConnection += 2;
    const id = this.#lastConnection;
    const address = { host: '127.0.0.1', port: FIRST_CLIENT_PORT + (id % CLIENT_PORTS) };
    const console = new Console((bytes) =>
      this.#later(() => {
        this.#requests.push(frame('data', id, bytes));
        this.#step();
      }),
    );
    this.#consoles.set(id, console);
    this.#requests.push(frame('open', id, encodeAddress(address)));
    return console;
  }

  #dial(id: number, encoded: Buffer): void {
    const { host, port } = decodeAddress(encoded);
    const connection = this.#host.tcp.dial(this.#host.resolve(host)?.id ?? 0, port);
    this.#relays.set(id, new Relay(this.#relayHost, id, connection, null));
    connection.open();
  }

  #cuts(connection: Connection, moment: CommitMoment): boolean {
    const waiting = [...this.commitCuts].find((one) => one.moment === moment);
    return waiting?.cut(connection) === true && this.commitCuts.delete(waiting);
  }
}

/** When the server must run again, by its machine's clock. */
function deadlineOf(frames: readonly Frame[]): number {
  const last = frames.at(-1);
  return last?.type === 'deadline' ? last.bytes.readDoubleLE(0) - UPTIME : Infinity;
}
