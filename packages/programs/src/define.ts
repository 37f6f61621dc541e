/**
 * Defines whole programs to be tested together: services, clusters of seedraft, and the clients
 * that use them.
 *
 * @module seedraft/programs
 */

import type { KnownFinding, Waivers } from '../../../sim/src/index.ts';
import type { ProtocolName } from '../../api/src/index.ts';
import type { Model } from '../../check/src/index.ts';

/** A service: a file with everything that it imports, as `node FILE` would run it. */
export interface ProgramDefinition {
  readonly kind: 'program';
  /** The file, relative to the config. */
  readonly file: string;
  readonly instances: number;
  readonly env: Readonly<Record<string, string>>;
  readonly files: Files;
  readonly args?: readonly string[];
  readonly cwd?: string;
  /** The file of an earlier version. */
  readonly before?: string;
  readonly spared?: boolean;
  readonly ready?: Readiness;
}

/**
 * When a program is ready for clients: once all of these hold. With `false` nothing waits for it.
 */
export type Readiness =
  | false
  | {
      /** It listens on this port. */
      readonly port?: number;
      /** It answers `GET` of this path with a status of 200 to 399, on `port` (default 80). */
      readonly path?: string;
      /** It has printed a line with this text or pattern. */
      readonly log?: string | RegExp;
    };

/** A cluster of seedraft's own members, as `seedraft serve` runs them. */
export interface ClusterDefinition {
  readonly kind: 'cluster';
  readonly members: number;
  readonly api: Readonly<Partial<Record<ProtocolName | 'http', number>>>;
  readonly settings: Settings | ((start: MemberStart) => Settings);
  readonly env: Readonly<Record<string, string>>;
  readonly files: Files;
  /** The folder of an earlier version. */
  readonly before?: string;
  readonly spared?: boolean;
  /**
   * @internal Files that `fuzz members` bundles with `serve`, relative to the config: one that runs
   * before it, and a replacement for the AWS SDK.
   */
  readonly additions?: { readonly preload: string; readonly s3: string };
}

/**
 * Maps paths on a machine to files or folders of the project, relative to the config. A list holds
 * successive versions, such as renewed certificates: the machine starts with the first, and gets
 * the next before each signal from an operator.
 */
export type Files = Readonly<Record<string, string | readonly string[]>>;

/** Settings of `seedraft serve` by the names of their flags: `{ 'snapshot-entries': '100' }`. */
export type Settings = Readonly<Record<string, string>>;

/** Describes one start of a member. */
export interface MemberStart {
  /** Its host name. */
  readonly machine: string;
  /** The number of this start, counted from 1. */
  readonly start: number;
  /** Whether it runs the earlier version, which may not know every setting. */
  readonly isBefore: boolean;
  /** @internal The name of the scenario, for `fuzz members`. */
  readonly scenario?: string;
  /** @internal A number that is the same for all hosts of a run, for `fuzz members`. */
  readonly drawn?: number;
  /** Returns an element chosen by the seed. */
  pick<T>(list: readonly T[]): T;
}

export interface ClusterOptions {
  /** Default 3. */
  readonly members?: number;
  /** Further ports, by protocol: `{ redis: 6379 }`, or `{ http: 8080 }` for your own machine. */
  readonly api?: ClusterDefinition['api'];
  /**
   * Settings of its members, or a function that returns those for one start. `machine` names the
   * file of your state machine, relative to the config.
   */
  readonly settings?: ClusterDefinition['settings'];
  /** Further environment variables of its members, such as those that your effects read. */
  readonly env?: Readonly<Record<string, string>>;
  /** Files that each member finds on its machine, such as certificates. */
  readonly files?: Files;
  /**
   * The folder of an earlier version of the package `seedraft`. Members run it until an operator
   * restarts them.
   */
  readonly before?: string;
  /** If true, only the network fails for it: no fault strikes its machines unless it names them. */
  readonly spared?: boolean;
}

