/** Builds the simulator's `UserSystem` from the config of a machine made by `defineMachine`. */

import type { CheckedRun, HandlerCount, UserSystem } from '../../../../sim/src/index.ts';
import { isMachineDefinition, type Spec } from '../../../machine/src/index.ts';
import { commandLine, UsageError } from '../../../support/src/index.ts';
import { Checker } from './checks/checker.ts';
import { REPLAYED } from './checks/kinds.ts';
import { Watch } from './checks/watch.ts';
import type { AnyClient, AnySpecification, DefinitionConfig } from './config.ts';
import {
  adaptedModel,
  copyModel,
  inPlaceModel,
  isModel,
  isTransactional,
  specificationOf,
} from './model.ts';
import { Progress } from './progress.ts';
import { DateProbe } from './replayed/date-probe.ts';
import { MemberMachine, ReplayingMachine, type Shared } from './replayed/member.ts';
import { Reference } from './replayed/reference.ts';
import { Sampler } from './replayed/sampler.ts';
import { Outcomes } from './step.ts';
import { TableApplication } from './tables/application.ts';
import type { TableMember } from './tables/member.ts';
import { tableRuns } from './tables/run.ts';
import { unreachedBranches } from './unreached-branches.ts';
import { viewOf } from './view.ts';
import { RunsWithoutCluster } from './without-cluster.ts';
import { drawnWorkload, userWorkload, type Workload } from './workload.ts';
import { withWrittenCalls } from './written-calls.ts';

/** The parts of a system that are the same for both kinds of definition. */
type Common = Omit<UserSystem, 'model'> & Required<Pick<UserSystem, 'view'>>;

/** Systems are cached, since preparing the schemas takes longer than a short run. */
const systems = new WeakMap<object, UserSystem>();

/** Builds a config's system once. Throws UsageError if it is invalid or inputs cannot be drawn. */
export function definedSystem(config: DefinitionConfig): UserSystem {
  if (!systems.has(config)) {
    const system = complete(config);
    const unreached = unreachedBranches(config);
    const versions = [config.machine.spec, config.before?.spec] as const;
    const forRun: UserSystem['forRun'] = (setting) => {
      const run = withWrittenCalls(system.forRun!(setting), versions, setting);
      return setting.written === undefined ? withUntested(run, unreached) : run;
    };
    systems.set(config, { ...system, forRun });
  }
  return systems.get(config)!;
}

function withUntested(run: CheckedRun, untested: readonly HandlerCount[]): CheckedRun {
  const observed: CheckedRun['observed'] = () => {
    const { handlers = [], ...rest } = run.observed();
    return { ...rest, handlers: [...handlers, ...untested] };
  };
  return { ...run, observed };
}

function complete(config: DefinitionConfig): UserSystem {
  const { machine, before, workload: create, settles } = config;
  if (before !== undefined && !isMachineDefinition(before)) {
    throw new UsageError(
      "in the config, before must be the earlier definition itself: import before from './machine.v1.ts'",
    );
  }
  if (create !== undefined && typeof create !== 'function') {
    throw new UsageError(
      'workload must be a function that creates a client: workload: () => ({ next: (draw) => ({ f, input }) })',
    );
  }

  const { spec } = machine;
  const earlier = before?.spec;
  const kinds = new Set([spec, earlier ?? spec].map(isTransactional));
  const workload =
    create === undefined
      ? drawnWorkload(spec, earlier, kinds.has(true))
      : userWorkload(spec, earlier, create as (client: number) => AnyClient);

  const common: Common = {
    machine,
    workload: (client: number) => workload(() => true)(client),
    timed: true,
    ...(settles !== undefined && { settles }),
    view: viewOf(spec),
  };
  if (kinds.has(true) && kinds.has(false)) {
    throw new UsageError(
      `before and machine must both have tables, or both have none. A move to tables needs \`${commandLine('migrate')}\`, and cannot be a rolling upgrade. Remove before from the config`,
    );
  }
  if (kinds.has(true)) return tablesSystem(config, common, workload);

  const misplaced = (['rules', 'sometimes', 'callers'] as const).find(
    (key) => config[key] !== undefined,
  );
  if (misplaced !== undefined && kinds.has(false))
    throw new UsageError(
      `${misplaced} needs a definition with tables: add a table() to its state, or remove ${misplaced}`,
    );
  return replayedSystem(config, common, workload);
}

function tablesSystem(config: DefinitionConfig, common: Common, workload: Workload): UserSystem {
  const { settled } = config;
  const application = new TableApplication(config);
  application.assertDrawable();
  return {
    ...common,
    hasTables: true,
    view: { ...common.view, entry: (one, index) => (one as TableMember).ranAt(index) },
    model: application.model,
    ...(settled !== undefined && {
      settled: (one) => (one as TableMember).inspect((state) => settled({ state })),
    }),
    forRun: tableRuns(application, workload),
    withoutCluster: new RunsWithoutCluster(application, workload),
  };
}

function replayedSystem(config: DefinitionConfig, common: Common, workload: Workload): UserSystem {
  const { settled } = config;
  const [spec, earlier] = [config.machine.spec, config.before?.spec];
  return {
    ...common,
    ...modelsOf(spec, config),
    ...(settled !== undefined && { settled: (one) => settled(one as MemberMachine) }),
    forRun({ isUpgraded, sampling, spacing = () => null, onApplied, onQueried }) {
      const checker = new Checker(REPLAYED);
      const { watch } = checker;
      const before = earlier && watch.of(earlier);
      const outcomes = new Outcomes(earlier !== undefined);
      const reference = new Reference(spec, checker, outcomes);
      const sampler = new Sampler(reference, checker, { sampling, spacing });
      const progress = new Progress(spec);
      const dates = new DateProbe(watch);
      const shared: Shared = {
        checker,
        outcomes,
        reference,
        progress,
        dates,
        sampler,
        sampling,
        spacing,
        onApplied,
        onQueried,
      };
      return {
        machine: () => new MemberMachine(shared),
        replay() {
          sampler.finish(outcomes);
          return new ReplayingMachine(shared);
        },
        hasSkippedChecks: () => sampler.hasSkipped,
        workload: workload(isUpgraded, progress),
        observed: () => ({ handlers: progress.handlers, warnings: watch.warnings }),
        ...(earlier !== undefined && { before: () => new MemberMachine(shared, before) }),
      };
    },
  };
}

/** Prefixes "in the model" in messages, since the model and the machine share function names. */
class ModelWatch extends Watch {
  override during<T>(handler: string, action: () => T): T {
    return super.during(`in the model, ${handler}`, action);
  }
}

function modelsOf(
  spec: Spec,
  { model, timed = false }: DefinitionConfig,
): Pick<UserSystem, 'model' | 'inPlaceModel'> {
  if (isModel(model)) return { model: adaptedModel(spec, model, timed) };
  // A user's model is watched for changes to built-in objects. Members already check the machine.
  const copied =
    model === undefined
      ? spec
      : new ModelWatch().of(specificationOf(spec, model as AnySpecification));
  return { model: copyModel(copied), inPlaceModel: inPlaceModel(copied) };
}
