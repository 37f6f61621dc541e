/**
 * What is tested, as one value: its planner, its system, its steps, and what it offers to faults.
 * `subjectOf` decides it for a config, and `subjectOfPlan` for a plan, which may come from a saved
 * run. Real processes are the subject of packages/chaos.
 */

import { BareSystem } from '../bare/system.ts';
import { lacking, NEEDS, type Offer, refusalOf } from '../engine/needs.ts';
import type { SimulatedPrograms } from '../engine/programs.ts';
import type { PlayOptions } from '../engine/result.ts';
import type { System } from '../engine/system.ts';
import { faultNamed } from '../faults/index.ts';
import { BARE_CORES, CLUSTER, PROGRAMS, PROTOCOL } from '../faults/offers.ts';
import type { UserSystem } from '../machine/system.ts';
import type { Plan } from '../plan/plan.ts';
import { isProtocol } from '../protocol/contract.ts';
import type { Protocol } from '../protocol/protocol.ts';
import { ProtocolSystem } from '../protocol/system.ts';
import { RaftSystem } from '../raft/system.ts';
import { clusterPlanner, type Planner, peersPlanner } from '../scenario/draw-plan.ts';
import { planPrograms } from '../scenario/plan-programs.ts';
import { planProtocol } from '../scenario/plan-protocol.ts';
import { parseStep, type StepsOf, whyNoStep } from '../schedule/parse.ts';
import { StepsSystem } from '../steps/system.ts';
import { isUsersSystem } from '../workloads/built-in.ts';
import { EVERYTHING, EXPECTED_OF_MACHINE, type Expected, expectedOf } from './vacuity.ts';

/** What a config names as its subject. */
export type Own = UserSystem | Protocol | SimulatedPrograms;

interface Common extends Planner {
  readonly offer: Offer;
  /** Whose steps its schedules have. Null if it cannot follow one. */
  readonly steps: StepsOf | null;
  /** What a campaign must exercise. */
  expected(): Expected;
  /** Why it cannot run a plan, apart from what it does not offer. Null if it can. */
  refusal(plan: Plan): string | null;
}

/** Programs run in a thread of their own. All other subjects are a `System` in this one. */
interface Simulated extends Common {
  system(plan: Plan, options: PlayOptions): System;
}

export type Subject =
  | (Simulated & { readonly kind: 'store' | 'machine' | 'bare cores' })
  | (Simulated & { readonly kind: 'protocol'; readonly protocol: Protocol })
  | (Common & { readonly kind: 'programs'; readonly programs: SimulatedPrograms });

const MAX_VOTERS = 15;
const NO_SEARCH =
  'search: steps tests a protocol or the built-in store, but not a machine or programs: remove search from the scenario, or run the scenario swarm';

function tooManyVoters({ members }: Plan): string | null {
  if (members.filter(({ learner }) => !learner).length <= MAX_VOTERS) return null;
  return `a simulated Raft cluster has at most ${MAX_VOTERS} voters: lower cluster.voters`;
}

const clusterOf = (plan: Plan, machine: UserSystem | undefined, options: PlayOptions): System =>
  plan.schedule ? new StepsSystem(plan, options) : new RaftSystem(plan, machine, options);

const STORE: Subject = {
  kind: 'store',
  ...clusterPlanner(),
  offer: lacking(CLUSTER, ['tables']),
  steps: 'raft',
  expected: () => EVERYTHING,
  refusal: tooManyVoters,
  system: (plan, options) => clusterOf(plan, undefined, options),
};

const BARE: Subject = {
  ...STORE,
  kind: 'bare cores',
  offer: BARE_CORES,
  steps: null,
  refusal: (plan) =>
    isUsersSystem(plan.workload.kind)
      ? 'bare: true tests only the Raft core, so it cannot test your config: add --no-config, or remove "bare: true" from the scenario'
      : tooManyVoters(plan),
  system: (plan, options) => new BareSystem(plan, options),
};

const ofMachine = (machine: UserSystem): Subject => ({
  kind: 'machine',
  ...clusterPlanner({ isSettling: machine.settled !== undefined, hasTables: !!machine.hasTables }),
  offer: lacking(CLUSTER, machine.hasTables ? [] : ['tables', 'switches']),
  steps: 'raft',
  expected: () => EXPECTED_OF_MACHINE,
  refusal: (plan) => (plan.search ? NO_SEARCH : tooManyVoters(plan)),
  system: (plan, options) => clusterOf(plan, machine, options),
});

