/**
 * A simulated machine that runs one program: a process of the engine (sim/src/engine/process.ts)
 * with its own clock, disk, files and TCP stack. If the program dies, the machine keeps running and
 * closes its connections. A machine without power sends nothing.
 */
import { constants } from 'node:os';
import { type CrashFate, EventKind, type Flight, type MemberView, type Stream } from 'seedraft/sim';
import { Process } from '#simulator';
import { SimulatedFileSystem } from '../kernel/file-system.ts';
import { type Segment, TcpStack } from '../kernel/tcp.ts';
import { Timers } from '../kernel/timers.ts';
import type { Program } from '../loader/program.ts';
import { type Environment, type EnvironmentHost, environmentOf } from '../shims/environment.ts';
import type { Thread } from '../shims/threads.ts';
import type { InstalledFiles } from './installed-files.ts';
import type { ProgramWorld } from './world.ts';

export interface HostOptions {
  readonly name: string;
  readonly program: Program;
  /** An earlier version of the program, which runs until an operator upgrades the machine. */
  readonly before?: Program;
  readonly env: Readonly<Record<string, string>>;
  /** Returns additional environment variables at each start. */
  readonly settings?: (host: Host) => Readonly<Record<string, string>>;
  /** Files that an operator installs on the machine. */
  readonly files?: InstalledFiles;
  /** Whether the program exits when it has nothing left to wait for. */
  readonly ends?: boolean;
  /** Called with the exit code when the program exits by itself. */
  readonly ended?: (code: number) => void;
  /** Returns additional variables for the scope of the bundled program. */
  readonly extras: (host: Host) => Readonly<Record<string, unknown>>;
}

const isIdle = ({ timers, handles }: Thread['host']): boolean =>
  timers.holding === 0 && handles.size === 0;

/** Exit code of a program that ends while its top level awaits a promise. */
const UNSETTLED = 13;

export class Host extends Process implements MemberView, EnvironmentHost {
  env: Readonly<Record<string, string>>;
  readonly address: string;
  readonly files: SimulatedFileSystem;
  /** Timers of the machine, which continue when the program has died. */
  systemTimers: Timers;
  /** Timers of the program. */
  timers: Timers;
  tcp: TcpStack;
  isRunning = false;
  /** True from the start of the program until it ends. */
  isAlive = false;
  boots = 0;
  /** True once an operator has installed the newest version, which runs from the next start. */
  isUpgraded = false;
  /** Whether the program is restarted after it exits. */
  isSupervised = true;
  handles = new Set<object>();
  /** Worker threads. */
  readonly #threads = new Set<Thread>();
  #threadIds = 0;
  /** True once all top-level awaits of the program have settled. */
  #isLoaded = false;
  /** An idle program gets a `beforeExit` event, and exits if it is still idle afterwards. */
  #exitPhase: 'none' | 'emitting' | 'emitted' | 'exiting' = 'none';
  diskFaults: 'none' | 'hindered' | 'damaged' = 'none';
  globals: Environment['globals'] = {};
  #process: Environment['process'] | null = null;
  /** True while a tick is waiting in the inbox. */
  #hasTick = false;
  readonly #world: ProgramWorld;
  readonly options: HostOptions;
  readonly #chances: Stream;
  readonly #cuts: Stream;

  // Fields of MemberView. A program has no replica, only the state that it reports itself.
  readonly incarnation = '';
  readonly replica = null;
  readonly metDamage = false;
  /** Reads the Raft state by which faults choose their targets. Null if the program has none. */
  readRaft: (() => MemberView['raft']) | null = null;

  constructor(world: ProgramWorld, id: number, options: HostOptions) {
    super(world, id, options.name, world.clockOf(id));
    this.#world = world;
    this.options = options;
    this.env = options.env;
    this.address = `10.0.0.${id}`;
    this.#chances = world.randomness.stream('program.chance', id);
    this.#cuts = world.randomness.stream('program.cuts', id);
    this.systemTimers = new Timers(() => this.micros());
    this.timers = new Timers(() => this.micros());
    this.tcp = this.#newStack();
    this.files = new SimulatedFileSystem(this, world.plan.disk);
    this.install();
  }

  /** Installs the next version of the machine's files. Returns false if there is none. */
  install(): boolean {
    const next = this.options.files?.next() ?? new Map<string, Uint8Array>();
    for (const [path, bytes] of next) this.files.install(path, bytes);
    return next.size > 0;
  }

  get status(): 'up' | 'down' | 'paused' {
    if (!this.isAlive) return 'down';
    return this.pauses > 0 ? 'paused' : 'up';
  }

  get raft(): MemberView['raft'] {
    return this.isAlive ? (this.readRaft?.() ?? null) : null;
  }

