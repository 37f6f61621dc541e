/** Replays the calls of a generated regression test, against code that may have changed since. */
import { RejectedError, type Spec } from '#machine';
import { withTestLimit } from '../endless/in-test.ts';
import { goneText, refusalOfKept } from '../machine/written-calls.ts';
import { SimulationFailure } from './failure-message.ts';

type Methods = Readonly<Record<string, ((input: unknown) => unknown) | undefined>>;

interface Calls {
  readonly commands: Methods;
  readonly queries: Methods;
}

/** The replay's time limit in ms, since no test runner can interrupt a handler that hangs. */
const TIMEOUT = 120_000;

/** `running` returns the version of the definition that will handle the next call. */
export function replayCalls<
  App extends Calls & { as(caller: never): Calls; effects(name: string): readonly unknown[] },
>(app: App, running: () => Spec, calls: (app: App) => unknown): void {
  const checked = (methods: Methods, caller: unknown): Methods =>
    new Proxy(methods, {
      get: (_, f: string) => (input: unknown) => {
        const method = Object.hasOwn(methods, f) ? methods[f] : undefined;
        if (method === undefined) throw new SimulationFailure(goneText(running(), f));
        // This throws if the input's shape is outdated. The method rejects other invalid input.
        refusalOfKept(running(), { f, input, caller }, 'the replayed call');
        return method(input);
      },
    });
  const both = ({ commands, queries }: Calls, caller?: unknown): Calls => ({
    commands: checked(commands, caller),
    queries: checked(queries, caller),
  });
  // Warn if the effect is missing, since `effects(name)[0]?.resolve()` would silently do nothing.
  const effects = (name: string): readonly unknown[] =>
    new Proxy(app.effects(name), {
      get(waiting, key) {
        if (/^\d+$/.test(String(key)) && !(key in waiting))
          console.warn(
            `note: a step of the regression test was skipped, since that effect ${name} is not waiting`,
          );
        return Reflect.get(waiting, key);
      },
    });

  const as = (caller: never): Calls => both(app.as(caller), caller);
  // A generated test wraps a call in this nested `replay` if the call was already rejected in the
  // original run. Its rejection is expected, so it is ignored and the later calls still run.
  const replay = (some: typeof calls): void => void rejectionOf(some);
  const kept = Object.assign(Object.create(app) as App, both(app), { as, effects, replay });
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
  if (ended.value)
    console.warn(`note: the regression test's replay ended early: ${ended.value.message}`);
}
