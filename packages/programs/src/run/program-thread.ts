/** One thread of one start of a program: its globals, modules and timers. */
import { Context, Exit, running, switchTo } from '../kernel/context.ts';
import { EXEC_PATH, type SimulatedFileSystem } from '../kernel/file-system.ts';
import { Lead } from '../kernel/lead.ts';
import { type TimerScope, Timers } from '../kernel/timers.ts';
import { Loader } from '../loader/loader.ts';
import { preloadsIn } from '../loader/node-options.ts';
import { Program, type ProjectProgram } from '../loader/program.ts';
import { describeLimit } from '../loader/refusal.ts';
import { sharedModules } from '../loader/shared.ts';
import { Sources } from '../loader/sources.ts';
import { callerLocation } from '../loader/stack-traces.ts';
import { addons } from '../shims/addons/addons.ts';
import { Environment } from '../shims/environment.ts';
import { bindingOf } from '../shims/level/binding.ts';
import { CATCH, type SimulatedProcess } from '../shims/process.ts';
import { adoptAssignedGlobals, showAssignedGlobals } from '../shims/realm/global-object.ts';
import { Settings } from '../shims/realm/realm.ts';
import type { ProcessState, ThreadHost, WorkerStart } from '../shims/thread-host.ts';
import type { Host } from './host.ts';
import type { CoreModule } from './observed-core.ts';

type Values = Readonly<Record<string, unknown>>;

/** What the threads of one start share. */
export interface ProgramStart {
  readonly program: Program | ProjectProgram;
  readonly env: Record<string, string>;
  readonly state: ProcessState;
  /** Additional names in the scope of a bundle. `SEEDRAFT` has `operation` and `expose`. */
  readonly extras: Values;
}

/** Exit code of a program that ends while its top level awaits a promise. */
const UNSETTLED = 13;
/** After so many readings of the clock in one callback, each further one takes time. */
const FREE_READINGS = 1_000;
const NETWORK_MODULE = /^(node:)?(net|dgram|tls|http[s2]?|worker_threads)$/;
const TCP_MODULE = /^(node:)?(net|tls|http[s2]?)$/;
const BUNDLE = /^data:text\/javascript;base64,(.*)$/;
/** Node shows these ids in a promise while the simulator watches for real work. They vary. */
const ASYNC_IDS = /,\s*\[?Symbol\((?:trigger_)?async_id_symbol\)\]?: \d+/g;

/** The threads of bundled programs, by their URL. */
const bundles = new Map<string, Program>();

