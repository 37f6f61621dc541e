/**
 * The user's programs and their clients as a `System`. After the faults are healed, clients start
 * no new iterations and must finish their current ones. Then the `eventually` rules must hold. If
 * the config has a model, a few more operations run at the end to detect lost data
 * (final-operations.ts).
 */
import type { RunningNode } from 'seedraft/node';
import {
  type NetworkKnobs,
  type Observer,
  type Plan,
  type PlayOptions,
  Violation,
} from 'seedraft/sim';
import {
  type HandlerCount,
  inconclusive,
  join,
  LimitReached,
  msg,
  NO_SUCCESS,
  outcomeOfError,
  PASS,
  type Phase,
  type RunFindings,
  type RunOutcome,
  ref,
  type System,
  type Wait,
} from '#simulator';
import type { MemberStart, ProgramsConfig } from '../define.ts';
import { resolvePath } from '../loader/paths.ts';
import { Program, type ProjectProgram } from '../loader/program.ts';
import type { ProjectCode } from '../loader/sources.ts';
import type { ServerLink } from '../servers/frames.ts';
import { ServerProgram } from '../servers/machine.ts';
import { Causes } from './causes/causes.ts';
import { assertClient, ClientIterations, type ClientModule } from './client-iterations.ts';
import { databasesOf } from './databases.ts';
import { DRIVER, Drivers, NO_CORE } from './drivers.ts';
import { Exchanges } from './exchange.ts';
import { FinalOperations } from './final-operations.ts';
import { heldSockets } from './held-sockets.ts';
import type { Host } from './host.ts';
import { type Copies, InstalledFiles } from './installed-files.ts';
import { KnownCrashes } from './known-crashes.ts';
import { balance } from './load-balancer.ts';
import { clientMachines, type Machine, machinesOf } from './machines.ts';
import { areQuorum, raftOf, settingsOf } from './member.ts';
import { ProgramNemesis } from './nemesis.ts';
import { refuseIdleFaults } from './offered-faults.ts';
import {
  ALIVE,
  awaitAfterFaults,
  awaitReadiness,
  awaitRecovery,
  idleWarnings,
  readinessWarnings,
  restartInTurn,
  runWorkload,
  type Workload,
} from './phases.ts';
import { RACE, RaceSearch } from './races/search.ts';
import { type ProgramFunctions, RuleSet, SeenRun } from './seen.ts';
import { Startup } from './startup.ts';
import { ProgramWorld } from './world.ts';

/** The maximum latency of links and disks after healing, in µs. */
const HEALED_LATENCY = 5_000;
/**
 * The time that clients have to finish, in µs. A connection may take minutes to notice that its
 * peer has lost power.
 */
const DRAIN_TIMEOUT = 180_000_000;
const SETTLES_MS = 30_000;
/** The time that the members of a cluster have to converge, in µs. */
const CONVERGE_TIMEOUT = 15_000_000;

/** The exit code of a member that is stopped during startup. */
const INTERRUPTED = 130;
const BAD_ADDRESS = 64;
const KILLED = 137;

const ANSWERED = 'ANSWERED';
const SAME = 'SAME';

/** The definitions of the built-in rules, beside LIN, which a config with a model gets. */
export const PROGRAM_RULES: ReadonlyMap<string, string> = new Map([
  [ALIVE, 'A program comes up, and then has no unhandled error. No server exits without cause.'],
  [ANSWERED, 'Once every fault is over, clients finish all that they started.'],
  [SAME, 'Once every fault is over, the members of a cluster converge to the same state.'],
  [RACE, 'Two requests at once do what they would do in turn. A request and its retry act as one.'],
]);

const HIDDEN = `${SAME} cannot see the members that this run folder has saved. Run its scenario and seed with your own config.`;

const NOTHING_SEEN =
  "the rules had nothing to check: there is no client, and no program called operation or expose, or printed a line. Call one of them, or add client: './client.ts' to the config";
const LATE_SUCCESS =
  'only the final operations of a run succeeded. If the programs start slowly, give the scenario workload: { warmUp: 60s }.';
const NO_RULES =
  'the config has no client and no rule, so only the built-in rules were checked, such as that no program crashes.';

const LOAD_BALANCER = new Program('MACHINE.balance(require);', ['MACHINE']);

