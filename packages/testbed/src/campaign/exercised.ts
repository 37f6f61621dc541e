/** Extracts from a run's result the counts that untested.ts sums over the campaign. */

import type { KnownFinding, Plan, RunResult, Scenario } from '#simulator';
import { knownEntryOf, writtenFaultsOf } from '#simulator';
import { countsByName, type Tried } from './tried.ts';
import {
  type Exercised,
  type FaultCount,
  type JudgedResult,
  untestedOf,
  untestedSteps,
} from './untested.ts';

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
  return {
    ...(written.length > 0 && { writtenFaults }),
    ...(hasHandlers && { handlers }),
    ...(search && { search }),
  };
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

export function withUntested(scenario: Scenario, plan: Plan, result: RunResult): JudgedResult {
  const isPass = result.verdict === 'pass';
  const untested = [...untestedOf(exercisedBy(scenario, plan, result)), ...untestedSteps(result)];
  return { ...result, untested: isPass ? untested : [] };
}
