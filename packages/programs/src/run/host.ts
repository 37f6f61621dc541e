/**
 * A simulated machine that runs one program: a process of the engine (sim/src/engine/process.ts)
 * with its own clock, disk, files and TCP stack. If the program dies, the machine continues to run
 * and ends its connections; a machine without power sends nothing.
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
  /** Runs until an operator restarts the machine. */
  readonly before?: Program;
  readonly env: Readonly<Record<string, string>>;
  /** Further variables of its environment at this start. */
  readonly settings?: (host: Host) => Readonly<Record<string, string>>;
  /** Those that an operator puts there. */
  readonly files?: InstalledFiles;
  /** It ends when it has nothing left to wait for. */
  readonly ends?: boolean;
  /** It has ended by itself with this code. */
  readonly ended?: (code: number) => void;
  /** Further parameters of the program's function. */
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
  /** The program has started and has not ended. */
  isAlive = false;
  boots = 0;
  /** An operator has installed the newest version, which runs from the next start on. */
  isUpgraded = false;
  /** If its program ends, it is started again. */
  isSupervised = true;
  handles = new Set<object>();
  /** Threads besides the first one. */
  readonly #threads = new Set<Thread>();
  #threadIds = 0;
  /** Nothing at the top level of the program is awaited any more. */
  #isLoaded = false;
  /** A program that has nothing left to wait for is asked once more, and then ends. */
  #leaving: 'no' | 'asked' | 'answered' | 'ends' = 'no';
  diskFaults: 'none' | 'hindered' | 'damaged' = 'none';
  globals: Environment['globals'] = {};
  #process: Environment['process'] | null = null;
  /** A tick is waiting in the inbox. */
  #hasTick = false;
  readonly #world: ProgramWorld;
  readonly options: HostOptions;
  readonly #chances: Stream;
  readonly #cuts: Stream;

  // Fields of MemberView. A program has no replica, only the state that it reports itself.
  readonly incarnation = '';
  readonly replica = null;
  readonly metDamage = false;
  /** Used by faults to choose leaders and followers; null: the program reports nothing. */
  look: (() => MemberView['raft']) | null = null;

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

  /** Puts the next version of its files there. False: it has the newest. */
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
    return this.isAlive ? (this.look?.() ?? null) : null;
  }

  get deadline(): number {
    let first = Math.min(this.timers.deadline, this.systemTimers.deadline);
    for (const { host } of this.#threads) first = Math.min(first, host.timers.deadline);
    return first;
  }

  /** Whether it runs the version before. */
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

  /**
   * Reaches the program's handlers in an event of its own. Without a handler it ends the program.
   */
  signal(name: NodeJS.Signals): void {
    const { [name]: number } = constants.signals;
    this.timers.setImmediate(() => {
      if (!this.#process!.emit(name, name, number)) this.exit(128 + number);
    });
    this.arm();
  }

  /** False: the program does not handle its own errors of this kind. */
  catches(event: 'unhandledRejection' | 'uncaughtException', thrown: unknown): boolean {
    for (const thread of this.#threads) if (thread.failed(thrown)) return true;
    if (event === 'unhandledRejection' && this.#process!.emit(event, thrown)) return true;
    return this.#process!.emit('uncaughtException', thrown, event);
  }

  /**
   * The program ends, and everything in its memory is lost. The machine notifies its peers, and
   * keeps written files.
   */
  kill(): void {
    if (!this.isAlive) return;
    this.#world.witness?.onEnd(this);
    this.isAlive = false;
    this.#forgetProgram();
    this.files.crash('kept');
    this.tcp.abandon();
    this.arm();
  }

  powerOff(fate: CrashFate): void {
    if (!this.isRunning) return;
    this.#world.witness?.onEnd(this);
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
    this.look = null;
    this.timers = new Timers(() => this.micros());
    this.handles = new Set();
    this.#threads.clear();
    this.#leaving = 'no';
  }

  // --- threads, and the last one

  addThread(thread: Thread): number {
    this.#threads.add(thread);
    this.#threadIds += 1;
    return this.#threadIds;
  }

  endThread(thread: Thread): void {
    this.#threads.delete(thread);
  }

  #takeOfThread(): (() => void) | null {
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
    if (!isIdle(this)) this.#leaving = 'no';
    else if (this.#leaving === 'no') this.#leave('asked');
    else if (this.#leaving === 'answered') this.#leave('ends');
  }

  #leave(step: 'asked' | 'ends'): void {
    const process = this.#process!;
    this.#leaving = step;
    this.systemTimers.setImmediate(() => {
      this.#world.enter(this);
      if (step === 'ends') process.exit(process.exitCode ?? (this.#isLoaded ? 0 : UNSETTLED));
      process.emit('beforeExit', process.exitCode ?? 0);
      this.#leaving = 'answered';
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
    const ofSystem = this.systemTimers.takeDue();
    if (ofSystem === null) this.#world.enter(this);
    const due = ofSystem ?? this.timers.takeDue() ?? this.#takeOfThread();
    due?.();
  }

  protected takeTogether(): void {
    throw new Error('nobody asks a program by requests of the engine');
  }

  // --- calls by its parts

  /** `to`: 0 for an address that no machine has. */
  send(to: number, segment: Segment): void {
    if (to === 0) return;
    if (to === this.id) this.systemTimers.setImmediate(() => this.tcp.receive(to, segment));
    else this.#world.network.send(this.id, to, 'Segment', '', segment);
  }

  after(delay: number, action: () => void): void {
    this.#world.scheduleDisk(this, delay, this.#inThisLife(action));
  }

  draw(purpose: string): number {
    return this.#world.randomness.stream(`disk.${purpose}`, this.id).uint32();
  }

  completed(ordinal: number, tell: () => void): void {
    this.#world.completed(this, EventKind.Persisted, ordinal, this.#inThisLife(tell));
  }

  /** The action is dropped if the program that it belongs to has ended. */
  #inThisLife(action: () => void): () => void {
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
