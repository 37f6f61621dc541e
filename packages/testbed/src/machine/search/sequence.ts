/** The slice of a step, as it is taken again in another state, where its steps make other ids. */
import { type LinkedStep, linked, placeOf } from '../findings/references.ts';
import type { EffectStep } from '../runner/steps.ts';
import type { DrawnCall } from './guide.ts';
import { idOfCaller } from './known.ts';
import { type Leaf, mapLeaves } from './leaves.ts';
import { productsOf } from './products.ts';
import type { Trace } from './trace.ts';

/** The same slice is taken many times. */
const links = new WeakMap<readonly Trace[], readonly LinkedStep[]>();

export class Sequence {
  readonly traces: readonly Trace[];
  /** For each position, the step that has taken its place. */
  readonly #counterparts = new Map<number, Trace>();
  /** The texts and callers that have changed, such as an address that was taken already. */
  readonly #texts = new Map<string, Leaf>();
  readonly #callers = new Map<Leaf, unknown>();

  constructor(traces: readonly Trace[]) {
    this.traces = traces;
  }

  /** Later steps use the ids, texts and caller of `now` in place of those of the step at `at`. */
  substitute(at: number, now: Trace): void {
    this.#counterparts.set(at, now);
    const { drawn } = this.traces[at]!;
    if (drawn === undefined || now.drawn === undefined) return;
    const [before, after] = [drawn.call.caller, now.drawn.call.caller];
    if (before && after && !this.#callers.has(idOfCaller(before)))
      this.#callers.set(idOfCaller(before), after);
    for (const { field, value } of drawn.free) {
      if (typeof value !== 'string') continue;
      const others = now.drawn.free.filter((one) => one.field === field);
      if (others.length === 1) this.#texts.set(placeOf(value, field.name), others[0]!.value);
    }
  }

  /** The result may be invalid. Only free values are replaced, so enums and examples stay. */
  callAt(at: number): DrawnCall {
    const { call, free: old } = this.traces[at]!.drawn!;
    const free = old.map((one) => {
      const { name } = one.field;
      const value =
        this.#idFor(at, one.value, name) ??
        (typeof one.value === 'string' ? this.#texts.get(placeOf(one.value, name)) : undefined);
      return value !== undefined && one.domain.fits(value) ? { ...one, value } : one;
    });
    const input = mapLeaves(
      call.input,
      '',
      (leaf, name) =>
        free[old.findIndex(({ value, field }) => value === leaf && field.name === name)]?.value ??
        leaf,
    );
    const caller =
      call.caller &&
      (this.#callers.get(idOfCaller(call.caller)) ??
        mapLeaves(
          call.caller,
          '',
          (leaf, name) => this.#idFor(at, leaf, `caller.${name}`) ?? leaf,
        ));
    return { call: { f: call.f, input, caller }, free };
  }

  effectAt(at: number): EffectStep {
    const step = this.traces[at]!.taken.step as EffectStep;
    return { ...step, effect: String(this.#idFor(at, step.effect, 'effect')) };
  }

  #idFor(at: number, leaf: Leaf, field: string): Leaf | undefined {
    const { references } = links.getOrInsertComputed(this.traces, linked)[at]!;
    const origin = references.size === 0 ? undefined : references.get(placeOf(leaf, field));
    const maker = origin && this.#counterparts.get(origin.step);
    return maker && productsOf(maker.taken).get(origin.label)?.value;
  }
}
