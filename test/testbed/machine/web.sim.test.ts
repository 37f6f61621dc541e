/**
 * Proves that simulated clients call public operations and those of the server as real ones can,
 * and that the reference notices a wrong count and a wrong multi-index.
 */
import { defineMachine, table } from 'seedraft';
import { expect, onTestFinished, test, vi } from 'vitest';
import { z } from 'zod';
import { Executor } from '../../../packages/machine/src/index.ts';
import { Leaf } from '../../../packages/machine/src/tables/rows/leaf.ts';
import { TableRows } from '../../../packages/machine/src/tables/transactions/table-rows.ts';
import { CHANGING } from '../../machine/table-scenarios.ts';
import { simulate } from '../../tools/struck.ts';

const id = z.int().min(1).max(30);
const tag = z.enum(['a', 'b', 'c', 'd']);
const machine = defineMachine({
  state: () => ({ posts: table().multiIndex('tag', (tags) => tags) }),
  caller: { schema: z.object({ id }), fromToken() {} },
  commands: {
    post: {
      input: z.object({ id, tags: z.array(tag).max(4) }),
      run: ({ posts }, { id, tags }) => posts.set(id, tags).by.tag.count({ to: 'c' }),
    },
    remove: { access: 'server', input: id, run: ({ posts }, id) => posts.delete(id) },
  },
  queries: {
    tagged: {
      access: 'public',
      input: tag,
      run: ({ posts: { by } }, one) => [
        by.tag.count(one),
        by.tag.getKey(one),
        [...by.tag.indexKeys()],
      ],
    },
    later: {
      access: 'server',
      input: id,
      run: ({ posts }, from) => posts.count({ from, limit: 5 }),
    },
  },
});
const BRIEF = { name: 'brief', cluster: { voters: 1 }, workload: { rate: 100, for: '1s' } };

/** `change` gets the result of each call of the method, and its arguments. */
function intercept({ prototype }, method, change) {
  const original = prototype[method];
  const spy = vi.spyOn(prototype, method).mockImplementation(function (...given) {
    return change(original.apply(this, given), ...given);
  });
  onTestFinished(() => spy.mockRestore());
}

test('each operation gets the callers that it can have, while leaders change', () => {
  const seen = new Set();
  intercept(Executor, 'run', (outcome, { name, call }) => {
    if (['remove', 'tagged', 'later'].includes(name))
      seen.add(`${name} ${call?.caller ? 'with' : 'without'}`);
    return outcome;
  });
  const results = [1, 2].map((seed) => simulate({ machine }, CHANGING, seed));
  for (const result of results) expect(result).toMatchObject({ verdict: 'pass', sentence: null });
  expect(results.some(({ rules }) => rules.S32 > 0)).toBe(true);
  const workload = () => ({ next: () => ({ f: 'remove', input: 1 }) });
  expect(simulate({ machine, workload }, BRIEF, 1).verdict).toBe('pass');
  expect([...seen].sort()).toEqual([
    'later without',
    'remove without',
    'tagged with',
    'tagged without',
  ]);
});

test("a workload cannot give the server's operation a caller", () => {
  const workload = () => ({ next: () => ({ f: 'remove', input: 1, caller: { id: 1 } }) });
  expect(simulate({ machine, workload }, BRIEF, 1).reason).toContain('leave its caller out');
});

test('a leaf that counts too few is noticed', () => {
  intercept(Leaf, 'count', ({ count, next }) => ({ count: Math.min(count, 3), next }));
  expect(simulate({ machine }, BRIEF, 1).verdict).toBe('violation');
});

test('a row that lacks one of its entries is noticed', () => {
  intercept(TableRows, 'entriesOf', (entries) => entries.slice(0, 1));
  expect(simulate({ machine }, BRIEF, 1).sentence).toContain('posts.tag[]');
});
