/** Proves: the simulated LevelDB answers like the real one, for any writes and queries. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { ClassicLevel } from 'classic-level';
import fc from 'fast-check';
import { afterAll, expect, test } from 'vitest';
import { simulated } from './simulated.ts';

const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-level-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const key = fc.constantFrom('a', 'b', 'ba', 'é', 'zz', '!x!a');
const value = fc.string({ maxLength: 40 });
const range = fc.record(
  {
    gt: key,
    gte: key,
    lt: key,
    lte: key,
    reverse: fc.boolean(),
    limit: fc.integer({ min: -1, max: 4 }),
  },
  { requiredKeys: [] },
);
const step = fc.oneof(
  fc.record({ do: fc.constant('put'), key, value }),
  fc.record({ do: fc.constant('del'), key }),
  fc.record({
    do: fc.constant('batch'),
    changes: fc.array(
      fc.oneof(
        fc.record({ type: fc.constant('put'), key, value }),
        fc.record({ type: fc.constant('del'), key }),
      ),
    ),
  }),
  fc.record({ do: fc.constant('clear'), range }),
  fc.record({ do: fc.constant('freeze') }),
  fc.record({ do: fc.constant('sublevel'), key, value }),
  fc.record({ do: fc.constantFrom('iterator', 'keys', 'values'), range, isFrozen: fc.boolean() }),
  fc.record({ do: fc.constant('get'), key, isFrozen: fc.boolean() }),
  fc.record({ do: fc.constant('seek'), key, reverse: fc.boolean() }),
  fc.record({ do: fc.constant('reopen') }),
);

/** Runs the steps, and returns what a program would observe. */
async function observe(Level, location, steps): Promise<unknown[]> {
  const seen: unknown[] = [];
  const level = new Level(location);
  let frozen;
  for (const one of steps) {
    const at = one.isFrozen && frozen !== undefined ? { snapshot: frozen } : {};
    if (one.do === 'put') await level.put(one.key, one.value);
    else if (one.do === 'del') await level.del(one.key);
    else if (one.do === 'batch') await level.batch(one.changes, { sync: true });
    else if (one.do === 'clear') await level.clear(one.range);
    else if (one.do === 'sublevel') await level.sublevel('x').put(one.key, one.value);
    else if (one.do === 'freeze') {
      await level.open();
      await frozen?.close();
      frozen = level.snapshot();
    } else if (one.do === 'get') {
      seen.push(await level.get(one.key, at), await level.has(one.key), level.getSync(one.key));
      seen.push(await level.getMany([one.key, 'b'], at));
    } else if (one.do === 'seek') {
      const iterator = level.iterator({ reverse: one.reverse });
      iterator.seek(one.key);
      seen.push(await iterator.next(), await iterator.nextv(2));
      await iterator.close();
    } else if (one.do === 'reopen') {
      frozen = undefined;
      await level.close();
      await level.open();
    } else seen.push(await level[one.do]({ ...one.range, ...at }).all());
  }
  await level.close();
  return seen;
}

test('the simulated and the real LevelDB give the same results', async () => {
  let runs = 0;
  const property = fc.asyncProperty(fc.array(step, { maxLength: 30 }), async (steps) => {
    runs += 1;
    const real = await observe(ClassicLevel, path.join(folder, `${runs}`), steps);
    const { results } = await simulated([
      (load) =>
        observe((load('classic-level') as { ClassicLevel: unknown }).ClassicLevel, '/db', steps),
    ]);
    expect(results[0]).toEqual(real);
  });
  await fc.assert(property, { numRuns: 100, seed: 1 });
}, 120_000);
