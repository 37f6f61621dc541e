/**
 * A FIFO queue. Its operations, as input -> output:
 * - enqueue: the element -> ignored
 * - dequeue: ignored -> the element, or null if the queue was empty
 */
import type { Model } from '../history.ts';
import { type Box, defineModel } from './define.ts';
import { orderOfQueue } from './queue-order.ts';

/** A queue: enqueue, dequeue. */
export function queue(initial: readonly unknown[] = []): Model<Box<readonly unknown[]>> {
  const model = defineModel<readonly unknown[]>({
    name: 'queue',
    initial,
    operations: {
      enqueue: {
        silent: true,
        apply: (items, item: unknown) => ({ state: [...items, item], output: null }),
      },
      dequeue: {
        readOnly: (output) => output === null,
        apply: ([first, ...rest]) => ({ state: rest, output: first }),
        show: () => '',
      },
    },
  });
  return {
    ...model,
    shortcut(operations) {
      // A model that was built from this one may have other rules.
      const isPlain = this.step === model.step && this.initial === model.initial;
      return isPlain && initial.length === 0 ? orderOfQueue(operations) : null;
    },
  };
}
