/** Extracts from a run's result the counts that untested.ts sums over the campaign. */

import type {
  KnownFinding,
  Plan,
  RunResult,
  Scenario,
  Waivers,
} from '../../../../sim/src/index.ts';
import { knownEntryOf, writtenFaultsOf } from '../../../../sim/src/index.ts';
import { countsByName, type Tried } from './tried.ts';
import { OF_MESSAGES } from './unreached.ts';
import {
  type Exercised,
  type FaultCount,
  type JudgedResult,
  type PartCount,
  untestedOf,
} from './untested.ts';
import { verdictExit } from './verdict.ts';
import { judgeParts, type Standard, strictnessOf, unusedWaiverNotes } from './waivers.ts';

/** A search by steps does not draw its faults from the swarm. */
export const drawsFaults = ({ swarm, search }: Scenario): boolean =>
  swarm.some((group) => group !== 'cluster') && search !== 'steps';

const END_OF_RUN = {
  kind: 'check',
  name: 'end of a run',
  sentence:
    'every run ended early at a known finding, which hides what comes after it. Fix that finding',
} as const;

/** Counts the handlers and faults that one run has exercised. */
export function exercisedBy(
  scenario: Scenario,
  plan: Plan,
  result: RunResult,
  known?: readonly KnownFinding[],
): Exercised {
  const { handlers, search, missedFaults = [] } = result;
  const written = writtenFaultsOf(scenario, plan);
  const isKnown = knownEntryOf(known, result.identity) !== undefined;
  const endedEarly = (result.verdict !== 'pass' && !isKnown) || plan.expect !== 'pass';
  const isCutShort = isKnown && result.simulatedMicros < plan.duration;
  const writtenFaults = written.flatMap(({ id, fault, at }): FaultCount[] => {
    // The plan has numbers in place of the names of a user's members and hosts.
    const line = scenario.faults.find((one, position) => (one.id ?? position) === id);
    const target = line?.parameters.target;
    const reason = missedFaults.find((one) => one.id === id)?.reason;
    const isAhead = reason === 'not due' || reason === 'waiting';
    if (endedEarly && isAhead) return [];
    const missed = Number(reason !== undefined);
    const notDue = Number(reason === 'not due');
    return [
      {
        scenario: plan.scenario,
        id,
        fault,
        at,
        ...(typeof target === 'string' && { target }),
        struck: 1 - missed,
        missed,
        notDue,
        ...(isCutShort && isAhead && at < plan.duration && { isAfterKnown: true }),
      },
    ];
  });
  // A run that expects a violation stops at that violation, and is not meant to reach every
  // handler.
  const hasHandlers = handlers !== undefined && plan.expect === 'pass';
  const parts = plan.expect === 'pass' ? partsOf(scenario, result) : [];
  if (known?.length && plan.expect === 'pass')
    parts.push({ ...END_OF_RUN, tested: Number(!isCutShort) });
  return {
    ...(parts.length > 0 && { parts }),
    ...(written.length > 0 && { writtenFaults }),
    ...(hasHandlers && { handlers }),
    ...(search && { search }),
  };
}

function partsOf(scenario: Scenario, result: RunResult): PartCount[] {
  const { races, outcomes = [], strikes = {}, faults, search, calls } = result;
  if (races !== undefined) {
    return races.coverage.map(({ name, untested }): PartCount => {
      const sentence = `the step "${name}": ${untested}`;
      return { kind: 'step', name, sentence, tested: Number(untested === null) };
    });
  }

  const parts = outcomes.map(({ operation: name, ok: tested }): PartCount => {
    return { kind: 'operation', name, sentence: `the operation ${name} never succeeded`, tested };
  });
  if (!drawsFaults(scenario) || (search ?? calls) !== undefined) return parts;
  const { name } = scenario;
  const hasStruck = Object.keys(strikes).length > 0 || OF_MESSAGES.some((one) => faults[one]);
  const sentence = `the swarm of ${name} struck no fault. Run more seeds, and check that its faults have a target: faults such as crash and pause never strike a client, or a program that the scenario spares`;
  return [...parts, { kind: 'swarm', name, sentence, tested: Number(hasStruck) }];
}

export function triedBy({ workload: { kind } }: Plan, result: RunResult): Tried {
  const { searched, strikes = {} } = result;
  // For Raft, use the counter of the Election Safety rule (S1). It counts every election won after
  // the first one.
  const leaderChanges =
    kind === 'protocol' || kind === 'programs' ? result.leaderChanges : result.rules.S1;
  return {
    clusters: searched?.runs ?? 1,
    steps: (searched ?? result).events,
    faults: countsByName(Object.entries(strikes)),
    ...(leaderChanges !== undefined && { leaderChanges }),
  };
}

/** Judges what a single run did not test. */
export function withUntested(
  scenario: Scenario,
  plan: Plan,
  result: RunResult,
  options: {
    readonly waive?: Waivers | undefined;
    readonly failOnUntested?: boolean | undefined;
  } = {},
): JudgedResult {
  // A search for races goes on after a finding, and still knows which steps it could not try.
  if (result.verdict !== 'pass' && !result.races) return { ...result, untested: [] };
  const { parts = [], ...counts } = exercisedBy(scenario, plan, result);
  // Many single runs of a swarm have no fault, and a run lists its operations anyway.
  const isJudged = ({ kind }: PartCount): boolean =>
    kind === 'step' || (kind === 'operation' && options.failOnUntested === true);
  const exercised = { ...counts, parts: parts.filter(isJudged) };
  const strictness = result.verdict === 'pass' ? strictnessOf(1, [scenario], options) : 'none';
  const standard: Standard = { strictness, waive: options.waive, scenarios: [scenario] };
  const judged = { ...result, untested: judgeParts(untestedOf(exercised), exercised, standard) };
  const notes = unusedWaiverNotes({ ...judged, exit: verdictExit(judged) }, standard);
  return notes.length > 0
    ? { ...judged, warnings: [...(result.warnings ?? []), ...notes] }
    : judged;
}
