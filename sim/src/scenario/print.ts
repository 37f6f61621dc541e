/**
 * Prints a plan as a complete scenario, for the shrinker and for people who edit it further. With
 * the plan's seed it produces the same run (faults keep their ids, on which their random draws
 * depend).
 */

import type { ZodType } from 'zod';
import { faultNamed } from '../faults/index.ts';
import type { FaultPlan, MixedSettings, Plan } from '../plan/plan.ts';
import { formatDuration } from '../time/format-duration.ts';
import { formatBandwidth, formatRatio } from '../time/units.ts';
import type { FaultLineInput } from './fault-input.ts';
import { triggerSchema } from './fault-line.ts';
import { type ScenarioInput, scenarioSchema } from './schema.ts';
import { fieldOf, metaOf } from './schema-walk.ts';
import { hasMembershipFault } from './swarm.ts';

/**
 * The plan cannot be expressed as a scenario: its members are not n1, n2, ... with learners last.
 */
export class UnprintablePlan extends Error {}

/** The scenario, with units; its seed is `plan.seed`. Throws UnprintablePlan. */
export function planToScenario(plan: Plan, story?: string): ScenarioInput {
  assertPrintable(plan);
  const { electionTimeoutMin, electionTimeoutMax, clockDriftBound, ...raft } = plan.raft;
  const learners = plan.members.filter(({ learner }) => learner).length;
  const logs = plan.members.flatMap(({ name, log }) =>
    log === null ? [] : [[name, log] as const],
  );
  const terms = plan.members.map(({ name, term }) => [name, term] as const);
  const priorities = plan.members.flatMap(({ name, priority }) =>
    priority === undefined ? [] : [[name, priority] as const],
  );
  const clocks = plan.members.map(({ name, clock }) => [name, clock] as const);
  const { clients, rate, calls: written, ...workload } = plan.workload;
  const timedCalls = written?.map(({ at, ...call }) =>
    at === 0 ? call : { at: formatDuration(at), ...call },
  );

  const plain = {
    name: plan.scenario,
    ...(story === undefined ? {} : { story }),
    ...(plan.bare && { bare: true }),
    cluster: {
      voters: plan.members.length - learners,
      learners,
      raft: {
        ...raft,
        electionTimeout: [electionTimeoutMin, electionTimeoutMax],
        clockDriftBound: Math.round(clockDriftBound * 1_000_000),
      },
      ...(plan.mixed !== undefined && { mixed: plan.mixed.map(printSettings) }),
      snapshot: plan.snapshot,
      ...(plan.memberLimits !== undefined && { limits: plan.memberLimits }),
      ...(plan.tables !== undefined && { tables: plan.tables }),
      turn: plan.turn,
      state: plan.state ?? 'memory',
      unbound: plan.unbound === true,
      ...(plan.force === true && { force: true }),
      ...(logs.length === 0 ? {} : { logs: Object.fromEntries(logs) }),
      terms: Object.fromEntries(terms),
      ...(priorities.length > 0 && { priorities: Object.fromEntries(priorities) }),
    },
    network: plan.network,
    disk: plan.disk,
    ...(plan.archive !== undefined && { archive: plan.archive }),
    ...(plan.search !== undefined && { search: plan.search }),
    ...(plan.date !== undefined && { date: plan.date }),
    clocks: Object.fromEntries(clocks),
    workload: { ...workload, clients, rate, for: plan.duration, calls: timedCalls },
    swarm: 'none',
    bytes: plan.bytes,
    blackBox: plan.blackBox,
    ...(plan.checks !== undefined && { checks: plan.checks }),
    ...(plan.audits !== undefined && { audits: plan.audits }),
    ...(plan.races !== undefined && { races: plan.races }),
    ...(plan.raceStep !== undefined && { raceStep: plan.raceStep }),
    liveness: plan.liveness,
    ...(plan.liveness &&
      (plan.drill || hasMembershipFault(plan.faults)) && {
        drill: plan.drill === true,
      }),
    ...(plan.steady !== undefined && { steady: plan.steady }),
    expect: plan.expect === 'pass' ? 'pass' : `violation ${plan.expect.violation}`,
  };

  const printed = printWith(scenarioSchema, plain) as Omit<ScenarioInput, 'faults'>;
  const { schedule, calls } = plan;
  if (calls !== undefined) return { ...printed, faults: [], calls: [...calls] };
  if (schedule !== undefined) return { ...printed, faults: [], schedule: [...schedule] };
  return { ...printed, faults: plan.faults.map(printFault) };
}

function printSettings({ electionTimeoutMin, electionTimeoutMax, ...rest }: MixedSettings) {
  const own = electionTimeoutMin !== undefined && electionTimeoutMax !== undefined;
  return { ...rest, ...(own && { electionTimeout: [electionTimeoutMin, electionTimeoutMax] }) };
}

function assertPrintable(plan: Plan): void {
  let learnersBegan = false;
  plan.members.forEach(({ name, learner }, position) => {
    if (name !== `n${position + 1}` || (learnersBegan && !learner)) {
      throw new UnprintablePlan(
        `${name} at position ${position + 1}: a scenario needs the members n1, n2, ... with learners last`,
      );
    }
    learnersBegan = learner;
  });
}

function printFault(planned: FaultPlan): FaultLineInput {
  const fault = faultNamed(planned.fault);
  if (fault === null) throw new UnprintablePlan(`there is no fault ${planned.fault}`);
  return {
    id: planned.id,
    at: formatDuration(planned.at),
    ...(planned.duration === 0 ? {} : { for: formatDuration(planned.duration) }),
    ...(planned.trigger && { trigger: printWith(triggerSchema, planned.trigger) }),
    [planned.fault]: printWith(fault.schema, planned.parameters),
  };
}

/** Formats numbers with the units of their fields. */
export function printWith(schema: ZodType, value: unknown): unknown {
  if (typeof value === 'number') {
    const unit = metaOf(schema, 'unit');
    if (unit === 'duration' || unit === 'signed-duration') return formatDuration(value);
    if (unit === 'bandwidth') return formatBandwidth(value);
    return unit === 'ratio' ? formatRatio(value) : value;
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  const printed: Record<string, unknown> = {};
  for (const [key, inner] of Object.entries(value)) {
    const field = fieldOf(schema, key);
    if (inner !== undefined) printed[key] = field === null ? inner : printWith(field, inner);
  }
  return printed;
}
