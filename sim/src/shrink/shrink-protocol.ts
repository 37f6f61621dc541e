/**
 * Describes the steps of a user's protocol to `shrink-steps.ts`. Removing a step loses a message or
 * delays a member, so the protocol must tolerate both.
 */

import type { Plan } from '../plan/plan.ts';
import type { Invocation } from '../protocol/early-observer.ts';
import { classesFor } from '../protocol/fault-classes.ts';
import type { Protocol } from '../protocol/protocol.ts';
import { ProtocolSystem } from '../protocol/system.ts';
import { Run } from '../run/run.ts';
import { withSchedule } from '../scenario/plan-schedule.ts';
import { hasText } from '../schedule/parse.ts';
import { setRunTraps } from '../time/ambient.ts';
import { isSame } from '../values/compare.ts';
import {
  joinWaits,
  moves,
  pairsAndRanges,
  renumbered,
  roundedWaits,
  smallerClusters,
} from './protocol-edits.ts';
import { protocolStepsOf } from './protocol-recorder.ts';
import { type Failure, isFailure } from './same-failure.ts';
import type { ShrinkBudget } from './shrink-plan.ts';
import {
  planEdit,
  type Schedule,
  type ScheduleShrink,
  type StepModel,
  shrinkSteps,
  withExactClocks,
} from './shrink-steps.ts';

/** Returns null if the failure cannot be written as steps. */
export function shrinkProtocol(
  plan: Plan,
  protocol: Protocol,
  failure: Failure,
  budget: ShrinkBudget,
): ScheduleShrink | null {
  const classes = classesFor(protocol);
  if (!classes.has('pause') || !classes.has('drop')) return null;
  // Setting the traps for each run would cost more than a short run does.
  const removeTraps = setRunTraps(true);
  try {
    return shrinkSteps(modelOf(plan, protocol, failure), budget);
  } finally {
    removeTraps();
  }
}

function modelOf(given: Plan, protocol: Protocol, failure: Failure): StepModel {
  const clientsLearn = protocol.workload?.(0).learn !== undefined;
  /** The `lastAnswers` of the first schedule that failed. */
  let recorded: ReadonlyMap<number, unknown> | undefined;

  /**
   * A client that releases a lock must first have got it. So each operation of a client that learns
   * from answers needs the last answer that preceded it in the recorded run.
   */
  const isPossible = (operations: readonly Invocation[]): boolean => {
    const answers = lastAnswers(operations);
    const expected = recorded ?? answers;
    recorded = expected;
    return [...answers].every(([id, answer]) => isSame(answer, expected.get(id)));
  };

  return {
    starts: startsOf(given, protocol),
    play({ plan, steps }) {
      const system = new ProtocolSystem(plan, protocol, {}, steps);
      const result = new Run(plan, { own: protocol }, () => system).toEnd();
      if (!isFailure(failure, result)) return null;
      if (clientsLearn && !isPossible(system.clients.operations)) return null;
      return { steps: joinWaits(system.player!.performed), events: result.events };
    },
    smallerClusters: (schedule) => smallerClusters(protocol, schedule),
    removals: [
      ({ step }) => step === 'request',
      ({ step }) => step !== 'wait',
      ({ step }) => step === 'wait',
    ],
    moves,
    whenStuck: [pairsAndRanges],
    // Most failures do not depend on odd times, large ids or the date.
    tidyings: [
      planEdit(withExactClocks),
      roundedWaits,
      ({ plan, steps }) => {
        // `isPossible` would look operations up by their old ids. It has nothing to check here,
        // since renumbering leaves the operations themselves unchanged.
        recorded = undefined;
        return [{ plan, steps: renumbered(steps) }];
      },
      planEdit(({ date: _, ...undated }) => undated),
    ],
  };
}

/**
 * First lists every step of the run's fault-free end, so that those can be shrunk too. Only if that
 * does not fail, keeps the single step `heal`, which stands for all of them.
 */
function* startsOf(given: Plan, protocol: Protocol): Generator<Schedule> {
  const { search: _, ...plan } = withSchedule(given, []);
  for (const keepsHeal of [false, true]) {
    const steps = protocolStepsOf(given, protocol, keepsHeal);
    if (steps.every((step) => hasText(step, 'protocol'))) yield { plan, steps };
  }
}

/** By operation: the name and output of the last operation that was answered to its client. */
function lastAnswers(operations: readonly Invocation[]): ReadonlyMap<number, unknown> {
  const byClient = new Map<string, unknown>();
  const answers = new Map<number, unknown>();
  for (const { id, client, f, outcome, output } of operations) {
    answers.set(id, byClient.get(client));
    if (outcome === 'ok') byClient.set(client, [f, output]);
  }
  return answers;
}
