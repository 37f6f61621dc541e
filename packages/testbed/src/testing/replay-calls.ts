/** Replays the calls of a generated regression test, against code that may have changed since. */
import { RejectedError, type Spec } from '../../../machine/src/index.ts';
import { withTestLimit } from '../endless/in-test.ts';
import { member, quoted, sourceOf } from '../machine/findings/source.ts';
import { goneText, refusalOfKept } from '../machine/written-calls.ts';
import { SimulationFailure } from './failure-message.ts';
import { RecordedSteps } from './recorded-steps.ts';

type Methods = Readonly<Record<string, ((input: unknown) => unknown) | undefined>>;

interface Calls {
  readonly commands: Methods;
  readonly queries: Methods;
}

interface ReplayedApp extends Calls {
  as(caller: never): Calls;
  effects(name: string): readonly object[];
}

/** A step that has asked for an effect that was not waiting. */
interface SkippedStep {
  readonly name: string;
  /** How many effects of that name were waiting. */
  readonly waiting: number;
  /** How many steps had been taken by then. */
  readonly position: number;
}

/** The replay's time limit in ms, since no test runner can interrupt a handler that hangs. */
const TIMEOUT = 120_000;

/**
 * `running` returns the version of the definition that will handle the next call. A fix may make
 * the last step impossible. If it rejects an earlier call, or an earlier step finds no effect, the
 * replay fails, since the rest was not tested.
 */
export function replayCalls<App extends ReplayedApp>(
  app: App,
  running: () => Spec,
  calls: (app: App) => unknown,
): void {
  const steps = new RecordedSteps();
  const callTexts = new WeakMap<RejectedError, string>();

  const checked = (all: Calls, group: keyof Calls, caller: unknown): Methods =>
    new Proxy(all[group], {
      get: (methods, f: string) => (input: unknown) =>
        steps.take(() => {
          const method = Object.hasOwn(methods, f) ? methods[f] : undefined;
          if (method === undefined) throw new SimulationFailure(goneText(running(), f));
          // This throws if the input's shape is outdated. The method rejects other invalid input.
          refusalOfKept(running(), { f, input, caller }, 'the replayed call');
          try {
            return method(input);
          } catch (error) {
            if (error instanceof RejectedError)
              callTexts.set(error, callText(group, f, input, caller));
            throw error;
          }
        }),
    });
  const both = (all: Calls, caller?: unknown): Calls => ({
    commands: checked(all, 'commands', caller),
    queries: checked(all, 'queries', caller),
  });
  // If the effect is missing, `effects(name)[0]?.resolve()` silently does nothing.
  const skipped: SkippedStep[] = [];
  const effects = (name: string): readonly unknown[] =>
    new Proxy(
      steps.take(() => app.effects(name).map((effect) => steps.of(effect))),
      {
        get(waiting, key) {
          if (/^\d+$/.test(String(key)) && !(key in waiting) && !steps.isRepeating)
            skipped.push({ name, waiting: waiting.length, position: steps.count });
          return Reflect.get(waiting, key);
        },
      },
    );

  const as = (caller: never): Calls => both(app.as(caller), caller);
  // A generated test wraps a call in this nested `replay` if the call was already rejected in the
  // original run. Its rejection is expected, so it is ignored and the later calls still run.
  const replay = (some: typeof calls): void => void rejectionOf(some);
  const kept = steps.of(app, { ...both(app), as, effects, replay });
  function rejectionOf(some: typeof calls): RejectedError | null {
    try {
      some(kept);
      return null;
    } catch (error) {
      if (error instanceof RejectedError) return error;
      throw error;
    }
  }

  const limit = { subject: app, timeout: TIMEOUT, lookAfter: TIMEOUT };
  const ended = withTestLimit(limit, () => rejectionOf(calls));
  if ('problem' in ended) throw new SimulationFailure(ended.problem);
  if (skipped[0] !== undefined) reportSkipped(skipped[0], steps.count);
  const rejection = ended.value;
  if (rejection === null) return;
  const call = callTexts.get(rejection);
  if (call === undefined) throw rejection;
  if (steps.endsWithLastStep(() => calls(kept))) {
    console.warn(`note: the regression test ended with a rejection: ${rejection.message}`);
    return;
  }
  throw new SimulationFailure(
    [
      `the regression test did not reach its last call, so it has not tested the bug: ${rejection.message}`,
      'If that rejection is your fix, replace the call and all later ones with this line, and import assert from node:assert:',
      `  assert.throws(() => ${call}, { code: ${quoted(rejection.code)} });`,
      'Otherwise, change the calls so that this one succeeds again.',
    ].join('\n'),
  );
}

function reportSkipped({ name, waiting, position }: SkippedStep, stepCount: number): void {
  if (position === stepCount) {
    console.warn(
      `note: a step of the regression test was skipped, since the effect ${name} that the step refers to is not waiting`,
    );
    return;
  }
  throw new SimulationFailure(
    [
      `the regression test skipped a step before its last one, so it has not tested the bug: the effect ${name} that the step refers to is not waiting`,
      'If that is your fix, replace the step and all later ones with this line, and import assert from node:assert:',
      `  assert.equal(app.effects(${quoted(name)}).length, ${waiting});`,
      'Otherwise, change the calls so that the effect is waiting again.',
    ].join('\n'),
  );
}

function callText(group: keyof Calls, f: string, input: unknown, caller: unknown): string {
  const source = (value: unknown): string =>
    value === undefined ? '' : sourceOf(value, () => undefined);
  return `app${caller === undefined ? '' : `.as(${source(caller)})`}.${group}${member(f)}(${source(input)})`;
}