  get deadline(): number {
    let first = Math.min(this.timers.deadline, this.systemTimers.deadline);
    for (const { host } of this.#threads) first = Math.min(first, host.timers.deadline);
    return first;
  }

  /** Whether the machine runs the earlier version of its program. */
  get isBefore(): boolean {
    return this.options.before !== undefined && !this.isUpgraded;
  }

  micros(): number {
    return this.time.micros(this.#world.now);
  }

  chance(): number {
    return this.#chances.uint32();
  }

  // --- starting and ending

  start(): void {
    this.isRunning = true;
    this.isAlive = true;
    this.boots += 1;

    const { before, extras, env, settings } = this.options;
    const program = this.isBefore ? before! : this.options.program;
    this.env = { ...env, ...settings?.(this) };
    const { globals, process } = environmentOf(this);
    this.globals = globals;
    this.#process = process;

    const { boots } = this;
    this.#isLoaded = false;
    const onLoaded = (): void => {
      if (this.boots === boots) this.#isLoaded = true;
    };
    this.#world.within(this, () => program.start(globals, extras(this), onLoaded));
    this.arm();
  }

  /** Delivers a signal in a separate event. The program exits if it has no handler for it. */
  signal(name: NodeJS.Signals): void {
    const { [name]: number } = constants.signals;
    this.timers.setImmediate(() => {
      if (!this.#process!.emit(name, name, number)) this.exit(128 + number);
    });
    this.arm();
  }

  /** Passes an uncaught error to the program's handlers. Returns false if it has none. */
  catches(event: 'unhandledRejection' | 'uncaughtException', thrown: unknown): boolean {
    for (const thread of this.#threads) if (thread.failed(thrown)) return true;
    if (event === 'unhandledRejection' && this.#process!.emit(event, thrown)) return true;
    return this.#process!.emit('uncaughtException', thrown, event);
  }

  /** Kills the program. The machine closes its connections and keeps all written files. */
  kill(): void {
    if (!this.isAlive) return;
    this.#world.earlyObserver?.onEnd(this);
    this.isAlive = false;
    this.#forgetProgram();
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
    this.#hasTick = false;
    this.stopped();
    this.files.crash(fate);
  }

  #forgetProgram(): void {
    this.tcp.forgetOwners();
    this.readRaft = null;
    this.timers = new Timers(() => this.micros());
    this.handles = new Set();
    this.#threads.clear();
    this.#exitPhase = 'none';
  }

  // --- threads, and exit when idle

  addThread(thread: Thread): number {
    this.#threads.add(thread);
    this.#threadIds += 1;
    return this.#threadIds;
  }

  endThread(thread: Thread): void {
    this.#threads.delete(thread);
  }

  #takeThreadTimer(): (() => void) | null {
    for (const { host } of this.#threads) {
      const due = host.timers.takeDue();
      if (due !== null) return due;
    }
    return null;
  }

  /** Like Node, ends threads and programs that have nothing left to wait for. */
  endIfIdle(): void {
    if (this.options.ends !== true || !this.isAlive || this.files.isBusy) return;
    for (const thread of this.#threads) if (isIdle(thread.host)) thread.end(0);
    if (!isIdle(this)) this.#exitPhase = 'none';
    else if (this.#exitPhase === 'none') this.#advanceExit('emitting');
    else if (this.#exitPhase === 'emitted') this.#advanceExit('exiting');
  }

  #advanceExit(phase: 'emitting' | 'exiting'): void {
    const process = this.#process!;
    this.#exitPhase = phase;
    this.systemTimers.setImmediate(() => {
      this.#world.enter(this);
      if (phase === 'exiting') process.exit(process.exitCode ?? (this.#isLoaded ? 0 : UNSETTLED));
      process.emit('beforeExit', process.exitCode ?? 0);
      this.#exitPhase = 'emitted';
    });
  }

  #newStack(): TcpStack {
    const { id, systemTimers: timers } = this;
    const send = (to: number, segment: Segment): void => this.send(to, segment);
    const wake = (): void => this.#world.enter(this);
    return new TcpStack({ id, timers, send, wake }, this.boots + 1, this.#cuts);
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
        const segment = flight.message as Segment;
        this.#world.network.recycle(flight);
        this.tcp.receive(a, segment);
      } else if (kind === EventKind.Tick) this.#tick();
      else {
        this.#world.enter(this);
        (item as () => void)();
      }
    });
  }

  #tick(): void {
    const systemTimer = this.systemTimers.takeDue();
    if (systemTimer === null) this.#world.enter(this);
    const due = systemTimer ?? this.timers.takeDue() ?? this.#takeThreadTimer();
    due?.();
  }

  protected takeTogether(): void {
    throw new Error('a program does not receive client requests from the engine');
  }

  // --- called by the TCP stack, the file system and the shims

  /** Sends a segment, or drops it if `to` is 0, which stands for an unknown address. */
  send(to: number, segment: Segment): void {
    if (to === 0) return;
    if (to === this.id) this.systemTimers.setImmediate(() => this.tcp.receive(to, segment));
    else this.#world.network.send(this.id, to, 'Segment', '', segment);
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
    return this.#world.hostNamed(name);
  }

  print(line: string): void {
    this.#world.print(this, line);
  }
}
