/** Takes given steps from the initial state, until one fails. */
import { identityText, MachineFailure } from '../../../../../sim/src/index.ts';
import { ALL_CHECKS, Runner } from '../runner/runner.ts';
import type { Session } from '../runner/session.ts';
import { hasUpgrade, type RunnerStep, type Taken } from '../runner/steps.ts';

export interface Replayed {
  /** On a failure, the last step is the one that failed. The list is empty if the start failed. */
  readonly taken: readonly Taken[];
  readonly failure: MachineFailure | null;
  readonly runner: Runner;
  readonly startsEarlier: boolean;
}

/** `take` takes one step on the runner. It may change the step, or leave it out. */
export function replay<Given extends RunnerStep>(
  session: Session,
  steps: readonly Given[],
  take: (runner: Runner, step: Given, at: number) => void,
): Replayed {
  const { before, current } = session.parts;
  const startsEarlier = before !== undefined && hasUpgrade(steps);
  const runner = new Runner(session, startsEarlier ? before : current);
  const taken: Taken[] = [];
  try {
    runner.start(ALL_CHECKS);
    for (const [at, step] of steps.entries()) {
      const { last } = runner;
      try {
        take(runner, step, at);
      } finally {
        if (runner.last !== last) taken.push(runner.last);
      }
    }
    runner.checkInvariants();
    return { taken, failure: null, runner, startsEarlier };
  } catch (thrown) {
    if (!(thrown instanceof MachineFailure)) throw thrown;
    return { taken, failure: thrown, runner, startsEarlier };
  }
}

/**
 * A replay starts on the earlier version only if its steps contain an upgrade. So one is appended
 * if the failure came before the upgrade.
 */
export const trailingUpgrade = ({ taken, startsEarlier }: Replayed): { upgrade: true }[] =>
  startsEarlier && !hasUpgrade(taken.map(({ step }) => step)) ? [{ upgrade: true }] : [];

/**
 * Returns a key by which shrinking tells whether two failures are the same. It includes the source
 * line, to tell two bugs in one function apart. Lines are stable here, since the code does not
 * change during shrinking.
 */
export const kindOfFailure = (failure: MachineFailure): string =>
  `${identityText(failure.identity())} ${failure.finding.location}`;

/** These failures appear only when a handler runs twice, which a unit test does not do. */
export const needsRepeats = ({ check }: MachineFailure): boolean =>
  ['MACHINE.module-state', 'MACHINE.transaction', 'MACHINE.index'].includes(check);
