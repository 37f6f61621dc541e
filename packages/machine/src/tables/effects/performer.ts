/** Calls the handlers of effects, in real time. */

import { parseInput } from '../../../../codec/src/index.ts';
import type { Supervisor, UserCode } from '../../../../replica/src/index.ts';
import type { Spec } from '../../spec.ts';
import { ownCopy } from '../../values/own-copy.ts';
import { inputOfRun } from '../evaluation/effect-input.ts';
import { Pacer } from '../evaluation/time/pacer.ts';
import { traced } from '../traced.ts';

export interface Run {
  readonly name: string;
  readonly key: string;
  readonly attempt: number;
  readonly input: unknown;
  readonly computed?: Uint8Array | undefined;
}

export type Ending = { readonly result: unknown } | { readonly thrown: unknown };

/** Ends an attempt without an outcome, and aborts its signal. */
export type Abort = (reason: string) => void;

export class Performer {
  readonly #spec: () => Spec;
  readonly #supervisor: () => Supervisor;
  readonly #pacer = new Pacer(() => this.#supervisor());
  readonly #running = new Set<() => void>();

  constructor(spec: () => Spec, supervisor: () => Supervisor) {
    this.#supervisor = supervisor;
    this.#spec = spec;
  }

  /** Runs an effect. `done` is called at most once, never synchronously, and not after an abort. */
  perform(run: Run, done: (ending: Ending) => void): Abort {
    const controller = new AbortController();
    const timeout = this.#spec().effects.get(run.name)?.timeout;
    let timer: NodeJS.Timeout | undefined;
    const end = (ending: Ending): void => {
      clearTimeout(timer);
      if (this.#running.delete(stop)) done(ending);
    };
    // The abort is traced, since the signal's listeners are user code too.
    const abort = (reason: unknown): void =>
      traced(this.#supervisor(), code, () => controller.abort(reason));
    const stop = (): void => {
      clearTimeout(timer);
      abort(new Error('the member is stopping'));
    };
    const fail = (thrown: unknown): void => {
      if (!this.#running.has(stop)) return;
      end({ thrown });
      abort(thrown);
    };
    const code: UserCode = { kind: 'effect', name: run.name, item: run.key, fail };
    const onTimeout = (): void =>
      fail(new DOMException(`it has not ended within ${timeout} ms`, 'TimeoutError'));
    this.#running.add(stop);

    const begin = (): void => {
      if (!this.#running.has(stop)) return;
      if (timeout) timer = setTimeout(onTimeout, timeout);
      traced(this.#supervisor(), code, () => this.#call(run, controller.signal)).then(
        (result) => end({ result }),
        (thrown: unknown) => end({ thrown }),
      );
    };
    // The handler must not run in the middle of the member's turn.
    queueMicrotask(() => this.#pacer.run(begin));
    return (reason) => {
      clearTimeout(timer);
      if (this.#running.delete(stop))
        queueMicrotask(() => abort(new DOMException(reason, 'AbortError')));
    };
  }

  /** The result is awaited here, since a lazy query builder starts its work only in `then`. */
  async #call(run: Run, signal: AbortSignal): Promise<unknown> {
    const { name, key, attempt, input, computed } = run;
    const effect = this.#spec().effects.get(name);
    if (effect === undefined) throw new Error(`this version of the machine has no effect ${name}`);
    const parsed = parseInput(effect.input, input);
    if (!parsed.ok) throw new TypeError(`it was emitted with an invalid ${parsed.message}`);
    const context = { key, signal, attempt };
    return await effect.run(inputOfRun(input, ownCopy(parsed.value), computed), context);
  }

  stop(): void {
    const running = [...this.#running];
    this.#running.clear();
    for (const stop of running) stop();
  }
}
