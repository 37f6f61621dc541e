/**
 * A version of `seedraft/core` that reports each start and step, so that the core needs no hook.
 */
import type * as Core from '../../../core/src/index.ts';

export type CoreModule = typeof Core;

export interface CoreObserver {
  /** `seed` is the part of the options' seed that the driver has chosen. */
  onBoot(raft: Core.Raft, options: Core.RaftOptions, seed: string): void;
  onStep(raft: Core.Raft, message: Core.Message, effects: Core.Effects): void;
  /** The error is reported here too, since the driver may catch it. */
  onError(call: 'start' | 'step', thrown: unknown): void;
}

export function observedCore(core: CoreModule, observer: CoreObserver): CoreModule {
  function reporting<T>(call: 'start' | 'step', run: () => T): T {
    try {
      return run();
    } catch (thrown) {
      observer.onError(call, thrown);
      throw thrown;
    }
  }

  class Raft extends core.Raft {
    constructor(options: Core.RaftOptions, seed = String(options.seed)) {
      super(options);
      observer.onBoot(this, options, seed);
    }

    static override create(given: Core.CreateOptions): Core.Raft {
      const options = reporting('start', () => core.completeOptions(given));
      return new Raft(options, String(options.seed[0]));
    }

    override step(message: Core.Message): Core.Effects {
      const effects = reporting('step', () => super.step(message));
      observer.onStep(this, message, effects);
      return effects;
    }
  }
  // A constructor cannot catch the errors of `super`.
  const construct: ProxyHandler<typeof Raft>['construct'] = (...given) =>
    reporting('start', () => Reflect.construct(...given));
  return { ...core, Raft: new Proxy(Raft, { construct }) as CoreModule['Raft'] };
}
