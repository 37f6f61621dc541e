/**
 * The user's programs and their clients as a `System`. It builds the machines and waits until the
 * programs are ready. An activity (activity.ts) does the rest.
 */

import {
  inconclusive,
  LimitReached,
  msg,
  type NetworkKnobs,
  type Observer,
  outcomeOfError,
  PASS,
  type Phase,
  type Plan,
  type PlayOptions,
  type RunFindings,
  type RunOutcome,
  type System,
  Violation,
  type Wait,
} from '../../../../sim/src/index.ts';
import type { RunningNode } from '../../../node/src/index.ts';
import type { ProgramsConfig } from '../define.ts';
import type { Activity } from './activity.ts';
import { unlessLimited } from './caught-limits.ts';
import { Causes } from './causes/causes.ts';
import { assertClient, ClientIterations, type ClientModule } from './client-iterations.ts';
import { ClusterMembers, campaignOf, SAME } from './cluster-members.ts';
import { databasesOf } from './databases.ts';
import { DRIVER, Drivers } from './drivers.ts';
import { Exchanges } from './exchange.ts';
import { READABLE } from './final-operations.ts';
import { ANSWERED, FuzzRun } from './fuzz-run.ts';
import { heldSockets } from './held-sockets.ts';
import type { Host } from './host.ts';
import { InstalledFiles } from './installed-files.ts';
import { KnownCrashes } from './known-crashes.ts';
import { balance } from './load-balancer.ts';
import { type LoadedPrograms, programOf, readyProgramOf } from './loaded-programs.ts';
import { clientMachines, machinesOf } from './machines.ts';
import { settingsOf } from './member.ts';
import { ProgramNemesis } from './nemesis.ts';
import { refuseIdleFaults } from './offered-faults.ts';
import { ALIVE, awaitReadiness, readinessWarnings } from './phases.ts';
import { raceRun } from './races/race-run.ts';
import { RACE, RaceSearch } from './races/search.ts';
import { type ProgramFunctions, SeenRun } from './seen.ts';
import { Startup } from './startup.ts';
import { ProgramWorld } from './world.ts';

/** The exit code of a server that an operator has killed. */
const KILLED = 137;

/** The definitions of the built-in rules, beside LIN, which a config with a model gets. */
export const PROGRAM_RULES: ReadonlyMap<string, string> = new Map([
  [ALIVE, 'A program comes up, and then has no unhandled error. No server exits without cause.'],
  [ANSWERED, 'Once every fault is over, clients finish every iteration that they have started.'],
  [
    READABLE,
    'Once every fault is over, the final operations, which read the data back for the model, succeed.',
  ],
  [SAME, 'Once every fault is over, the members of a cluster converge to the same state.'],
  [
    RACE,
    'Two concurrent requests have the same effect as they would have one after the other. A request and its retry have the effect of one request.',
  ],
]);

export class ProgramsSystem implements System {
  readonly world: ProgramWorld;
  readonly seen: SeenRun;
  readonly exchanges: Exchanges;
  readonly trace = null;
  /** Null unless the plan asks for a search for races. */
  readonly races: RaceSearch | null;
  readonly drivers: Drivers | null;
  readonly knownCrashes: KnownCrashes;
  readonly clients: System['clients'];
  readonly #config: ProgramsConfig;
  readonly #activity: Activity;
  readonly #nemesis: ProgramNemesis;
  readonly #members: ClusterMembers;
  readonly #startups: readonly Startup[];
  /** These boot once the programs are ready. */
  readonly #clientHosts: readonly Host[];
  readonly #warnings: string[] = [];
  /** Null in a run with faults, where errors are expected. */
  readonly #causes: Causes | null;
  /** Whether the run has ended before the programs came up. */
  #isBroken = false;

