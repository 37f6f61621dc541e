/** Tests a live query whose rows change, optionally while its client writes to other rows. */
import { setTimeout as wait } from 'node:timers/promises';
import { pick, sizeAmong } from './draw.ts';
import type { TablesConnection } from './targets.ts';
import { check, type DrawTask, textOf } from './task.ts';

export const liveQuery: DrawTask<TablesConnection> = () => {
  const size = sizeAmong([10, 5000, 100_000], [400_000, 900_000]);
  const isOwn = Math.random() < 0.5;
  const changes = pick(isOwn ? [1, 2] : [1, 5, 20]);
  const pause = pick([null, 100, 300]);
  const writer = isOwn ? 'its own' : 'another';
  const beside = pause === null ? '' : `, beside a command every ${pause} ms`;
  return {
    title: `a live query of ${size} bytes with ${changes} changes by ${writer} client${beside}`,
    cost: {
      written: size,
      largest: size,
      read: (changes + 1) * size,
      messages: 2 * changes,
      steps: changes + 6,
    },
    isElastic: pause !== null,
    async run({ connection, open }) {
      const writing = isOwn ? connection : await open();
      await connection.put('live/a', '0');
      await connection.put('live/b', textOf(size));
      const results = connection.live('live/')[Symbol.asyncIterator]();
      let shown = 0;
      let isOver = false;

      const next = async (): Promise<void> => {
        const { done, value } = await results.next();
        check(done !== true, 'the live query ended although nobody had cancelled it');
        check(value[1] === textOf(size), 'a result of the live query lacks a row');
        check(
          Number(value[0]) >= shown,
          `the live query showed change ${value[0]} after the newer change ${shown}`,
        );
        shown = Number(value[0]);
      };
      const follow = async (): Promise<void> => {
        while (shown < changes) await next();
        isOver = true;
      };
      const change = async (): Promise<void> => {
        for (let at = 1; at <= changes; at += 1) await writing.put('live/a', `${at}`);
      };
      const keepWriting = async (): Promise<void> => {
        for (let at = 0; pause !== null && !isOver; at += 1)
          await Promise.all([connection.put('other', `${at}`), wait(pause)]);
      };

      await next();
      await Promise.all([follow(), change(), keepWriting()]);
      await results.return?.();
    },
  };
};