/**
 * Defines a cluster with the built-in key-value store, or with the state machine that
 * `settings.machine` names. Clients of seedraft reach it on port 7001.
 */
export function cluster({
  members = 3,
  api = {},
  settings = {},
  env = {},
  files = {},
  before,
  spared,
}: ClusterOptions = {}): ClusterDefinition {
  return {
    kind: 'cluster',
    members,
    api,
    settings,
    env,
    files,
    ...(before !== undefined && { before }),
    ...(spared !== undefined && { spared }),
  };
}

export interface ProgramOptions {
  /** Number of machines that run it: `shop-1`, `shop-2`, ... Default 1. */
  readonly instances?: number;
  /** Its environment variables. */
  readonly env?: Readonly<Record<string, string>>;
  /** Its command-line arguments. */
  readonly args?: readonly string[];
  /**
   * Its working directory, relative to the config. Default: the config's folder, or the machine's
   * `/` if `files` is given.
   */
  readonly cwd?: string;
  /** Files that it finds on its machine besides the project: `{ '/etc/shop': './settings' }`. */
  readonly files?: Files;
  /**
   * The file of an earlier version. Instances run it until an operator restarts them: a rolling
   * upgrade.
   */
  readonly before?: string;
  /** If true, only the network fails for it: no fault strikes its machines unless it names them. */
  readonly spared?: boolean;
  /** What clients and faults wait for. Default: that it listens on any port, for at most 30 s. */
  readonly ready?: Readiness;
}

/**
 * Defines a service that runs on its own machines. Others reach it by its name in `programs` (any
 * instance), or by `NAME-1`, `NAME-2`, ...
 */
export function program(
  file: string,
  { instances = 1, env = {}, files = {}, ...more }: ProgramOptions = {},
): ProgramDefinition {
  return { ...more, kind: 'program', file, instances, env, files };
}

export interface LoadBalancerOptions {
  /** The port on which it listens, and that of the instances. Default 80. */
  readonly port?: number;
  /** Whether it chooses an instance for each request of HTTP/1 (default), or each connection. */
  readonly per?: 'request' | 'connection';
}

/** A proxy in front of the instances of a program. */
export interface LoadBalancerDefinition extends Required<LoadBalancerOptions> {
  readonly kind: 'load balancer';
  readonly target: string;
}

/**
 * Defines a load balancer for the program or cluster that has the name `target` in `programs`. It
 * takes the instances in turn, skips those that accept no connection, and is spared from faults.
 */
export function loadBalancer(
  target: string,
  { port = 80, per = 'request' }: LoadBalancerOptions = {},
): LoadBalancerDefinition {
  return { kind: 'load balancer', target, port, per };
}

/**
 * Settings of a server by its own names: `{ synchronous_commit: 'off' }`, `{ appendonly: true }`.
 */
export type ServerSettings = Readonly<Record<string, string | number | boolean>>;

export type SetupStep = string | ProgramDefinition;

export interface RedisOptions {
  /**
   * The folder with the server's executable, relative to the config. Default: the first in PATH,
   * or the newest that the system's packages have installed.
   */
  readonly bin?: string;
  readonly settings?: ServerSettings;
  /**
   * What fills the database once, before all runs, in order: programs and, for PostgreSQL, SQL
   * files and folders of them, relative to the config.
   */
  readonly setup?: SetupStep | readonly SetupStep[];
  /** Adds a second machine that replicates the first, and takes over in a failover. */
  readonly replica?: boolean;
  /** Keeps random faults away from its machines, except those of the network. */
  readonly spared?: boolean;
}

export interface PostgresOptions extends RedisOptions {
  /** A superuser to create. Default `postgres`. Any password is accepted. */
  readonly user?: string;
  /** A database to create, in which the SQL files of `setup` run. Default: the user's name. */
  readonly database?: string;
}

/** A real PostgreSQL or Redis server. */
export interface ServerDefinition extends PostgresOptions {
  readonly kind: 'postgres' | 'redis';
  readonly settings: ServerSettings;
  readonly setup: readonly SetupStep[];
}

