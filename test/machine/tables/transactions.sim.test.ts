/** Proves that a timer with a long or endless backlog does not block its machine. */
import { describe, expect, test } from 'vitest';
import { START } from './alone.ts';
import { aloneWith, expiring } from './alone-with.ts';

describe('timers', () => {
  test('a long backlog does not keep a command from running', () => {
    const alone = aloneWith(
      {},
      expiring(({ rows }) => {
        for (const key of rows.keys({ limit: 1100 })) rows.delete(key);
      }),
    );
    alone.command('fill', [0, 2300, START + 10]);
    alone.date += 10;
    expect([alone.command('fill', [5000, 1, Infinity]), alone.query('size')]).toEqual([
      undefined,
      1201,
    ]);
  });

  test('one that changes rows, but never its deadline, fails in the end', () => {
    const alone = aloneWith(
      {},
      { timers: { spin: { at: () => 0, run: (state) => state.total++ } } },
    );
    alone.settle();
    expect(alone.failures).toEqual([expect.stringContaining('stays due')]);
  });
});
