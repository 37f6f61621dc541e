/**
 * A newer snapshot interrupts a restore only if it arrives within a few reads of the disk, which
 * few runs achieve. So every second streamed restore of a run follows half of an earlier one.
 */
import { decodeOrThrow, encode } from '../../../packages/codec/src/index.ts';
import { RestoreSteps, type StateMachine } from '../../../packages/replica/src/index.ts';

export class InterruptedRestores {
  #restores = 0;
  /** The chunks of the latest restore that had any. They are encoded, since a class may change them. */
  #earlier: readonly Uint8Array[] = [];

  /** Begins a restore and abandons it, if that is due. */
  interruptIfDue(machine: Pick<StateMachine, 'restore'>): void {
    const earlier = this.#earlier;
    if (earlier.length === 0 || this.#restores++ % 2 === 1) return;
    const steps = new RestoreSteps(machine);
    for (const chunk of earlier.slice(0, Math.ceil(earlier.length / 2)))
      steps.take(decodeOrThrow(chunk));
    steps.abandon();
  }

  /** Passes chunks on, and keeps them for a later interruption. */
  recording(chunks: Iterable<unknown>): Iterable<unknown> {
    const source = chunks[Symbol.iterator]();
    const taken: Uint8Array[] = [];
    const recorder = {
      next: (): IteratorResult<unknown> => {
        const chunk = source.next();
        if (chunk.done) return chunk;
        taken.push(encode(chunk.value));
        this.#earlier = taken;
        return chunk;
      },
      [Symbol.iterator]: () => recorder,
    };
    return recorder;
  }
}
