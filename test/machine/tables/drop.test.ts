/** Proves that a removed table is deleted in bounded steps, each of which a rollback can follow. */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { dropRequest } from '../../../packages/machine/src/index.ts';
import { Alone, handlers } from './alone.ts';

const define = (state) =>
  defineMachine({
    state,
    commands: handlers({
      fill({ drafts }, count) {
        for (let n = 0; n < count; n += 1) drafts.set(n, `title ${n}`);
      },
    }),
    queries: handlers({ sizes: ({ drafts }) => [drafts.size, [...drafts.by.title.keys()].length] }),
  });
const without = define(() => ({ notes: table().set(1, 'kept') }));
const withDrafts = define(() => ({
  notes: table().set(1, 'kept'),
  drafts: table().unique('title', (title) => title),
}));
const DROP = dropRequest('drafts');

test('nothing is left of a dropped table, even in a full state', () => {
  const [alone, fresh] = [new Alone(withDrafts), new Alone(without)];
  fresh.tick();
  alone.command('fill', 600);
  alone.restart(without);
  alone.isFull = true;
  expect(alone.send(DROP)).toEqual({ deleted: 500, left: 100 });

  alone.restart(withDrafts);
  expect(alone.send(DROP).details).toContain('still declares the table drafts');
  expect(alone.query('sizes')).toEqual([100, 100]);

  alone.restart(without);
  expect(alone.evaluate([DROP, DROP])).toMatchObject([
    [{ deleted: 100, left: 0 }, { details: 'there is no table drafts' }],
  ]);
  alone.apply();
  expect(alone.machine.rows.sum).toEqual(fresh.machine.rows.sum);
});

test("only an admin's request drops a table", () => {
  const alone = new Alone(withDrafts);
  alone.command('fill', 1);
  alone.restart(without);
  expect(alone.machine.evaluation.senderOf(DROP)).toBe('admin');
  expect(alone.send({ drop: 'drafts' })).toHaveProperty('rejected');
  expect(alone.send(DROP)).toEqual({ deleted: 1, left: 0 });
});