export interface LoadedPrograms {
  readonly config: ProgramsConfig;
  /** The bundled programs, keyed by the file name in the config. */
  readonly programs: ReadonlyMap<string, Program>;
  /** True for a run folder of 0.3.0, whose members do not announce their nodes. */
  readonly hidesMembers?: boolean;
  /** Has all other programs. */
  readonly project?: {
    readonly code: ProjectCode;
    /** On the machines, like the paths in `files`. */
    readonly configFolder: string;
    /** The paths of the programs, by the file name in the config. */
    readonly files: Readonly<Record<string, string>>;
  };
  /** The contents of the files to install on machines. */
  readonly copies?: Copies;
  /** The real servers of this run, or their recorded replies, by machine. */
  readonly servers?: ReadonlyMap<string, ServerLink>;
}

export class ProgramsSystem implements System {
  readonly world: ProgramWorld;
  readonly seen: SeenRun;
  readonly exchanges: Exchanges;
  readonly trace = null;
  /** Takes the place of the clients' loops, the faults and the user's rules. */
  readonly races: RaceSearch | null;
  readonly drivers: Drivers | null;
  readonly knownCrashes: KnownCrashes;
  readonly clients: System['clients'];
  readonly #config: ProgramsConfig;
  readonly #iterations: ClientIterations;
  readonly #nemesis: ProgramNemesis;
  readonly #final: FinalOperations;
  readonly #always: RuleSet;
  readonly #eventually: RuleSet;
  readonly #sometimes: RuleSet;
  /** The latest node of each member of a cluster, by machine. */
  readonly #nodes = new Map<string, RunningNode>();
  readonly #hidesMembers: boolean;
  readonly #startups: readonly Startup[];
  /** These boot once the programs are ready. */
  readonly #clientHosts: readonly Host[];
  readonly #warnings: string[] = [];
  /** Null in a run with faults, where errors are expected. */
  readonly #causes: Causes | null;
  /** Whether the programs have not come up, or no operation has succeeded. */
  #isBroken = false;
  #hasCheckedEventually = false;
  #checkedOperations = 0;

