/** Proves with a scripted member that a leader's task runs once in each term in which it leads. */
import { expect, test } from 'vitest';
import { whileLeader } from '../../packages/server/src/leader-task.ts';
import { until } from '../tools/until.ts';

function scripted() {
  const status = { role: 'follower', term: 1, lastIndex: 1, appliedIndex: 1 };
  const listeners = [];
  const node = { status: () => status, onChange: (notify) => listeners.push(notify) };
  const runs = [];
  whileLeader(node, (signal, term) => runs.push({ signal, term }));
  const become = (role, term) => {
    Object.assign(status, { role, term });
    for (const notify of listeners) notify(role);
  };
  return { node, runs, become };
}

test('a member that is elected again starts its task again, and a change of members does not', async () => {
  const { runs, become } = scripted();
  become('leader', 2);
  await until('the first run', () => runs.length > 0);
  become('leader', 2);
  become('follower', 3);
  become('leader', 4);
  await until('the second run', () => runs.length > 1);
  expect(runs).toMatchObject([
    { term: 2, signal: { aborted: true } },
    { term: 4, signal: { aborted: false } },
  ]);
});

test('a task ends while the state is wrong, and starts again once it is sound', async () => {
  const { node, runs, become } = scripted();
  become('leader', 2);
  await until('the first run', () => runs.length > 0);
  let checks = 0;
  let isWrong = true;
  Object.defineProperty(node, 'isStateWrong', { get: () => ++checks > 0 && isWrong });
  become('leader', 2);
  await until('several checks', () => checks > 3);
  expect(runs).toMatchObject([{ signal: { aborted: true } }]);
  isWrong = false;
  await until('the second run', () => runs.length > 1);
  expect(runs[1]).toMatchObject({ term: 2, signal: { aborted: false } });
});