  constructor(plan: Plan, loaded: LoadedPrograms, { record, onProgress }: PlayOptions) {
    const { config, copies = {} } = loaded;
    this.#config = config;
    const machines = machinesOf(config);
    const all = [...machines, ...clientMachines(config, plan.workload.clients)];
    const isOwnCampaign = machines.some(({ member }) => member?.definition.additions !== undefined);
    const { scenario, drawn } = campaignOf(plan);
    this.world = new ProgramWorld({
      // TCP's checksum would drop damaged segments, so real bytes add nothing.
      plan: { ...plan, bytes: false },
      hosts: all.map((machine) => ({
        name: machine.name,
        program: readyProgramOf(loaded, machine) ?? programOf(loaded, machine, machine.file),
        ...(machine.before !== undefined && { before: programOf(loaded, machine, machine.before) }),
        ...(machine.files && { files: new InstalledFiles(machine.files, copies) }),
        env: isOwnCampaign
          ? { ...machine.env, SCENARIO: scenario, DRAWN: `${drawn}` }
          : machine.env,
        ends: machine.file !== config.client,
        ...(machine.member && {
          ended: (code) => this.#memberEnded(machine.name, code),
          settings: (host) =>
            settingsOf(machine.member!, this.#members.describeStart(host), host.wasWiped),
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
            runs: (node: RunningNode) => this.#members.announce(host, node),
            importMachine: (file: string, server: object) =>
              host.main!.loader.importMachine(file, server),
          },
        }),
      })),
      keepChoices: record?.choices === true,
      sharedLocalhost: config.sharedLocalhost,
    });

    this.#members = new ClusterMembers(this.world, machines);
    this.seen = new SeenRun(this.world, () => this.#checkNew());
    this.exchanges = new Exchanges(this.world);
    // A search for races restores the data of programs, which looks like lost writes.
    this.drivers = config.raft && !plan.races ? new Drivers(this.world, config.raft) : null;
    const iterations = new ClientIterations(this.world, this.seen);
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
      clusters: this.#members.clusters(),
      startups: this.#startups,
      mayWipe: (host) => this.#members.haveQuorumWithout(host),
      tune: (rate) => iterations.tune(rate),
    });
    this.knownCrashes = new KnownCrashes(this.world, this.seen, this.#nemesis);

    const { world, seen, drivers, knownCrashes } = this;
    const shared = { world, seen, startups: this.#startups };
    const options = config.races ?? {};
    this.races = plan.races ? new RaceSearch({ ...shared, machines, onProgress, options }) : null;
    const workload = { ...shared, nemesis: this.#nemesis, iterations };
    const hasClients = this.#clientHosts.length > 0;
    this.#activity = this.races
      ? raceRun(this.races, plan.races!)
      : new FuzzRun(config, workload, {
          members: this.#members,
          drivers,
          knownCrashes,
          hasClients,
        });

    this.clients = {
      counts: { invoked: 0, acknowledged: 0, reads: 0, writes: 0, failed: 0, info: 0, open: 0 },
      history: () => seen.history(),
      finish() {
        seen.countInto(this.counts);
      },
    };
  }

  seek(findings: RunFindings): void {
    this.#activity.seek?.(findings);
  }

  #addClient(host: Host, module: ClientModule): void {
    assertClient(module);
    this.#activity.addClient(host, module);
  }

  #functionsFor(host: Host): ProgramFunctions {
    const functions = this.seen.functionsFor(host.name, () => this.#startupOf(host.name)?.worked());
    return this.#activity.intercept?.(host, functions) ?? functions;
  }

  #startupOf(machine: string): Startup | undefined {
    return this.#startups.find(({ host }) => host.name === machine);
  }

  #memberEnded(name: string, code: number): void {
    const host = this.world.hostNamed(name)!;
    if (!this.#members.mayEnd(host, code)) this.#failAlive(host, code);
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
    return this.#activity.work ? yield* this.#activity.work(isStopped) : false;
  }

  advance(wait: Wait): boolean | null {
    // Promises have settled since the last event.
    for (const startup of this.#startups) startup.update();
    this.#checkNew();
    return this.world.advance(wait);
  }

  #checkNew(): void {
    if (this.seen.takeNew()) this.#activity.onSeen?.();
  }

  heal(): Phase<RunOutcome> {
    return this.#activity.heal();
  }

  checkHistory(): RunOutcome {
    return this.#activity.checkHistory?.() ?? PASS;
  }

  checkHistorySoFar(): RunOutcome {
    return this.#activity.checkHistorySoFar?.() ?? PASS;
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
    return unlessLimited(
      this.world,
      this.knownCrashes.findings,
      outcomeOfError(
        thrown,
        (rule) => [ANSWERED, READABLE, SAME].includes(rule) || isEventual(rule),
      ),
    );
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
    const { warnings: own = [], ...counts } = this.#activity.counts();
    const causes = this.#isBroken || this.#activity.needsCauses ? this.#causes?.notes() : undefined;
    const warnings = [...(causes ?? []), ...this.#warnings, ...own];
    const knownCrashes = this.knownCrashes.counts();
    return {
      faults: Object.fromEntries(this.#nemesis.counts),
      strikes: this.#nemesis.strikes,
      missedFaults: this.#nemesis.missedFaults,
      messages: {},
      outcomes: this.seen.outcomes(),
      ...counts,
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
}

/** A CommonJS client may export its function as the whole module. */
function clientIn(exports: unknown): ClientModule {
  const module = exports as ClientModule;
  return typeof exports === 'function'
    ? { default: exports, afterwards: module.afterwards }
    : module;
}