  constructor(plan: Plan, loaded: LoadedPrograms, { record, onProgress }: PlayOptions) {
    const { config, copies = {} } = loaded;
    this.#config = config;
    if (config.client === undefined && !hasRules(config) && !config.raft)
      this.#warnings.push(NO_RULES);
    this.#hidesMembers = loaded.hidesMembers === true;
    const machines = machinesOf(config);
    const all = [...machines, ...clientMachines(config, plan.workload.clients)];
    const isOwnCampaign = machines.some(({ member }) => member?.definition.additions !== undefined);
    this.world = new ProgramWorld({
      // TCP's checksum would drop damaged segments, so real bytes add nothing.
      plan: { ...plan, bytes: false },
      hosts: all.map((machine) => ({
        name: machine.name,
        program: readyProgramOf(loaded, machine) ?? programOf(loaded, machine, machine.file),
        ...(machine.before !== undefined && { before: programOf(loaded, machine, machine.before) }),
        ...(machine.files && { files: new InstalledFiles(machine.files, copies) }),
        env: isOwnCampaign ? { ...machine.env, SCENARIO: plan.scenario } : machine.env,
        ends: machine.file !== config.client,
        ...(machine.member && {
          ended: (code) => this.#memberEnded(machine.name, code),
          settings: (host) => settingsOf(machine.member!, this.#started(host), host.wasWiped),
        }),
        ...(machine.service && { startup: () => this.#startupOf(machine.name)! }),
        ...(machine.server && { ended: (code) => this.#serverEnded(machine.name, code) }),
        ...(machine.file === config.client && {
          // A bundle passes its exports to `began` instead.
          loaded: (host, exports) => exports && this.#addClient(host, clientIn(exports)),
        }),
        core: (host, module) => this.drivers?.coreFor(host, module),
        extras: (host) => ({
          SEEDRAFT: {
            ...this.#functionsFor(host),
            began: (module: ClientModule) => this.#addClient(host, module),
          },
          MACHINE: {
            balance: (load: (name: string) => unknown) => balance(load, machine.balancing!),
            sockets: () => heldSockets(this.world, host),
            stepDate: (ms: number) => this.#nemesis.wallClockStep(host.id, ms * 1000),
            writtenBytes: () => this.world.writtenBytes,
            // The machine cannot crash in the middle of its own code.
            wipe: (ms: number) =>
              this.#nemesis.after(0, () => this.#nemesis.wipe(host.id, ms * 1000)),
            tuneLinks: (names: readonly string[], knobs: Partial<NetworkKnobs>) =>
              this.#nemesis.tuneBetween(names, knobs),
            runs: (node: RunningNode) => {
              const hosts = machine.member!.names.map((name) => this.world.hostNamed(name)!);
              host.readRaft = () => raftOf(node, hosts);
              this.#nodes.set(machine.name, node);
            },
          },
        }),
      })),
      keepChoices: record?.choices === true,
      sharedLocalhost: config.sharedLocalhost,
    });

    this.seen = new SeenRun(this.world, () => this.#checkNew());
    this.exchanges = new Exchanges(this.world);
    // A search for races restores the data of programs, which looks like lost writes.
    this.drivers = config.raft && !plan.races ? new Drivers(this.world, config.raft) : null;
    this.#iterations = new ClientIterations(this.world, this.seen);
    this.#always = new RuleSet(config.always);
    this.#eventually = new RuleSet(config.eventually);
    this.#sometimes = new RuleSet(config.sometimes);
    this.#startups = machines.flatMap(({ service }, at) =>
      service ? new Startup(this.world, this.world.members[at]!, service.ready) : [],
    );
    this.#causes =
      plan.faults.length === 0 ? new Causes(this.world, this.seen, this.#startups) : null;
    this.#clientHosts = this.world.members.slice(machines.length);
    this.#nemesis = new ProgramNemesis(this.world, {
      clients: this.#clientHosts,
      spared: this.world.members.filter((_, position) => machines[position]?.isSpared),
      databases: databasesOf(this.world, machines),
      startups: this.#startups,
      mayWipe: (host) => areQuorum(this.#nodesBeside(machines[host.id - 1]!)),
      tune: (rate) => this.#iterations.tune(rate),
    });
    this.#final = new FinalOperations(this.#workload);
    this.knownCrashes = new KnownCrashes(this.world, this.seen, this.#nemesis);

    const search = {
      world: this.world,
      seen: this.seen,
      machines,
      startups: this.#startups,
      onProgress,
    };
    this.races = plan.races ? new RaceSearch({ ...search, options: config.races ?? {} }) : null;

    const { seen } = this;
    this.clients = {
      counts: { invoked: 0, acknowledged: 0, reads: 0, writes: 0, failed: 0, info: 0, open: 0 },
      history: () => seen.history(),
      finish() {
        seen.countInto(this.counts);
      },
    };
  }

  /** A search for races restarts programs itself. */
  seek(findings: RunFindings): void {
    if (this.races !== null) return;
    this.knownCrashes.findings = findings;
    this.world.survives = (host, crash) => this.knownCrashes.admit(host, crash);
  }

  #addClient(host: Host, module: ClientModule): void {
    assertClient(module);
    (this.races?.flows ?? this.#iterations).add(host, module);
  }

  #functionsFor(host: Host): ProgramFunctions {
    const functions = this.seen.functionsFor(host.name, () => this.#startupOf(host.name)?.worked());
    return this.races?.flows.intercept(host, functions) ?? functions;
  }

  #startupOf(machine: string): Startup | undefined {
    return this.#startups.find(({ host }) => host.name === machine);
  }

  /** The other running members of this machine's cluster. */
  #nodesBeside({ name, member }: Machine): readonly RunningNode[] {
    return (member?.names ?? [])
      .filter((other) => other !== name && this.world.hostNamed(other)!.raft !== null)
      .map((other) => this.#nodes.get(other)!);
  }

  #started({ id, name, boots, isBefore }: Host): MemberStart {
    const draws = this.world.randomness.stream('settings', id);
    const pick: MemberStart['pick'] = (list) => list[draws.below(list.length)]!;
    return { machine: name, start: boots, isBefore, pick, scenario: this.world.plan.scenario };
  }

  /** Fails the run unless the member was stopped on purpose or had a disk fault. */
  #memberEnded(name: string, code: number): void {
    const host = this.world.hostNamed(name)!;
    const isStopped = code === INTERRUPTED && host.wasTerminated;
    // Releases up to 0.3.0 end with this code if their own name does not resolve.
    const isReleased = host.options.before !== undefined || this.#hidesMembers;
    const cannotListen = code === BAD_ADDRESS && host.lacksOwnName && isReleased;
    if (code === 0 || isStopped || cannotListen || host.diskFaults !== 'none') return;
    this.#failAlive(host, code);
  }

  /** Fails the run unless an operator has stopped the server. */
  #serverEnded(name: string, code: number): void {
    const host = this.world.hostNamed(name)!;
    if (code !== 0 && code !== KILLED && host.isSupervised) this.#failAlive(host, code);
  }

  #failAlive(host: Host, code: number): void {
    const last = this.world.printed.findLast((printed) => printed.host === host.name)?.line;
    this.world.fail(
      new Violation(ALIVE, msg`${host} ended with code ${code}: ${last ?? 'no output'}`),
    );
  }

  start(earlyObservers: readonly Observer[], observers: readonly Observer[]): void {
    refuseIdleFaults(this.world.plan.faults, this.#config);
    const awaits = this.#awaited.length > 0;
    const hosts = this.world.members.filter(
      (host) => !(awaits && this.#clientHosts.includes(host)),
    );
    this.world.start([...earlyObservers, ...observers], hosts);
  }

  /** Without clients, nobody needs a program to listen. */
  get #awaited(): readonly Startup[] {
    const hasClients = this.#clientHosts.length > 0;
    return this.#startups.filter(({ ready = hasClients }) => ready !== false);
  }

  get #workload(): Workload {
    const { world } = this;
    return {
      world,
      startups: this.#startups,
      seen: this.seen,
      nemesis: this.#nemesis,
      iterations: this.#iterations,
    };
  }

  /** The times of the plan count from the moment at which the programs are ready. */
  *work(isStopped: Wait['isMet']): Phase<boolean> {
    const { world } = this;
    // Each phase has its own limit.
    world.timeLimit = Infinity;
    if (this.#awaited.length > 0) {
      if (yield* awaitReadiness(world, this.#awaited, isStopped)) return true;
      this.#warnings.push(...readinessWarnings(this.#awaited));
      if (world.now > 0) world.reportFault('ready', 'clients and faults begin');
      world.bootAll(this.#clientHosts);
    }
    if (this.races !== null) return false;
    if (yield* runWorkload(this.#workload, isStopped)) return true;
    if (this.#config.client === undefined) this.#warnings.push(...idleWarnings(this.#startups));
    return false;
  }

  advance(wait: Wait): boolean | null {
    // Promises have settled since the last event.
    for (const startup of this.#startups) startup.update();
    this.#checkNew();
    return this.world.advance(wait);
  }

  #checkNew(): void {
    if (!this.seen.takeNew() || this.races !== null) return;
    this.#always.assertAll(this.seen);
    this.#sometimes.note(this.seen);
  }

  *heal(): Phase<RunOutcome> {
    const { world, seen } = this;
    if (this.races !== null) return yield* this.races.run(world.plan.races!);
    if (!world.plan.liveness) {
      // No fault excuses a program that cannot start.
      if (world.plan.faults.length === 0) yield* awaitRecovery(world, this.#startups);
      return PASS;
    }

    this.#nemesis.healAll(HEALED_LATENCY);
    world.graceEnd = world.now + (world.plan.workload.grace ?? 0);
    const { drivers } = this;
    if (drivers !== null)
      yield* restartInTurn(this.#workload, () => drivers.awaitProgress(this.#startups));
    this.#iterations.end();
    // The user's rules measure their recovery deadlines from this time.
    seen.healed = world.deadline(0) / 1000;
    world.reportFault('healed', 'every fault is over; clients begin nothing new');

    yield* awaitRecovery(world, this.#startups);
    // Start the final reads while clients are still busy, unless the user has written rules (custom
    // assertions). The linearizability check allows a read at any time, but a rule may assume that
    // the final reads come after all other operations.
    const { model, ...withoutModel } = this.#config;
    if (model !== undefined && !hasRules(withoutModel)) this.#final.beginEarly();
    if (drivers !== null) yield* drivers.awaitProgress(this.#startups);
    if (!(yield* awaitAfterFaults(world, DRAIN_TIMEOUT, () => !this.#iterations.areBusy))) {
      const [open] = seen.open;
      const what =
        open === undefined
          ? 'an iteration of a client has not finished'
          : msg`${open.client} still waits for ${ref.operation(open.id)} (${open.name})`;
      const message = msg`${what}, ${DRAIN_TIMEOUT / 1e6} s after every fault was over`;
      throw Object.assign(new Violation(ANSWERED, message), { operation: open?.name });
    }

    // Keep running until the grace period ends, which is the time in `seen.healed`. A user's rule
    // may look only at what happens from then on, and would otherwise check nothing.
    if (world.now < world.graceEnd && (hasRules(withoutModel) || this.#config.sometimes))
      yield { until: world.graceEnd, isMet: null };

    const { settles = SETTLES_MS, hasFailed } = this.#config;
    this.#hasCheckedEventually = true;
    let missing = this.#eventually.note(seen);
    this.#iterations.pollAfterwards(() => missing === null);
    const isMet = (): boolean => {
      missing = this.#eventually.note(seen);
      return missing === null || hasFailed?.(missing.name, seen) === true;
    };
    if (!(yield* awaitAfterFaults(world, settles * 1_000, isMet))) {
      const { name, message } = missing!;
      throw new Violation(name, `${message}, ${settles / 1000} s after every fault was over`);
    }
    if (missing !== null)
      throw new Violation(missing.name, `${missing.message}, after every fault was over`);

    if (!this.#hidesMembers) yield* this.#converge();
    if (model !== undefined && this.#clientHosts.length > 0) yield* this.#final.run();
    return PASS;
  }

  *#converge(): Phase<void> {
    const { world } = this;
    const clusters = new Set(machinesOf(this.#config).map(({ member }) => member?.names ?? []));
    for (const names of clusters) {
      const states = (): (string | null)[] => names.map((name) => this.#stateOf(name));
      const isMet = (): boolean => {
        const distinct = new Set(states());
        return distinct.size <= 1 && !distinct.has(null);
      };
      if (yield { until: world.deadline(CONVERGE_TIMEOUT), isMet }) continue;
      const found = join(
        names.map((name, at) => msg`${{ name }} ${states()[at] ?? 'shows no state'}`),
      );
      throw new Violation(
        SAME,
        msg`the members are not in one state ${CONVERGE_TIMEOUT / 1e6} s after every fault was over: ${found}`,
      );
    }
  }

  /** Null unless the member runs, has announced its node, and can compute its digest. */
  #stateOf(name: string): string | null {
    if (this.world.hostNamed(name)!.raft === null) return null;
    const { appliedIndex, stateDigest } = this.#nodes.get(name)!.status();
    return stateDigest === '' ? null : `${stateDigest} at entry ${appliedIndex}`;
  }

  checkHistory(): RunOutcome {
    return this.races === null ? this.knownCrashes.conclude(this.#checkEnd()) : PASS;
  }

  #checkEnd(): RunOutcome {
    const outcome = this.#checkOperations();
    if (outcome.verdict === 'pass' && this.drivers?.hasCores === false)
      return inconclusive(NO_CORE);
    return this.#hidesMembers && outcome.verdict === 'pass' ? inconclusive(HIDDEN) : outcome;
  }

  #checkOperations(): RunOutcome {
    this.#always.assertAll(this.seen);
    this.#sometimes.note(this.seen);
    const { others } = this.#final;
    if (others.length > 0 && !others.some((one) => this.seen.hasSucceeded(one))) {
      if (this.seen.successes > 0) {
        // This throws if the final operations are not linearizable.
        this.checkHistorySoFar();
        this.#warnings.push(LATE_SUCCESS);
      }
      this.#isBroken = true;
      return inconclusive(NO_SUCCESS);
    }
    if (this.#config.client === undefined && hasRules(this.#config) && this.seen.isEmpty)
      return inconclusive(NOTHING_SEEN);
    return this.checkHistorySoFar();
  }

  checkHistorySoFar(): RunOutcome {
    const { model } = this.#config;
    if (model === undefined || this.races !== null) return PASS;
    const history = this.seen.history();
    this.#checkedOperations = history.length;
    return this.#unlessLimited(this.#final.check(model, history));
  }

  outcomeOfError(thrown: unknown): RunOutcome {
    return this.knownCrashes.conclude(this.#judgeError(thrown));
  }

  #judgeError(thrown: unknown): RunOutcome {
    this.#isBroken = this.#awaited.some(({ isAwaited }) => isAwaited);
    const isTooLong = this.world.choices.events > this.world.plan.limits.maxEvents;
    const exchange = isTooLong ? this.exchanges.describe() : null;
    if (exchange !== null && thrown instanceof LimitReached)
      return inconclusive(`${thrown.message}: ${exchange}`);
    const { eventually = {} } = this.#config;
    const isEventual = (rule: string): boolean =>
      Object.hasOwn(eventually, rule) || (rule === DRIVER && this.drivers?.hasStalled === true);
    return this.#unlessLimited(
      outcomeOfError(thrown, (rule) => rule === ANSWERED || rule === SAME || isEventual(rule)),
    );
  }

  /** A program that has caught a refusal of the simulator may break a rule because of it. */
  #unlessLimited(outcome: RunOutcome): RunOutcome {
    const [limit] = [...this.world.limits].find(([, isProbe]) => !isProbe) ?? [];
    if (outcome.rule === null || limit === undefined) return outcome;
    const [first] = outcome.sentence!.split('\n');
    return inconclusive(`${limit} That may be why "${outcome.rule}" was broken: ${first}`);
  }

  definitionOf(rule: string | null): string | undefined {
    if (rule === null || rule === 'LIN') return undefined;
    // Raft's rules and the duties have their definitions in the simulator.
    if (rule in (this.drivers?.counts() ?? {})) return undefined;
    if (PROGRAM_RULES.has(rule)) return PROGRAM_RULES.get(rule);
    const isEventual = Object.hasOwn(this.#config.eventually ?? {}, rule);
    return isEventual
      ? 'Holds eventually, once every fault is over.'
      : 'Holds after every operation and every exposed value.';
  }

  supports(): boolean {
    return true;
  }

  counts(): ReturnType<System['counts']> {
    const causes = this.#isBroken || this.races !== null ? this.#causes?.notes() : undefined;
    const warnings = [...(causes ?? []), ...this.#warnings, ...this.#final.warnings];
    const handlers = [...(this.drivers?.moments() ?? []), ...this.#conditionalRules()];
    const knownCrashes = this.knownCrashes.counts();
    return {
      faults: Object.fromEntries(this.#nemesis.counts),
      strikes: this.#nemesis.strikes,
      missedFaults: this.#nemesis.missedFaults,
      rules: {
        ...this.drivers?.counts(),
        ...this.#always.counts,
        ...this.#eventually.counts,
        ...(this.#config.model !== undefined && { LIN: this.#checkedOperations }),
      },
      ...(handlers.length > 0 && { handlers }),
      messages: {},
      outcomes: this.seen.outcomes(),
      sometimes: this.#sometimes.counts,
      ...(this.races && {
        races: this.races.report(),
        rules: { [RACE]: this.races.orders },
        sometimes: {},
      }),
      ...(warnings.length > 0 && { warnings }),
      ...(knownCrashes.length > 0 && { knownCrashes }),
      ...(this.#testsClients() && { testsClients: true }),
    };
  }

  /** Whether rules can see the state of clients, or no other code of the user's can be struck. */
  #testsClients(): boolean {
    const machines = machinesOf(this.#config);
    if (this.#clientHosts.length === 0 || machines.some(({ member }) => member)) return false;
    return (
      this.#clientHosts.some(({ name }) => name in this.seen.exposed) ||
      machines.every(({ service, isSpared }) => !service || isSpared)
    );
  }

  /**
   * Counts the rules that a campaign can pass without testing them, so that its verdict names
   * those. A `sometimes` rule may never hold. No `eventually` rule is checked without `liveness`, or
   * in a run that has ended at a known finding.
   */
  #conditionalRules(): HandlerCount[] {
    if (this.races !== null) return [];
    const checks = Number(this.#hasCheckedEventually);
    return [
      ...Object.entries(this.#sometimes.counts).map(
        ([name, accepted]): HandlerCount => ({ kind: 'moment', name, accepted, rejected: 0 }),
      ),
      ...Object.keys(this.#eventually.counts).map(
        (name): HandlerCount => ({ kind: 'rule', name, accepted: checks, rejected: 0 }),
      ),
    ];
  }
}

function hasRules({ always, eventually, model }: ProgramsConfig): boolean {
  return model !== undefined || Object.keys({ ...always, ...eventually }).length > 0;
}

/** The program of a machine that runs no file. */
function readyProgramOf(
  { servers }: LoadedPrograms,
  { name, balancing, server }: Machine,
): Program | ServerProgram | null {
  if (server !== undefined) return new ServerProgram(server.definition, servers!.get(name)!);
  return balancing === undefined ? null : LOAD_BALANCER;
}

function programOf(
  { programs, project }: LoadedPrograms,
  { args = [], cwd, files = {} }: Machine,
  file: string,
): Program | ProjectProgram {
  const bundled = programs.get(file);
  if (bundled !== undefined) return bundled;
  const { code, configFolder } = project!;
  // In 0.2.0, a machine only had these files, and programs found them from `/`.
  const start = cwd ?? (Object.keys(files).length === 0 ? '.' : '/');
  return {
    project: code,
    args,
    file: project!.files[file]!,
    cwd: resolvePath(configFolder, start),
  };
}

/** A CommonJS client may export its function as the whole module. */
function clientIn(exports: unknown): ClientModule {
  const module = exports as ClientModule;
  return typeof exports === 'function'
    ? { default: exports, afterwards: module.afterwards }
    : module;
}
