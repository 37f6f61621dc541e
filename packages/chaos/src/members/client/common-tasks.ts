/** The tasks that run on all three client libraries (targets.ts). */
import { setTimeout as wait } from 'node:timers/promises';
import { expose } from 'seedraft/programs';
import { openBackup } from '../../../../client/src/index.ts';
import { around, pick, sizeAmong } from './draw.ts';
import { CALL_TIMEOUT, CREDITS, endpointsAt, isClientError } from './targets.ts';
import { atOnce, check, type DrawTask, type Task, textOf } from './task.ts';

/** The limits of one batch of commands, and the initial size of a client's send window. */
const BATCH = { commands: 64, bytes: 64 * 1024 };
const FIRST_WINDOW = 256 * 1024;
/** The size of a backup in bytes, without the data that the round has written. */
const EMPTY_BACKUP = 10_000;

const store = (size: number): Task => ({
  title: `a value of ${size} bytes`,
  cost: { written: size, largest: size, steps: 2 },
  async run({ connection }) {
    await connection.put('value', textOf(size));
    if (size > FIRST_WINDOW) expose('isLargeValueStored', true);
  },
});

export const largeValue: DrawTask = ({ largest }) =>
  store(pick([largest, largest, 1_000_000, 200_000]));

export const value: DrawTask = ({ largest }) =>
  store(
    sizeAmong([10, 5000, ...around(BATCH.bytes, 1024)], [...around(FIRST_WINDOW, 1024), largest]),
  );

export const refusedValue: DrawTask = ({ tooLarge }) => ({
  title: `a value of ${tooLarge} bytes, which is too large`,
  cost: { written: tooLarge, largest: tooLarge, steps: 3 },
  async run({ connection }) {
    await connection.put('refused', textOf(tooLarge)).catch((error: unknown) => {
      if (!isClientError(error) || !/TOO_LARGE|LIMIT_EXCEEDED/.test(error.code)) throw error;
    });
    check(
      typeof (await connection.get('refused')) !== 'string',
      'the value was stored instead of being refused',
    );
  },
});

export const commands: DrawTask = ({ concurrency }) => {
  const count = sizeAmong([3, 10], [...around(BATCH.commands), ...around(CREDITS)]);
  const size = sizeAmong([10, 100], [2000, 20_000]);
  const steps = 2 + Math.ceil(count / concurrency);
  return {
    title: `${count} commands of ${size} bytes`,
    cost: { written: count * size, largest: size, read: size, messages: count, steps },
    async run({ connection }) {
      await atOnce(count, (at) => connection.put(`commands/${at}`, textOf(size, at)));
      const at = Math.floor(count * Math.random());
      check((await connection.get(`commands/${at}`)) === textOf(size, at), `write ${at} is lost`);
    },
  };
};

/**
 * A burst of reads. The replies to a large burst total either less or more than 32 MiB, to test
 * both sides of a member's limit on unsent replies per connection (`clientQueueBytes`).
 */
export const reads: DrawTask = ({ concurrency }) => {
  const count = sizeAmong([3, 20], [100, ...around(CREDITS)]);
  const total = count < 100 ? pick([100, 50_000, 1e6]) : pick([5000, 25e6, 42e6, 42e6]);
  const size = Math.ceil(total / count);
  const steps = 2 + Math.ceil(count / concurrency);
  return {
    title: `${count} reads of ${size} bytes`,
    cost: { written: size, largest: size, read: count * size, messages: count, steps },
    async run({ connection }) {
      const text = textOf(size);
      await connection.put('reads', text);
      await atOnce(count, async () =>
        check(
          (await connection.get('reads')) === text,
          'a read returned a value other than the one that was written',
        ),
      );
    },
  };
};

export const backup: DrawTask = ({ port }, written) => ({
  title: 'a backup',
  cost: { read: written + EMPTY_BACKUP, steps: 4 },
  async run() {
    await wait(500 * Math.random());
    const { chunks } = await openBackup({ endpoints: endpointsAt(port), timeout: CALL_TIMEOUT });
    let bytes = 0;
    for await (const chunk of chunks) bytes += chunk.length;
    check(bytes > 0, 'the backup is empty');
  },
});