const ofProtocol = (protocol: Protocol): Subject => ({
  kind: 'protocol',
  protocol,
  ...peersPlanner((scenario, seed) => planProtocol(scenario, seed, protocol)),
  offer: PROTOCOL,
  steps: 'protocol',
  expected: () => expectedOf(protocol),
  refusal: () => null,
  system: (plan, options) => new ProtocolSystem(plan, protocol, options),
});

const ofPrograms = (programs: SimulatedPrograms): Subject => ({
  kind: 'programs',
  programs,
  ...peersPlanner((scenario, seed) => planPrograms(scenario, seed, programs)),
  offer: lacking(PROGRAMS, programs.lacks),
  steps: null,
  // Which faults are possible depends on what the programs do.
  expected: () => ({
    faults: [],
    rules: programs.rules,
    messages: [],
    sometimes: programs.sometimes,
  }),
  refusal({ search, members: { length } }) {
    if (length === programs.machines.length) return search ? NO_SEARCH : null;
    return `the plan needs ${length} hosts with programs (kind: programs), but the config has ${programs.machines.length}`;
  },
});

/** Without a config, the subject is the built-in store. */
export function subjectOf(own?: Own | null): Subject {
  if (own === null || own === undefined) return STORE;
  if ('machines' in own) return ofPrograms(own);
  return isProtocol(own) ? ofProtocol(own) : ofMachine(own);
}

/** The kinds of workload by which a plan asks for a user's subject. */
const ASKED: Partial<Record<Plan['workload']['kind'], { kind: Subject['kind']; what: string }>> = {
  own: { kind: 'machine', what: 'a user-defined state machine' },
  protocol: { kind: 'protocol', what: 'a user-defined protocol' },
  programs: { kind: 'programs', what: 'hosts with programs' },
};

/** A plan of the built-in store ignores the config. */
export function subjectOfPlan({ bare, workload: { kind } }: Plan, own: Own | undefined): Subject {
  if (bare) return BARE;
  const asked = ASKED[kind];
  if (asked === undefined) return STORE;
  const subject = subjectOf(own);
  if (subject.kind === asked.kind) return subject;
  const missing = `the plan needs ${asked.what} (kind: ${kind}), but none was given: name its config with --config`;
  return { ...STORE, refusal: () => missing };
}

/** Returns why the subject cannot run the plan, with a remedy, or null if it can. */
export function whyUnfit(subject: Subject, plan: Plan): string | null {
  const { offer, refusal } = subject;
  const ofFaults = plan.faults.map(({ fault: name, parameters }) => {
    const fault = faultNamed(name);
    return fault && refusalOf(offer, fault, parameters);
  });
  return (
    refusal(plan) ??
    unfitKey(offer, plan) ??
    unfitStep(subject, plan) ??
    ofFaults.find(Boolean) ??
    null
  );
}

function unfitStep({ offer, steps }: Subject, { schedule }: Plan): string | null {
  if (schedule === undefined) return null;
  if (steps === null) return `${offer.name} cannot follow a schedule; write faults instead`;
  const text = schedule.find((one) => parseStep(one, steps) === null);
  return text === undefined ? null : `${text}: ${whyNoStep(text, steps)}`;
}

function unfitKey({ has }: Offer, { date, faults, races, workload, network }: Plan): string | null {
  const keys = [
    ['date', date, 'protocol'],
    ['trigger', faults.find(({ trigger }) => trigger), 'protocol'],
    ['races', races, 'programs'],
    ['workload.timeScale', workload.timeScale, 'programs'],
    ['workload.warmUp', workload.warmUp, 'programs'],
    ['workload.grace', workload.grace, 'programs'],
    ['network.splitWrites', network.splitWrites, 'programs'],
  ] as const;
  const unfit = keys.find(([, value, need]) => value !== undefined && !has.includes(need));
  return unfit ? `${unfit[0]} needs ${NEEDS[unfit[2]]}: remove it from the scenario` : null;
}
