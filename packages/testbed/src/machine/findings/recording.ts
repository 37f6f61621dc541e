/** Builds the recording of a run without a cluster, for `explain` and the report page. */
import type {
  Diagnosis,
  Plan,
  Recording,
  RunResult,
  StateComparison,
} from '../../../../../sim/src/index.ts';
import {
  FIRST_DATE,
  headerOf,
  identityText,
  type MachineFailure,
} from '../../../../../sim/src/index.ts';
import { withDates } from './dates.ts';
import { needsRepeats, type Replayed } from './replay.ts';
import { testBody } from './test-source.ts';
import { describeStep, originOfCallers, transcriptLines } from './transcript.ts';

/** Event 0 is the initial state, so event n is step n. A search that passed records no steps. */
export function recordingOf(plan: Plan, result: RunResult, replayed: Replayed | null): Recording {
  const taken = replayed?.taken ?? [];
  const calls = taken.map(describeStep);
  const events = ['the initial state', ...calls.map(({ title }) => title)].map((what, number) => {
    const { time = FIRST_DATE, waited = 0 } = taken[number - 1] ?? {};
    const causes = number === 0 ? [] : [number - 1];
    return {
      number,
      time: (time + waited - FIRST_DATE) * 1000,
      where: 'c0',
      kind: 'ClientInvoke' as const,
      what,
      causes,
      did: [],
    };
  });
  const failure = result.verdict === 'violation' ? replayed?.failure : null;
  const header = {
    ...headerOf(plan, result, { isOver: false, liveness: null }, null),
    members: [],
    clients: 0,
    calls,
    ...(failure && { diagnosis: diagnosisOf(failure, replayed!, calls) }),
  };
  return { header, events, messages: [], states: [], faults: [], operations: [] };
}

function diagnosisOf(
  failure: MachineFailure,
  replayed: Replayed,
  calls: readonly StateComparison[],
): Diagnosis {
  const { problem, state, advice, invariant, rule, operation } = failure.finding;
  const { taken, runner } = replayed;
  const handler = operation.replace(/(?:\(| for the row ).*/s, '');
  const name = invariant ?? rule ?? `${handler} keeps ${failure.check}`;
  // The state is printed only if there are no steps, since steps already show their rows.
  const details = [calls.length === 0 && state && `State: ${state}`, advice].filter(
    (line) => typeof line === 'string',
  );
  const hasTest = !needsRepeats(failure) || 'upgrade' in (taken.at(-1)?.step ?? {});
  return {
    headline: withDates(problem.replace(/\.$/, '')),
    details: [...details.map(withDates), ...originOfCallers(runner.session.application, taken)],
    kind: identityText(failure.identity()),
    event: calls.length,
    subject: null,
    steps: calls.map(({ title }, at) => ({ event: at + 1, why: title })),
    isComplete: true,
    states: calls.slice(-1),
    history: [],
    calls: transcriptLines(taken),
    ...(hasTest && { test: { name, body: testBody(replayed) } }),
  };
}
