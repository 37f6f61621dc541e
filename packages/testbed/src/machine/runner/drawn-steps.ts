/** Plays the steps of `runCommands` on a runner. */

import {
  FIRST_DATE,
  Randomness,
  TIMER_HORIZON,
  type UserClient,
  withoutAmbient,
} from '../../../../../sim/src/index.ts';
import type { Operation } from '../../../../check/src/index.ts';
import { decodeAnswer } from '../../../../machine/src/index.ts';
import type { SoloStep } from '../replayed/run-alone.ts';
import { Random } from '../search/random.ts';
import { GuidedCalls } from '../tables/guided-calls.ts';
import { callerFromJson, inputFromJson, inputToJson, outputToJson, sentFromJson } from '../view.ts';
import type { RunsWithoutCluster } from '../without-cluster.ts';
import { historyOf } from './model-state.ts';
import { ALL_CHECKS, Runner } from './runner.ts';
import { Session } from './session.ts';
import type { RunnerStep, Taken, WaitingEffect } from './steps.ts';

/** Runs are limited, since the results of effects may emit further effects endlessly. */
const MAX_EFFECT_RUNS = 300;

/**
 * Runs the steps and returns their history. Throws MachineFailure if a check fails or the model
 * disagrees. `onOperation` gets JSON forms.
 */
export function playDrawnSteps(
  { application, workload }: RunsWithoutCluster,
  steps: readonly SoloStep[],
  onOperation: (f: string, input: unknown) => void,
): Operation[] {
  const { spec } = application;
  const session = new Session(application);
  const { current, progress } = session.parts;
  const runner = new Runner(session, current);
  const randomness = new Randomness([0, 0, 0, 0]);
  const random = new Random(randomness.stream('effects'));
  const guided = new GuidedCalls(application, session.parts, randomness.stream('guide'));
  const [create, clients] = [workload(() => true, progress, guided), [] as UserClient[]];
  const taken: Taken[] = [];
  guided.latest = runner;
  progress.latest = {
    time: FIRST_DATE,
    member: {
      spec,
      get state() {
        return runner.state;
      },
      isRejected: (request, caller) => current.rejects(request, caller, runner.rows, runner.time),
    },
  };

  function follow(one: Taken): void {
    taken.push(one);
    for (const { task, outcome, written } of one.transactions)
      if (written.length > 0) guided.follow(task, outcome);
  }
  const take = (step: RunnerStep): void => follow(runner.take(step, ALL_CHECKS));

  /** Completes random effects. Before each one, it stops with the probability `leaves`. */
  function endEffects(leaves: number): void {
    for (
      let n = 0;
      n < MAX_EFFECT_RUNS && runner.waiting.length > 0 && !random.chance(leaves);
      n += 1
    ) {
      const { key: effect, name, input } = random.pick(runner.waiting)!;
      const { result } = current.effects.resultOf(name, input, () => random);
      const { onResult, onAbandoned } = spec.effects.get(name)!;
      const now = (): WaitingEffect | undefined => runner.waiting.find(({ key }) => key === effect);
      const fail = (): void =>
        take({ effect, fails: true, ...current.effects.errorOf(name, input, random) });
      if (random.chance(0.25)) fail();
      // An effect that can be abandoned often fails several times, so that it reaches its bound.
      while (onAbandoned !== undefined && !now()!.abandoned && random.chance(0.5)) fail();
      // Without `onAbandoned`, a final failure has ended it.
      if (now() === undefined) continue;

      const { abandoned, mayReturn } = now()!;
      if (abandoned && !(mayReturn && random.chance(0.25))) {
        onOperation(onAbandoned!, inputToJson(spec, onAbandoned!, { input, ...abandoned }));
        take({ effect, abandons: true });
        continue;
      }
      if (onResult !== undefined)
        onOperation(onResult, inputToJson(spec, onResult, { input, result }));
      take({ effect, result });
    }
  }

  withoutAmbient(() => {
    follow(runner.start(ALL_CHECKS));
    for (const step of steps) {
      // Restores are skipped: rows are always stored encoded, so a snapshot would change nothing.
      if (typeof step === 'string') continue;
      take({ wait: FIRST_DATE + step.time - runner.time });
      endEffects(0.5);
      clients[step.draw.client] ??= create(step.draw.client);
      const client = clients[step.draw.client]!;
      const { f, input, isChecked } = client.next(step.draw);
      if (isChecked === false) continue;
      onOperation(f, input);
      take({
        client: step.draw.client,
        f,
        input: inputFromJson(spec, f, input),
        caller: callerFromJson(sentFromJson(input).caller),
      });
      client.learn?.({ f, input }, outputToJson(decodeAnswer(runner.last.answer)));
    }
    // The last results arrive after a timer has run, as they can when a cluster was down for long.
    if (runner.waiting.length > 0 && runner.untilTimer < TIMER_HORIZON)
      take({ wait: runner.time - FIRST_DATE, afterTimer: true });
    endEffects(0);
  }, true);
  return historyOf(spec, taken);
}
