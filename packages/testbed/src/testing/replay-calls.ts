/** Makes the calls of a kept unit test, which were written for code that may have changed since. */
import { RejectedError, type Spec } from '#machine';
import { goneText, refusalOf } from '../machine/written-calls.ts';
import { SimulationFailure } from './failure-message.ts';

type Methods = Readonly<Record<string, ((input: unknown) => unknown) | undefined>>;

interface Calls {
  readonly commands: Methods;
  readonly queries: Methods;
}

/** `running` returns the version that takes the next call. */
export function replayCalls<
  App extends Calls & { as(caller: never): Calls; effects(name: string): readonly unknown[] },
>(app: App, running: () => Spec, calls: (app: App) => unknown): void {
  const checked = (methods: Methods): Methods =>
    new Proxy(methods, {
      get: (_, f: string) => (input: unknown) => {
        const method = Object.hasOwn(methods, f) ? methods[f] : undefined;
        if (method === undefined) throw new SimulationFailure(goneText(running(), f));
        // The method itself rejects an input that has the right shape.
        refusalOf(running(), { f, input }, 'the kept call');
        return method(input);
      },
    });
  const both = ({ commands, queries }: Calls): Calls => ({
    commands: checked(commands),
    queries: checked(queries),
  });
  // A kept test ends an effect with `effects(name)[0]?.resolve()`, which may do nothing.
  const effects = (name: string): readonly unknown[] =>
    new Proxy(app.effects(name), {
      get(waiting, key) {
        if (/^\d+$/.test(String(key)) && !(key in waiting))
          console.warn(`note: a kept step was skipped, since that effect ${name} is not waiting`);
        return Reflect.get(waiting, key);
      },
    });

  try {
    const as = (caller: never): Calls => both(app.as(caller));
    calls(Object.assign(Object.create(app) as App, both(app), { as, effects }));
  } catch (error) {
    if (!(error instanceof RejectedError)) throw error;
    console.warn(`note: the kept calls have ended early: ${error.message}`);
  }
}