export class ProgramThread implements ThreadHost, TimerScope {
  isAlive = true;
  /** It runs until all top-level awaits have settled. */
  topLevel: 'running' | 'finished' | 'threw' = 'running';
  /** Whether it has loaded a module with which it could listen, or start a thread that does. */
  usesNetwork = false;
  usesTcp = false;
  readonly name: string;
  readonly address: string;
  readonly threadId: number;
  readonly worker: WorkerStart | null;
  readonly env: Record<string, string>;
  readonly argv: string[];
  readonly state: ProcessState;
  readonly timers: Timers = new Timers(() => this.#host.micros(), this);
  readonly lead: Lead = new Lead(
    () => this.#host.micros(),
    this.timers,
    () => this.#host.timers,
  );
  readonly handles = new Set<object>();
  readonly loader: Loader;
  readonly globals: Record<PropertyKey, unknown>;
  readonly #host: Host;
  readonly #start: ProgramStart;
  readonly #environment: Environment;
  readonly #settings: Settings = new Settings(this);
  readonly #tcp: ThreadHost['tcp'];
  readonly #udp: ThreadHost['udp'];
  readonly #releases: (() => void)[] = [];
  /** Output without a final newline, by descriptor. */
  readonly #unfinished = { 1: '', 2: '' };
  #readings = 0;
  /** An idle thread gets a `beforeExit` event, and exits if it is still idle afterwards. */
  #exitPhase: 'none' | 'emitting' | 'emitted' | 'exiting' = 'none';

  constructor(host: Host, start: ProgramStart, threadId = 0, worker: WorkerStart | null = null) {
    const { program, extras } = start;
    const own = program instanceof Program ? null : program;
    this.#host = host;
    this.#start = start;
    this.name = host.name;
    this.address = host.address;
    this.threadId = threadId;
    this.worker = worker;
    this.state = start.state;
    this.env = worker?.env ?? start.env;
    const file = worker?.isText
      ? '[worker eval]'
      : (worker?.file ?? own?.file ?? `/${host.name}.js`);
    this.argv = [EXEC_PATH, file, ...((worker ?? own)?.args ?? [])];

    this.#tcp = worker === null ? host.tcp : this.#closingTcp();
    this.#udp = host.udp.scopedTo(this);
    this.#environment = new Environment(this, (extras.SEEDRAFT ?? {}) as Values);
    this.globals = this.#environment.globals;
    this.loader = new Loader(
      {
        addons,
        cwd: () => this.state.cwd,
        builtin: (name) => this.builtin(name),
        levelBinding: (version) => bindingOf(this, version),
        core: (module) => host.options.core?.(host, module as CoreModule) ?? module,
      },
      own && new Sources(own.project, host.files),
    );
  }

  get process(): SimulatedProcess {
    return this.builtin('process') as SimulatedProcess;
  }

  // --- starting and ending

  run(): void {
    const onLoaded = (exports: unknown): void => {
      this.topLevel = 'finished';
      this.#host.loaded(this, { exports });
    };
    const onThrown = (thrown: unknown): void => {
      this.topLevel = 'threw';
      this.#host.loaded(this, { thrown });
    };
    new Context('PROGRAM', this).run(() => void this.#load().then(onLoaded, onThrown));
  }

  async #load(): Promise<unknown> {
    const { worker, loader } = this;
    const { program, extras } = this.#start;
    const main = program instanceof Program ? program : program.bundle;
    const bundle = main && worker ? this.#bundleOf(worker) : main;
    if (bundle) {
      const require = (name: string): unknown => this.builtin(name) ?? loader.Module._load(name);
      const values = { ...extras, require, SHARED: sharedModules };
      return await loader.loading(() => bundle.start(values)).loaded;
    }

    const flags = [this.env.NODE_OPTIONS ?? '', ...(worker?.flags ?? [])].join(' ');
    for (const name of preloadsIn(flags)) await loader.import(name, `${this.state.cwd}/[preload]`);
    if (worker?.isText) return await loader.runText('[worker eval]', worker.file);
    return await loader.runMain(this.argv[1]!);
  }

  /** A bundled program contains the code of its threads. Null for a thread of the project. */
  #bundleOf({ file, isText }: WorkerStart): Program | null {
    if (!(this.#start.program instanceof Program || BUNDLE.test(file))) return null;
    const text = isText ? file : Buffer.from(BUNDLE.exec(file)?.[1] ?? '', 'base64').toString();
    if (!bundles.has(file)) bundles.set(file, new Program(text));
    return bundles.get(file)!;
  }

  startWorker(start: WorkerStart): ThreadHost {
    const thread = this.#host.addThread(
      (id) => new ProgramThread(this.#host, this.#start, id, start),
    );
    this.onEnd(() => thread.exit(1));
    // A thread takes longer to start than the code that follows.
    thread.timers.set(() => thread.run(), 1);
    return thread;
  }

  exit(code: number, error?: { readonly thrown: unknown }): void {
    if (!this.isAlive) return;
    if (running.scope !== this) this.lead.cancel();
    const { worker } = this;
    if (worker === null) {
      this.#flush();
      this.#host.exit(code);
      return;
    }
    this.end();
    this.#host.removeThread(this);
    this.lead.defer(() => worker.onEnd(code, error));
  }

  crash(thrown: unknown): void {
    if (this.worker !== null) this.exit(1, { thrown });
    else if (this.isAlive) this.#host.died(thrown);
  }

  /** From now on, the thread's code has no effect. */
  end(): void {
    if (!this.isAlive) return;
    this.#flush();
    this.isAlive = false;
    for (const release of this.#releases.splice(0)) release();
  }

  onEnd(release: () => void): void {
    this.#releases.push(release);
  }

  /** Handles an uncaught error. Returns false if it ends the whole program. */
  catches(
    event: 'unhandledRejection' | 'uncaughtException',
    thrown: unknown,
    promise?: unknown,
  ): boolean {
    let error = thrown;
    try {
      if (this.process[CATCH](event, thrown, promise)) return true;
    } catch (again) {
      if (this.worker === null || again instanceof Exit) throw again;
      error = again;
    }
    if (this.worker !== null) this.exit(1, { thrown: error });
    return this.worker !== null;
  }

  /** Like Node, ends the thread if it has nothing left to wait for. */
  endIfIdle(): void {
    if (this.timers.holding > 0 || this.handles.size > 0) this.#exitPhase = 'none';
    else if (this.#exitPhase === 'none') this.#advanceExit('emitting');
    else if (this.#exitPhase === 'emitted') this.#advanceExit('exiting');
  }

  #advanceExit(phase: 'emitting' | 'exiting'): void {
    this.#exitPhase = phase;
    this.#host.soon(this, () => {
      if (this.#exitPhase !== phase) return;
      const { process } = this;
      if (phase === 'exiting')
        process.exit(this.topLevel === 'running' ? (process.exitCode ?? UNSETTLED) : undefined);
      this.#exitPhase = 'emitted';
      process.emit('beforeExit', process.exitCode ?? 0);
    });
  }

  // --- the realm

  resume(): void {
    this.#readings = 0;
    this.#settings.swap();
    showAssignedGlobals(this.globals);
  }

  suspend(): void {
    // A bundle runs in strict mode and cannot create implicit globals, so skip looking for them.
    if (!(this.#start.program instanceof Program)) adoptAssignedGlobals(this.globals);
    this.#settings.swap();
  }

  builtin(name: string): unknown {
    this.usesNetwork ||= NETWORK_MODULE.test(name);
    this.usesTcp ||= TCP_MODULE.test(name);
    return this.#environment.builtin(name);
  }

  limit(message: string): void {
    this.#host.limit(message, this.loader.isLoading);
  }

  depart(action: string, remedy: string): void {
    this.#host.depart(describeLimit(action, remedy));
  }

  giveUp(refusal: Error): never {
    this.#host.died(refusal);
    throw new Exit('the program has ended');
  }

  // --- the machine

  get hasSockets(): boolean {
    const isSocket = (handle: object): boolean => 'address' in handle;
    const handles = [...this.handles, ...this.#host.main!.handles];
    return this.#host.tcp.connections > 0 || handles.some(isSocket);
  }

  #assertUsable(): void {
    if (!this.isAlive) throw new Exit('the program has ended');
    if (this.lead.micros === 0) return;
    // It would take effect before the sleep has ended.
    this.depart(`does I/O after Atomics.wait${callerLocation()}`, 'Sleep with setTimeout instead.');
  }

  get files(): SimulatedFileSystem {
    this.#assertUsable();
    return this.#host.files;
  }

  get tcp(): ThreadHost['tcp'] {
    this.#assertUsable();
    return this.#tcp;
  }

  get udp(): ThreadHost['udp'] {
    this.#assertUsable();
    return this.#udp;
  }

  /** Returns a worker's view of the TCP stack, whose connections and ports close with it. */
  #closingTcp(): ThreadHost['tcp'] {
    const { tcp } = this.#host;
    // When the whole program ends, the machine deals with them.
    const onEnd = (close: () => void): void =>
      this.onEnd(() => {
        if (this.#host.main!.isAlive) close();
      });
    return {
      freePort: () => tcp.freePort(),
      isFree: (binding) => tcp.isFree(binding),
      dial: (...args) => {
        const connection = tcp.dial(...args);
        onEnd(() => connection.close());
        return connection;
      },
      listen: (port, onConnection, where) => {
        const accept: typeof onConnection = (connection) => {
          onEnd(() => connection.close());
          onConnection(connection);
        };
        const stop = tcp.listen(port, accept, where);
        if (stop !== null) onEnd(stop);
        return stop;
      },
    };
  }

  micros(): number {
    return this.#host.micros() + this.lead.micros;
  }

  wallMillis(): number {
    return Math.floor((this.#host.wallMicros() + this.lead.micros) / 1000);
  }

  readClock(): number {
    this.#readings += 1;
    if (this.#readings > FREE_READINGS) this.spend(this.#readings > 100 * FREE_READINGS ? 20 : 1);
    return this.micros();
  }

  spend(micros: number): void {
    this.#host.spend(micros);
  }

  chance(): number {
    return this.#host.chance();
  }

  afterWork(cost: 'light' | 'heavy', done: () => void): void {
    const ms = this.#host.workMillis(cost);
    if (ms === 0) this.timers.setImmediate(done);
    else this.timers.set(done, ms);
  }

  runOtherThread(blocked: ReadonlySet<ThreadHost>): boolean {
    const { scope } = running;
    const timer = this.#host.takeTimer(blocked);
    try {
      timer?.fire();
    } catch (thrown) {
      const other = running.scope as ProgramThread;
      if (!(thrown instanceof Exit) && !other.catches('uncaughtException', thrown)) throw thrown;
    } finally {
      switchTo(scope);
    }
    return timer !== null;
  }

  resolve(name: string): ReturnType<ThreadHost['resolve']> {
    return this.#host.resolve(name);
  }

  signal(name: NodeJS.Signals): void {
    if (this.isAlive) this.#host.signal(name);
  }

  /** The run keeps output by the write, up to its last newline. */
  write(fd: 1 | 2, text: string): void {
    if (this.isAlive) this.lead.defer(() => this.#write(fd, text));
  }

  #write(fd: 1 | 2, text: string): void {
    if (this.worker?.output?.(fd, text) === true) return;
    const end = text.lastIndexOf('\n');
    if (end === -1) {
      this.#unfinished[fd] += text;
      return;
    }
    const lines = this.#unfinished[fd] + text.slice(0, end);
    this.#unfinished[fd] = text.slice(end + 1);
    this.#host.print(lines.trimEnd().replace(ASYNC_IDS, ''));
  }

  #flush(): void {
    for (const fd of [1, 2] as const) if (this.#unfinished[fd] !== '') this.write(fd, '\n');
  }
}