function server(kind: ServerDefinition['kind'], options: PostgresOptions): ServerDefinition {
  const { settings = {}, setup = [] } = options;
  return { ...options, kind, settings, setup: [setup].flat() };
}

/** Defines a machine that runs the installed PostgreSQL, on port 5432. It needs Linux. */
export function postgres(options: PostgresOptions = {}): ServerDefinition {
  return server('postgres', options);
}

/** Defines a machine that runs the installed Redis or Valkey, on port 6379. It needs Linux. */
export function redis(options: RedisOptions = {}): ServerDefinition {
  return server('redis', options);
}

/**
 * An operation of a client, with the result that the client saw. Times are milliseconds since
 * the start of the run.
 */
export interface SeenOperation {
  readonly id: number;
  /** The client's machine, such as `client-1`. */
  readonly client: string;
  readonly name: string;
  readonly input: unknown;
  /**
   * `failed` means that it threw `error`. It may still have taken effect, unless the error's own
   * `outcome` is `not applied`.
   */
  readonly outcome: 'open' | 'ok' | 'failed';
  /** The value that it returned. */
  readonly output: unknown;
  readonly error: string | null;
  readonly began: number;
  readonly ended: number | null;
}

/** Everything that a rule can see of a run. */
export interface Seen {
  /** All operations, in the order in which they began. */
  readonly operations: readonly SeenOperation[];
  /** The values that running programs have exposed, by machine and name. */
  readonly exposed: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
  /**
   * The time in ms at which the last fault ended, plus `workload.grace`. A rule such as "a leader
   * is elected within 5 s" should count from this time. Null until the faults have ended.
   */
  readonly healed: number | null;
  /**
   * The largest fraction by which a clock of this run is too fast or too slow, for rules on leases
   * and TTLs. Infinity if a clock jumps or stands still. A step of the date alone does not count.
   */
  readonly clockDrift: number;
  /**
   * The largest step of a machine's date in this run, forward or back, in ms. 0 if there is none.
   */
  readonly wallClockStep: number;
  /** What programs printed. */
  readonly log: readonly { readonly at: number; readonly program: string; readonly line: string }[];
}

/**
 * A rule holds unless it returns `false`, returns a message that says what is wrong, or fails an
 * assertion of `node:assert`.
 */
// biome-ignore lint/suspicious/noConfusingVoidType: a rule made of assertions returns nothing.
export type ServiceRule = (seen: Seen) => boolean | string | void;
export type ServiceRules = Readonly<Record<string, ServiceRule>>;

/** What `seedraft races` tries, and what it compares. */
export interface RacesOptions {
  /**
   * Lists the intended races. `'pay: orders.note'` accepts one difference, as a finding prints it.
   * A name alone, such as `'pay'` or `'pay + cancel'`, is not tried at all.
   */
  readonly allow?: readonly string[];
  /** Lists what is never compared, such as `'jobs'` or `'orders.note'`. `*` matches any text. */
  readonly ignore?: readonly string[];
  /** Steps that a client may repeat if it gets no answer. They must then take effect only once. */
  readonly retry?: readonly string[];
  /** The most orders of statements to try for one race. Default 12. */
  readonly orders?: number;
  /** The most pairs to try of steps that share data and are not neighbours. Default 20. */
  readonly pairs?: number;
}

