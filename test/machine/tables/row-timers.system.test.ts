/** Proves on a real member that the problem names a failing row, but not on the port without a token. */
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { freeAddress, startMember } from '../../tools/members.ts';

const machine = defineMachine({
  state: () => ({ jobs: table().index('due', ({ at }) => at) }),
  commands: {
    fill({ jobs }, _, { time }) {
      jobs.set('a secret', { at: time, rule: '{' }).set('b', { at: time, rule: '{}' });
    },
    repair: ({ jobs }) => void Object.assign(jobs.get('a secret'), { rule: '{}' }),
  },
  queries: { left: ({ jobs }) => [...jobs.keys()] },
  timers: {
    work: {
      table: 'jobs',
      index: 'due',
      run: ({ jobs }, { key, row }) => void (JSON.parse(row.rule) && jobs.delete(key)),
    },
  },
});

test('the problem of a batch that fails points to the other form', async () => {
  const batch = defineMachine({
    state: () => ({ jobs: table() }),
    commands: { fill: ({ jobs }) => void jobs.set(1, '{') },
    timers: {
      work: {
        at: ({ jobs }) => (jobs.size > 0 ? 0 : undefined),
        run: ({ jobs }) => JSON.parse(jobs.get(1)),
      },
    },
  });
  const node = await startMember({ machine: batch });
  await node.commands.fill();
  await expect
    .poll(() => node.status().problems.find(({ code }) => code === 'TIMER_FAILS')?.sentence)
    .toMatch(/let it run row by row.*tables\.md#timers/);
});

test('a failing row is named to operators, until it is repaired', async () => {
  const httpAddress = await freeAddress();
  const node = await startMember({ machine, httpAddress });
  await node.commands.fill();
  expect(await node.queries.left()).toEqual(['a secret']);
  const problems = () => node.status().problems.filter(({ code }) => code === 'TIMER_FAILS');
  expect(problems()).toMatchObject([{ subject: 'work', rowKey: '"a secret"' }]);
  for (const page of ['status', 'cluster', 'readyz', '']) {
    const text = await (await fetch(`http://${httpAddress}/${page}`)).text();
    expect(text).toContain('fails for some rows');
    expect(text).not.toContain('a secret');
  }

  await node.commands.repair();
  await expect.poll(problems).toEqual([]);
  // The problem ends when the leader has run the row, which is before the commit.
  await expect.poll(() => node.queries.left()).toEqual([]);
});
