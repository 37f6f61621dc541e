/**
 * A FIFO queue. Its operations, as input -> output:
 * - enqueue: the element -> ignored
 * - dequeue: ignored -> the element, or null if the queue was empty
 */
import type { Model } from '../history.ts';
import { type Box, defineModel } from './define.ts';

/** A queue: enqueue, dequeue. */
export function queue(initial: readonly unknown[] = []): Model<Box<readonly unknown[]>> {
  return defineModel<readonly unknown[]>({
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
}