/** The configuration that tests programs. */
export interface ProgramsConfig {
  /**
   * The services and clusters, keyed by host name: `shop`, or `'api.stripe.com'` for a stand-in.
   */
  readonly programs: Readonly<
    Record<
      string,
      ProgramDefinition | ClusterDefinition | LoadBalancerDefinition | ServerDefinition
    >
  >;
  /**
   * A file whose default export is one iteration of a client: an asynchronous function that each
   * client calls in a loop. Programs that only work by themselves need none.
   */
  readonly client?: string;
  /**
   * For programs that address each other as `localhost:PORT`. If exactly one other host listens on
   * a loopback port, connections to it go to that host, through the simulated network and its
   * faults.
   */
  readonly sharedLocalhost?: boolean;
  /**
   * What all programs load in place of a package or a module of Node, whoever imports it: another
   * package, a file relative to the config, or with `false` nothing.
   *
   * @example `{ bcrypt: 'bcryptjs', canvas: './test/canvas.js', 'isolated-vm': false }`
   */
  readonly replace?: Readonly<Record<string, string | false>>;
  /**
   * More packages whose native addons may run. They must only compute: the files, network, clock
   * and randomness that an addon uses itself are the real ones.
   */
  readonly addons?: readonly string[];
  /** Checked whenever an operation ends or a program exposes something. */
  readonly always?: ServiceRules;
  /** Must hold at some moment after every fault is over and no client begins anything new. */
  readonly eventually?: ServiceRules;
  /** Must hold at some moment of some run; a campaign reports the rules that never held. */
  readonly sometimes?: ServiceRules;
  /**
   * Checks every `Raft` of `seedraft/core` that a program creates against Raft's rules and the
   * duties of a driver. With `true` all are one group. A function names the group of each, where
   * `position` counts the cores of a process from 0.
   */
  readonly raft?:
    | boolean
    | ((core: {
        readonly machine: string;
        readonly id: number;
        readonly position: number;
      }) => string | number);
  readonly races?: RacesOptions;
  /** Time for `eventually`, in milliseconds. Default 30,000. */
  readonly settles?: number;
  /**
   * A sequential model of the system. At the end of a run, some order of all operations
   * must explain what clients saw. The name of an operation is the `f` of the model.
   */
  // biome-ignore lint/suspicious/noExplicitAny: the model's state type is opaque here.
  readonly model?: Model<any>;
  /**
   * The scenarios that `fuzz` runs by default: objects, files relative to the config, or names of
   * shipped scenarios. Default: `swarm`.
   */
  readonly scenarios?: readonly (string | Readonly<Record<string, unknown>>)[];
  /**
   * @internal For `fuzz members`: each of these costly scenarios takes the place of `insteadOf` for
   * about one seed in `oneIn`.
   */
  readonly rare?: {
    readonly insteadOf: string;
    readonly oneIn: number;
    readonly scenarios: readonly Readonly<Record<string, unknown>>[];
  };
  /** @internal For `fuzz members`: whether a rule of `eventually` has failed for good. */
  readonly hasFailed?: (rule: string, seen: Seen) => boolean;
  /** Known bugs, each with a reason. `fuzz` counts them but does not stop at them. */
  readonly known?: readonly KnownFinding[];
  /** What may stay untested: the name that the verdict prints, and the reason. */
  readonly waive?: Waivers;
}

/** Returns its argument, and gives it the right type. */
export function defineConfig(config: ProgramsConfig): ProgramsConfig {
  return config;
}

/** The argument of the client function. */
export interface ClientIteration {
  /** The client's number, from 1. */
  readonly client: number;
  /** The number of this iteration, from 1. */
  readonly iteration: number;
}

type Action<T> = () => T | Promise<T>;

/**
 * Performs an action of a client, and records what the client saw of it for the rules. Returns the
 * action's result, or `undefined` if it threw: the error is recorded. Outside of a simulation it
 * only performs the action.
 *
 * @example
 * ```ts
 * await operation('buy', { order: 7 }, async () => (await fetch('http://shop/buy/7')).status);
 * ```
 */
export async function operation<T>(
  _name: string,
  ...given: readonly [Action<T>] | readonly [input: unknown, action: Action<T>]
): Promise<T | undefined> {
  try {
    return await (given.at(-1) as Action<T>)();
  } catch {
    return undefined;
  }
}

/** Makes a value of a service visible to the rules. Does nothing outside of a simulation. */
export function expose(_name: string, _value: unknown): void {}
