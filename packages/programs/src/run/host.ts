/**
 * A simulated machine that runs one program: a process of the engine (sim/src/engine/process.ts)
 * with its own clock, disk, files, TCP and UDP. If the program dies, the machine keeps running and
 * closes its connections. A machine without power sends nothing.
 */
import { isIP } from 'node:net';
import {
  type CrashFate,
  type DnsFault,
  type DrivenMember,
  EventKind,
  type Flight,
  type MemberView,
  Process,
  resolveCrash,
  type Stream,
} from '../../../../sim/src/index.ts';
import { Backlog } from '../kernel/backlog.ts';
import { OS_CONSTANTS } from '../kernel/constants.ts';
import { SimulatedFileSystem } from '../kernel/file-system.ts';
import { addressOf, HTTPS_PORT } from '../kernel/ports.ts';
import type { Segment } from '../kernel/tcp-segment.ts';
import { type TcpHost, TcpStack } from '../kernel/tcp-stack.ts';
import { type Timer, Timers } from '../kernel/timers.ts';
import { UdpStack } from '../kernel/udp-stack.ts';
import type { Packet } from '../kernel/wire.ts';
import { PROJECT } from '../loader/paths.ts';
import { Program, type ProjectProgram } from '../loader/program.ts';
import { notSimulated } from '../loader/refusal.ts';
import { ServerMachine, ServerProgram } from '../servers/machine.ts';
import { EPOCH_MS } from '../shims/realm/date.ts';
import type { InstalledFiles } from './installed-files.ts';
import type { CoreModule } from './observed-core.ts';
import { ProgramThread } from './program-thread.ts';
import type { Startup } from './startup.ts';
import type { ProgramWorld } from './world.ts';

export interface HostOptions {
  readonly name: string;
  readonly program: Program | ProjectProgram | ServerProgram;
  /** An earlier version of the program, which runs until an operator upgrades the machine. */
  readonly before?: Program | ProjectProgram;
  readonly env: Readonly<Record<string, string>>;
  /** Returns additional environment variables at each start. */
  readonly settings?: (host: Host) => Readonly<Record<string, string>>;
  /** Files that an operator installs on the machine. */
  readonly files?: InstalledFiles;
  /** Whether the program exits when it has nothing left to wait for. */
  readonly ends?: boolean;
  /** Called with the exit code when the program exits by itself. */
  readonly ended?: (code: number) => void;
  /** Follows its starts. An error before it has come up only makes it exit. */
  readonly startup?: () => Pick<Startup, 'isStarting' | 'threw' | 'exits'>;
  /** Called with the exports of the program's file once it has loaded. */
  readonly loaded?: (host: Host, exports: unknown) => void;
  /** Returns what its program gets as `seedraft/core`. */
  readonly core?: (host: Host, module: CoreModule) => CoreModule | undefined;
  /** Returns additional names for a bundle's scope. `SEEDRAFT` has `operation` and `expose`. */
  readonly extras: (host: Host) => Readonly<Record<string, unknown>>;
}

/** The longest time of work in Node's thread pool, in ms: compressing, or hashing a password. */
const WORK_MS = { light: 2, heavy: 80 } as const;
/** The time that a program may take to start, which decides whether a timer of 0 ms is due. */
const START_MICROS = 2_000;
/**
 * The time of a segment within the machine. Without any, an endless exchange would stop the clock.
 */
const LOOPBACK_MICROS = 10;

/** The date of the files that a machine has from the start: a day before the run. */
const BUILT_MS = EPOCH_MS - 86_400_000;

/** Without a handler, these do not end a Node process. */
const IGNORED: ReadonlySet<string> = new Set([
  'SIGCHLD',
  'SIGCONT',
  'SIGPIPE',
  'SIGURG',
  'SIGUSR1',
  'SIGWINCH',
]);

