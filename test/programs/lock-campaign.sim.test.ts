/** Proves: the seeds of test/locks that `npm run fuzz` runs pass, and find bugs in the client's locks. */
import path from 'node:path';
import { program } from 'seedraft/programs';
import { expect, test } from 'vitest';
import members from '../../packages/chaos/src/members/config.ts';
import locks from '../locks/seedraft.config.ts';
import { PROGRAMS } from '../mutants/planted/programs.ts';
import { ROOT } from '../mutants/root.ts';
import { membersWithAnyOf } from './planted-members.ts';

const SEEDS = [1, 2, 3];
const BUGS = [
  {
    id: 'LOCK-RENEWED-LATE',
    file: 'packages/client/src/lock.ts',
    find: '    if (now >= this.#renewAt) {',
    replace:
      '    if (now >= this.#renewAt) {\n      this.#renewAt = Infinity;\n    } else if (now < 0) {',
    rule: 'a holder that reaches the cluster keeps its lock',
  },
  {
    id: 'LOCK-QUEUE-SHUFFLED',
    file: 'packages/client/src/lock-queue.ts',
    find: 'descending(answer.index)',
    replace: 'descending(-answer.index * 1024)',
    rule: 'waiters are served in the order of their arrival',
  },
  {
    id: 'LOCK-RELEASE-UNSEEN',
    file: 'packages/client/src/acquire.ts',
    find: '        if (item === null) return;',
    replace: '        if (item === undefined) return;',
    rule: 'a free lock is handed over at once, or a ttl after a crash',
  },
  PROGRAMS.find(({ id }) => id === 'LOCK-RETURNED-LOST'),
];

const play = membersWithAnyOf(BUGS, path.join(ROOT, 'test/locks/locker.ts'));
// The bundle with the planted bugs has the name of the members' client.
const locker = program(members.client, { instances: locks.programs.locker.instances });
const config = { ...locks, programs: { ...locks.programs, locker } };
const run = async (bug, seed) => (await play(bug, locks.scenarios[0], seed, config)).result;

test('the correct client passes', async () => {
  const result = await run('none', 1);
  expect(result).toMatchObject({ verdict: 'pass', sentence: null });
});

test.each(BUGS)('$id breaks its rule', async ({ id, rule }) => {
  let broken;
  for (const seed of SEEDS) if (broken !== rule) broken = (await run(id, seed)).rule;
  expect(broken).toBe(rule);
});
