/**
 * The contents of seedraft.config.ts: scenarios, and the system under test. That is a state machine
 * (the same one that members run) with its workload and model, a protocol, or programs.
 */

import {
  type FindingIdentity,
  type KnownFinding,
  type Protocol,
  type RunOptions,
  type ScenarioInput,
  type SimulatedPrograms,
  type Subject,
  seeking,
  subjectOf,
  type UserClient,
  type UserDraw,
  type UserOperation,
  type UserSystem,
  validateProtocol,
  type Waivers,
} from '../../../../sim/src/index.ts';
import type { Model } from '../../../check/src/index.ts';
import { isMachineDefinition } from '../../../machine/src/index.ts';
import type { ProgramsConfig } from '../../../programs/src/index.ts';
import type { StateMachine } from '../../../replica/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import type { AnyDefinition, DefinitionConfig } from '../machine/config.ts';
import { definedSystem } from '../machine/system.ts';
import { hookLoadedIdLibraries } from './id-libraries/already-loaded.ts';
import { validateKnown, validateWaivers } from './known.ts';

interface CampaignKeys {
  /**
   * The scenarios that `fuzz` runs by default: objects, files relative to the config, or names of
   * shipped scenarios. Default: `swarm`.
   */
  readonly scenarios?: readonly (string | ScenarioInput)[];
  /** Known bugs, each with a reason. `fuzz` counts them but does not stop at them. */
  readonly known?: readonly KnownFinding[];
  /** What may stay untested: the name that the verdict prints, and the reason. */
  readonly waive?: Waivers;
}

/** An operation whose command or query fits the methods of the class. */
type OperationOf<Machine extends StateMachine> = UserOperation &
  (
    | { readonly command: Parameters<Machine['apply']>[0] }
    | { readonly query: Parameters<Machine['query']>[0] }
  );

/**
 * The configuration that tests a state machine class. With the class as its type argument, the
 * workload's commands and queries are typed.
 */
export interface MachineConfig<Machine extends StateMachine = StateMachine>
  extends Pick<UserSystem, 'timed' | 'settles'>,
    CampaignKeys {
  /** Creates a new state machine in its initial state at each call. */
  readonly machine: () => Machine;
  /** Creates a new client for each number, since a client's state must not outlive a run. */
  readonly workload: (
    client: number,
  ) => StateMachine extends Machine
    ? UserClient
    : Omit<UserClient, 'next'> & { next(draw: UserDraw): OperationOf<Machine> };
  /** Checks the state machine once it has settled. Throws `violation(...)` if it is wrong. */
  settled?(machine: Machine): void;
  /** The sequential model of correct results: from `defineModel` of seedraft/check, or your own. */
  // biome-ignore lint/suspicious/noExplicitAny: the state type is private to the model.
  readonly model: Model<any>;
}

/** The configuration that tests your own protocol, in place of Raft. */
export interface ProtocolConfig extends CampaignKeys {
  /** The result of `defineProtocol`. */
  // biome-ignore lint/suspicious/noExplicitAny: message and state types are private to it.
  readonly protocol: Protocol<any, any>;
}

/** The default export of seedraft.config.ts. */
export type Config = DefinitionConfig | MachineConfig | ProtocolConfig | LoadedProgramsConfig;

/** A configuration that tests programs, as `loadConfig` returns it. `system` runs them. */
export interface LoadedProgramsConfig extends Omit<ProgramsConfig, 'scenarios'>, CampaignKeys {
  readonly system: SimulatedPrograms;
}

/**
 * Defines the system under test, as the default export of `seedraft.config.ts`. Returns its
 * argument, and gives it the right type.
 *
 * @example
 * ```ts
 * import machine from './machine.ts';
 *
 * export default defineConfig({ machine, scenarios: ['machine', 'swarm'] });
 * ```
 */
export function defineConfig<State extends object, Commands, Queries, ModelState>(
  config: DefinitionConfig<State, Commands, Queries, ModelState>,
): DefinitionConfig;
export function defineConfig<Machine extends StateMachine = StateMachine>(
  config: MachineConfig<NoInfer<Machine>>,
): MachineConfig;
export function defineConfig(config: ProtocolConfig): ProtocolConfig;
export function defineConfig(config: object): Config {
  return config as Config;
}

const configs = new WeakMap<AnyDefinition, DefinitionConfig>();

/** A definition alone stands for `{ machine }`. */
export function configOf<Given>(given: Given | AnyDefinition): Given | DefinitionConfig {
  if (!isMachineDefinition(given)) return given as Given;
  if (!configs.has(given)) configs.set(given, { machine: given });
  return configs.get(given)!;
}

export function hasDefinition(config: object): config is DefinitionConfig {
  return 'machine' in config && isMachineDefinition(config.machine);
}

/** Returns a state machine with its workload and model. Throws UsageError. */
export function machineSystemOf(
  given: MachineConfig | DefinitionConfig | AnyDefinition,
): UserSystem {
  const config = configOf(given);
  return hasDefinition(config) ? definedSystem(config) : config;
}