export class Host extends Process implements MemberView {
  readonly address: string;
  readonly files: SimulatedFileSystem;
  /** Timers of the machine, which continue when the program has died. */
  systemTimers: Timers;
  tcp: TcpStack;
  udp: UdpStack;
  readonly backlog: Backlog = new Backlog(this, () => this.#wake());
  readonly dnsFaults = new Set<DnsFault>();
  /** The names that its program has looked up, and that no machine has. */
  readonly unknownNames = new Set<string>();
  /** Promises must settle between two inputs, also after a pause. */
  protected override readonly inputsPerDrain = 1;
  isRunning = false;
  /** True from the start of the program until it ends. */
  isAlive = false;
  boots = 0;
  /** True once an operator has installed the newest version, which runs from the next start. */
  isUpgraded = false;
  /** True once a fault has erased its data. */
  wasWiped = false;
  /** The environment variables that `options.settings` gave to the latest start. */
  givenEnv: Readonly<Record<string, string>> = {};
  /** Whether the program is restarted after it exits. */
  isSupervised = true;
  /** Whether the program has got SIGTERM since it started. */
  wasTerminated = false;
  /** Microseconds by which the wall clock is ahead of the monotonic one. */
  wallOffset = 0;
  /** Set if the program is a real server, which has no threads here. */
  readonly server: ServerMachine | null;
  /** The main thread of the latest start. */
  #main: ProgramThread | null = null;
  /** The running threads. */
  readonly #threads = new Set<ProgramThread>();
  #threadIds = 0;
  /** False while the program starts up, until it has a connection with another machine. */
  #wasConnected = false;
  /** The true time up to which running code has let the clock advance. */
  #spentUntil = 0;
  diskFaults: 'none' | 'hindered' | 'damaged' = 'none';
  /** True while a tick is waiting in the inbox. */
  #hasTick = false;
  /** True if the program has had a callback of I/O since the last tick. */
  #hasPolled = false;
  readonly #world: ProgramWorld;
  readonly options: HostOptions;
  readonly #chances: Stream;
  readonly #cuts: Stream;
  readonly #durations: Stream;

  // Fields of MemberView. A program has no replica, only the state that it reports itself.
  readonly incarnation = '';
  readonly replica = null;
  readonly metDamage = false;
  /** Reads the Raft state by which faults choose their targets. Null if the program has none. */
  readRaft: (() => MemberView['raft']) | null = null;
  /** The first core that its program drives, if the config has `raft`. */
  driven: DrivenMember | null = null;
  readonly isAt: DrivenMember['isAt'] = (step) => this.driven?.isAt(step) === true;

  constructor(world: ProgramWorld, id: number, options: HostOptions) {
    super(world, id, options.name, world.clockOf(id));
    this.#world = world;
    this.options = options;
    this.address = addressOf(id);
    this.#chances = world.randomness.stream('program.chance', id);
    this.#cuts = world.randomness.stream('program.cuts', id);
    this.systemTimers = new Timers(() => this.micros());
    this.#durations = world.randomness.stream('program.durations', id);
    this.tcp = this.#newStack();
    this.udp = this.#newUdpStack();
    this.files = new SimulatedFileSystem(this, world.plan.disk, BUILT_MS);
    this.server =
      options.program instanceof ServerProgram ? new ServerMachine(options.program, this) : null;
    for (const program of [options.program, options.before]) {
      if (program !== undefined && 'project' in program)
        this.files.mount(PROJECT, program.project.image);
    }
    this.install();
  }

  /** Installs the next version of the machine's files. Returns false if there is none. */
  install(): boolean {
    const next = this.options.files?.next() ?? new Map<string, Uint8Array>();
    for (const [path, bytes] of next) this.files.install(path, bytes);
    return next.size > 0;
  }

  /** Its key in the config: `shop` for `shop-1`. */
  get programName(): string {
    return this.name.replace(/-\d+$/, '');
  }

  /** Whether it stands in for a host such as `api.stripe.com`. */
  get hasDomainName(): boolean {
    return this.name.includes('.');
  }

  get status(): 'up' | 'down' | 'paused' {
    if (!this.isAlive) return 'down';
    return this.pauses > 0 || this.backlog.isHanging ? 'paused' : 'up';
  }

  get raft(): MemberView['raft'] {
    return this.isAlive ? (this.readRaft?.() ?? null) : null;
  }

  /** The main thread. Null before the first start. */
  get main(): ProgramThread | null {
    return this.#main;
  }

  /** The timers of the main thread. */
  get timers(): Timers {
    return this.#main!.timers;
  }

  get deadline(): number {
    if (this.backlog.isHanging) return this.systemTimers.deadline;
    let first = this.systemTimers.deadline;
    for (const { timers } of this.#threads) first = Math.min(first, timers.deadline);
    return first;
  }

  /** Whether the machine runs the earlier version of its program. */
  get isBefore(): boolean {
    return this.options.before !== undefined && !this.isUpgraded;
  }

  /** Reads the monotonic clock. */
  micros(): number {
    return this.time.micros(Math.max(this.#world.now, this.#spentUntil));
  }

  /** Reads the wall clock, in microseconds since 1970. */
  wallMicros(): number {
    return EPOCH_MS * 1000 + this.micros() + this.wallOffset;
  }

  /** Lets time pass while code runs. The machine's next input waits for it. */
  spend(micros: number): void {
    this.#spentUntil = Math.max(this.#spentUntil, this.#world.now) + Math.ceil(micros);
    this.busyUntil = Math.max(this.busyUntil, this.#spentUntil);
  }

  /** Draws the duration of work in Node's thread pool. */
  workMillis(cost: keyof typeof WORK_MS): number {
    return this.#durations.between(cost === 'heavy' ? 1 : 0, WORK_MS[cost]);
  }

  chance(): number {
    return this.#chances.uint32();
  }

  // --- starting and ending

  start(): void {
    this.isRunning = true;
    this.isAlive = true;
    this.boots += 1;
    this.#wasConnected = false;
    this.wasTerminated = false;

    const { before, extras, env, settings } = this.options;
    const program = this.isBefore ? before! : this.options.program;
    if (program instanceof ServerProgram) {
      this.#world.within(this, () => this.server!.start());
      this.arm();
      return;
    }

    const { cwd = '/' } = program instanceof Program ? {} : program;
    this.givenEnv = settings?.(this) ?? {};
    const main = new ProgramThread(this, {
      program,
      env: { SEEDRAFT_SIMULATION: '1', ...env, ...this.givenEnv },
      state: { cwd, umask: 0o022, started: this.micros() },
      extras: extras(this),
    });
    this.files.start(main.state);
    this.#main = main;
    this.#threads.add(main);
    this.#threadIds = 0;

    this.#world.within(this, () => main.run());
    this.arm();
  }

  /** Called once the top level of a thread has finished or thrown. */
  loaded(thread: ProgramThread, outcome: { exports: unknown } | { thrown: unknown }): void {
    if ('thrown' in outcome) {
      this.#world.failedToLoad(thread, outcome.thrown);
      return;
    }
    if (thread.worker !== null || !thread.isAlive) return;
    this.spend(this.#durations.below(2) * START_MICROS);
    try {
      this.options.loaded?.(this, outcome.exports);
    } catch (error) {
      this.#world.fail(error as Error);
    }
  }

  /** Delivers a signal in a separate event. The program exits if it has no handler for it. */
  signal(name: NodeJS.Signals): void {
    this.wasTerminated ||= name === 'SIGTERM';
    if (this.server !== null) {
      this.server.signal(name);
      return;
    }
    const main = this.#main!;
    const { [name]: number } = OS_CONSTANTS.signals;
    main.timers.setImmediate(() => {
      if (main.process.emit(name, name, number) || IGNORED.has(name)) return;
      main.exit(128 + number);
    });
    this.arm();
  }

  /** Kills the program. The machine closes its connections and keeps all written files. */
  kill(): void {
    if (!this.isAlive) return;
    this.#world.earlyObserver?.onEnd(this);
    this.isAlive = false;
    this.#forgetProgram();
    this.server?.end('kept');
    this.files.crash('kept');
    this.tcp.abandon();
    this.arm();
  }

  powerOff(fate: CrashFate): void {
    if (!this.isRunning) return;
    this.#world.earlyObserver?.onEnd(this);
    this.isAlive = false;
    this.isRunning = false;
    this.#forgetProgram();
    this.systemTimers = new Timers(() => this.micros());
    this.tcp = this.#newStack();
    this.udp = this.#newUdpStack();
    this.#hasTick = false;
    this.stopped();
    this.server?.end(resolveCrash(fate, this, this.#world.plan.disk));
    this.files.crash(fate);
  }

  #forgetProgram(): void {
    this.release();
    this.backlog.clear();
    this.readRaft = null;
    this.driven = null;
  }

  /** Ends all threads, and frees what they hold of the real process. */
  release(): void {
    this.tcp.forgetOwners();
    for (const thread of [...this.#threads]) thread.end();
    this.#threads.clear();
  }

  // --- threads, and exit when idle

  addThread(create: (id: number) => ProgramThread): ProgramThread {
    this.#threadIds += 1;
    const thread = create(this.#threadIds);
    this.#threads.add(thread);
    return thread;
  }

  removeThread(thread: ProgramThread): void {
    this.#threads.delete(thread);
  }

  /** Returns a timer of the program that is due. */
  takeTimer(except?: ReadonlySet<object>): Timer | null {
    for (const thread of this.#threads) {
      const due = except?.has(thread) ? null : thread.timers.takeDue();
      if (due !== null) return due;
    }
    return null;
  }

  endIfIdle(): void {
    if (!this.isAlive || this.backlog.isHolding) return;
    for (const thread of this.#threads) {
      if (this.options.ends === true || thread.worker !== null) thread.endIfIdle();
    }
  }

  /** Runs code of a thread in a separate event, which does not keep the thread alive. */
  soon(thread: ProgramThread, action: () => void): void {
    const run = (): void => {
      if (!thread.isAlive) return;
      this.#world.enter(this, thread);
      action();
    };
    this.systemTimers.setImmediate(() => (this.backlog.isHanging ? this.backlog.call(run) : run()));
  }

  #newStack(): TcpStack {
    const { id, backlog, hasDomainName, systemTimers: timers } = this;
    const send = (to: number, segment: Segment): void => this.send(to, segment);
    const report: TcpHost['report'] = (connection, did) => this.#world.onTcp(this, connection, did);
    const link: TcpHost['link'] = (from, to) => this.#world.network.link(from, to);
    const splitsWrites = this.#world.plan.network.splitWrites !== false;
    const localhost = this.#world.sharedLocalhost?.seenFrom(id);
    return new TcpStack(
      { id, hasDomainName, localhost, splitsWrites, timers, link, send, backlog, report },
      this.boots + 1,
      this.#cuts,
    );
  }

  #newUdpStack(): UdpStack {
    const world = this.#world;
    return new UdpStack(
      {
        id: this.id,
        timers: this.systemTimers,
        backlog: this.backlog,
        localhost: world.sharedLocalhost?.seenFrom(this.id),
        machines: () => world.members.length,
        send: (to, datagram) => this.send(to, datagram),
        report: (datagram, did) => world.onUdp(this, datagram, did),
      },
      this.boots + 1,
    );
  }

  /** Marks the program as running, for a callback of I/O. */
  #wake(): void {
    this.#world.enter(this);
    this.#hasPolled = true;
    this.#main?.timers.polled();
  }

  died(thrown: unknown): void {
    this.#world.died(this, thrown);
  }

  exit(code: number): void {
    this.#world.exited(this, code);
  }

  // --- inputs

  override input(kind: number, a: number, ordinal: number, item: unknown): void {
    if (kind === EventKind.Tick) this.#hasTick = true;
    super.input(kind, a, ordinal, item);
  }

  /**
   * Promises may set timers long after the step that armed the last tick. While a tick waits for a
   * busy machine, no other one is needed.
   */
  override arm(): void {
    if (!this.#hasTick) super.arm();
  }

  protected take(kind: number, a: number, _ordinal: number, item: unknown): void {
    if (kind === EventKind.Tick) this.#hasTick = false;
    this.#world.guard(() => {
      if (kind === EventKind.Deliver) {
        const flight = item as Flight;
        const packet = flight.message as Packet;
        this.#world.network.recycle(flight);
        this.#wasConnected ||= packet.type === 'Datagram' && this.udp.socketsFor(packet).length > 0;
        this.#receive(a, packet);
        this.#wasConnected ||= this.tcp.connections > 0;
      } else if (kind === EventKind.Tick) this.#tick();
      else this.backlog.call(item as () => void);
    });
  }

  #receive(from: number, packet: Packet): void {
    if (packet.type === 'Segment') this.tcp.receive(from, packet);
    else this.udp.receive(from, packet);
  }

  #tick(): void {
    // Busy connections within the machine must not starve the program's timers.
    const overdue = this.#hasPolled && !this.backlog.isHanging ? this.takeTimer() : null;
    this.#hasPolled = false;
    const systemTimer = overdue === null ? this.systemTimers.takeDue() : null;
    if (systemTimer === null && this.backlog.isHanging) return;
    if (systemTimer === null) this.#world.enter(this);
    (overdue ?? systemTimer ?? this.takeTimer())?.fire();
  }

  protected takeTogether(): void {
    throw new Error('a program does not receive client requests from the engine');
  }

  // --- called by the network stacks, the file system and the shims

  /** Sends a packet, or drops it if `to` is 0, which stands for an unknown address. */
  send(to: number, packet: Packet): void {
    if (to === 0) return;
    if (to !== this.id) {
      this.#world.network.send(this.id, to, packet.type, '', packet);
      return;
    }
    this.spend(LOOPBACK_MICROS);
    this.systemTimers.setImmediate(() => this.#receive(to, packet));
  }

  after(delay: number, action: () => void): void {
    this.#world.scheduleDisk(this, delay, this.#unlessEnded(action));
  }

  draw(purpose: string): number {
    return this.#world.randomness.stream(`disk.${purpose}`, this.id).uint32();
  }

  completed(ordinal: number, notify: () => void): void {
    this.#world.completed(this, EventKind.Persisted, ordinal, this.#unlessEnded(notify));
  }

  /** Wraps an action so that it is dropped if the current program ends first. */
  #unlessEnded(action: () => void): () => void {
    const { boots } = this;
    return () => {
      if (this.isAlive && this.boots === boots) action();
    };
  }

  resolve(name: string): Host | null {
    if (name === 'localhost' || /^127(\.\d{1,3}){1,3}$/.test(name)) return this;
    const found = this.#world.hostNamed(name);
    if (found === null && isIP(name) === 0) this.unknownNames.add(name);
    return found;
  }

  /** Whether this host's program listens on the port, with TCP or UDP. */
  listens(port: number): boolean {
    return this.tcp.listens(port) || this.udp.listens(port);
  }

  offloadsTls(port: number): boolean {
    if (!this.hasDomainName || port !== HTTPS_PORT) return false;
    return this.tcp.listenerAt({ address: this.address, port })?.isTls !== true;
  }

  /** A module that loads, or a program that starts up, is taken to look for an optional feature. */
  limit(message: string, isLoading: boolean): void {
    const isStarting = !this.#wasConnected && this.tcp.connections === 0;
    const isProbe = isLoading || (this.options.ends === true && isStarting);
    this.#world.limit(`${this.programName} ${message}`, isProbe);
  }

  /** A limit that is never taken for a probe. */
  depart(message: string): void {
    this.#world.limit(`${this.programName} ${message}`, false);
  }

  refuse(action: string): Error {
    return notSimulated(action);
  }

  print(line: string): void {
    this.#world.print(this, line);
  }
}
