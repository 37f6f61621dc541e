/** The prepared config of a machine with tables, shared by clusters, searches and unit tests. */

import type { Plan } from '../../../../../sim/src/index.ts';
import { isRecord } from '../../../../../sim/src/index.ts';
import type { Model } from '../../../../check/src/index.ts';
import { type Spec, TUNING } from '../../../../machine/src/index.ts';
import { UsageError } from '../../../../support/src/index.ts';
import { hookLoadedIdLibraries } from '../../config/id-libraries/already-loaded.ts';
import { candidatesOf, type SimulatedCaller } from '../callers.ts';
import { Checker } from '../checks/checker.ts';
import { TABLES } from '../checks/kinds.ts';
import type { AnyClient, DefinitionConfig } from '../config.ts';
import { Progress } from '../progress.ts';
import { DrawnEffects } from './endings.ts';
import { hasNotRunWith, tableModelOf, withEntries } from './model.ts';
import type { Rules } from './step-rules.ts';
import { Version } from './version.ts';

/** The parts that each run creates for itself. */
export interface RunParts {
  readonly checker: Checker;
  readonly current: Version;
  readonly before: Version | undefined;
  readonly progress: Progress;
  readonly rules: Rules;
  readonly sometimes: Rules;
}

/** Ends a search, or the shrinking of its finding, before its budget is spent. */
export interface Deadline {
  hasPassed(cost: number): boolean;
  /** The search has found a failure, and shrinking begins. */
  onFinding(): void;
}

export class TableApplication {
  readonly config: DefinitionConfig;
  readonly spec: Spec;
  readonly earlier: Spec | undefined;
  /** If the user gives no model, this one only compares each answer with its log entry. */
  readonly model: Model;
  readonly workload: ((client: number) => AnyClient) | undefined;
  /** Only `dev` sets this, since a run that real time ends cannot be repeated. */
  deadline: Deadline | null = null;
  readonly #effects: readonly [current: DrawnEffects, earlier: DrawnEffects | undefined];
  #callers: readonly SimulatedCaller[] | undefined;

  constructor(config: DefinitionConfig) {
    const [spec, earlier] = [config.machine.spec, config.before?.spec];
    assertValid(config, spec, earlier);
    hookLoadedIdLibraries(spec);
    this.config = config;
    this.spec = spec;
    this.earlier = earlier;
    this.model = withEntries(spec, tableModelOf(spec, config), hasNotRunWith(earlier));
    this.workload = config.workload as TableApplication['workload'];
    this.#effects = [new DrawnEffects(spec, ''), earlier && new DrawnEffects(earlier, 'before.')];
  }

  /** The callers that were drawn from the schema, or its examples. */
  get drawnCallers(): readonly SimulatedCaller[] {
    this.#callers ??= candidatesOf(this.spec);
    return this.#callers;
  }

  /**
   * Checks that a result can be generated for each effect, or throws UsageError. Unit tests skip
   * this check.
   */
  assertDrawable(): void {
    for (const effects of this.#effects) effects?.assertDrawable();
  }

  forRun(limits?: Plan['tables']): RunParts {
    const tuning = { ...TUNING, ...limits, isAudited: true };
    const { spec, earlier, config } = this;
    const sometimes = new Map(Object.entries(config.sometimes ?? {})) as Rules;
    const checker = new Checker(TABLES);
    const isSwitch = earlier !== undefined && earlier.version < spec.version;
    return {
      checker,
      current: new Version(spec, false, checker.watch, this.#effects[0], tuning),
      before: earlier && new Version(earlier, true, checker.watch, this.#effects[1]!, tuning),
      progress: new Progress(spec, isSwitch ? spec.migrations.keys() : [], sometimes.keys()),
      rules: new Map(Object.entries(config.rules ?? {})) as Rules,
      sometimes,
    };
  }
}

function assertConditions(key: 'rules' | 'sometimes', conditions: unknown = {}): void {
  if (!isRecord(conditions) || Object.values(conditions).some((one) => typeof one !== 'function')) {
    throw new UsageError(
      `${key} must have a function for each name: ${key}: { 'a name': ({ f, caller, before, after }) => true }`,
    );
  }
}

function assertValid(config: DefinitionConfig, spec: Spec, earlier?: Spec): void {
  const { rules, sometimes, callers } = config;
  if (earlier !== undefined && earlier.version > spec.version) {
    throw new UsageError(
      `in the config, before has version ${earlier.version}, but machine has the lower version ${spec.version}: swap them, or raise the version of machine`,
    );
  }
  assertConditions('rules', rules);
  assertConditions('sometimes', sometimes);
  if (callers === undefined) return;
  if (spec.caller === undefined)
    throw new UsageError(
      'the config has callers, but the definition has no key caller: add caller to the definition, or remove callers from the config',
    );
  if (typeof callers !== 'function') {
    throw new UsageError(
      'callers must be a function of the state: callers: ({ users }) => [...users.keys()].map((id) => ({ id }))',
    );
  }
}