const withKnown = new WeakMap<Config, RunOptions['own']>();

/**
 * Returns the system under test, or undefined for the built-in key-value store. If a run has
 * several findings, the system reports `wanted`, or else one that is not listed in `known`.
 */
export function systemOf(
  config: Config | null | undefined,
  wanted?: FindingIdentity,
  { endsAtKnown = false } = {},
): RunOptions['own'] {
  if (config === null || config === undefined) return undefined;
  const [own, { known }] = [plainSystemOf(config), config];
  if (wanted !== undefined) return seeking(own, { known, wanted, endsAtKnown });
  // Simulated Node services (`programs`) run in a thread that loads the config itself, so that
  // thread already has the list of `known` bugs.
  if (known === undefined || 'programs' in config) return own;
  if (!withKnown.has(config)) withKnown.set(config, seeking(own, { known }));
  return withKnown.get(config);
}

function plainSystemOf(config: Config): NonNullable<RunOptions['own']> {
  if ('programs' in config) {
    if (config.system !== undefined) return config.system;
    throw new UsageError(
      "a config with programs must be loaded from its file: const config = await loadConfig('seedraft.config.ts');",
    );
  }
  if ('protocol' in config) hookLoadedIdLibraries(Object(config.protocol));
  return 'protocol' in config ? config.protocol : machineSystemOf(config);
}

export function subjectOfConfig(config: Config | null | undefined): Subject {
  return subjectOf(systemOf(config));
}

const PROTOCOL_KEYS: Record<keyof ProtocolConfig, true> = {
  protocol: true,
  scenarios: true,
  known: true,
  waive: true,
};
const MACHINE_KEYS: Record<keyof MachineConfig | keyof DefinitionConfig, true> = {
  machine: true,
  workload: true,
  model: true,
  timed: true,
  settles: true,
  settled: true,
  scenarios: true,
  before: true,
  rules: true,
  sometimes: true,
  callers: true,
  known: true,
  waive: true,
};

/** Checks the shape of a config. Returns an error message, or null if it is valid. */
export async function validateConfig(value: unknown): Promise<string | null> {
  if (typeof value !== 'object' || value === null) {
    return 'has no default export: write `export default defineMachine({ ... })`, or `defineConfig`';
  }

  const config = value as Record<string, unknown>;
  const { scenarios } = config;
  if (scenarios !== undefined && !Array.isArray(scenarios)) return 'scenarios must be a list';
  const ofExceptions = validateKnown(config.known) ?? validateWaivers(config.waive);
  if (ofExceptions !== null) return ofExceptions;
  if ('programs' in config)
    return (await import('../../../programs/src/index.ts')).validatePrograms(config);
  const problem = validateSystem(config);
  if (problem !== null) return problem;

  const known = Object.keys('protocol' in config ? PROTOCOL_KEYS : MACHINE_KEYS);
  const unknownKey = Object.keys(config).find((key) => !known.includes(key));
  return unknownKey === undefined
    ? null
    : `${unknownKey} is not a config key; the keys are ${known.join(', ')}`;
}

/** Checks the protocol or the machine of a config. Returns an error message, or null. */
export function validateSystem(given: object): string | null {
  const config = given as Record<string, unknown>;
  return 'protocol' in config ? validateProtocol(config.protocol) : validateMachine(config);
}

function validateMachine(config: Readonly<Record<string, unknown>>): string | null {
  const problem = hasDefinition(config) ? validateDefinition(config) : validateClass(config);
  if (problem !== null) return problem;

  const { settles, settled } = config;
  if (settled === undefined && settles === undefined) return null;
  if (typeof settled === 'function' && (settles === undefined || Number(settles) >= 0)) return null;
  return 'settled must be a function that checks the machine, and settles the number of milliseconds to wait before that check: settles: 2000, settled(machine) { ... }';
}

function validateDefinition(config: DefinitionConfig): string | null {
  try {
    definedSystem(config);
    return null;
  } catch (thrown) {
    if (thrown instanceof UsageError) return thrown.message;
    throw thrown;
  }
}

function validateClass(config: Readonly<Record<string, unknown>>): string | null {
  for (const name of ['machine', 'workload'] as const) {
    if (typeof config[name] !== 'function') return `${name} must be a function${SHAPE[name]}`;
  }
  if (typeof (config.model as Model | undefined)?.step !== 'function') {
    return 'model must be a model of seedraft/check: model: defineModel({ ... })';
  }
  const misplaced = ['before', 'rules', 'sometimes', 'callers'].find(
    (key) => config[key] !== undefined,
  );
  return misplaced === undefined
    ? null
    : `${misplaced} needs a machine of defineMachine, not a class`;
}

const SHAPE = {
  machine: ' that creates a machine: the result of defineMachine, or machine: () => new Counter()',
  workload: ' that creates a client: workload: (client) => ({ next: (draw) => ... })',
} as const;
