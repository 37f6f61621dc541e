/** Proves that an explanation keeps the stale read and the write among an ORM's other reads. */

import { expect, test } from 'vitest';
import { relevantPast } from '../../../sim/src/index.ts';
import { recorderOf } from '../recorded.ts';
import { hasServer } from './installed.ts';

test.skipIf(!hasServer('postgres')).each([
  ['in a transaction', 'block'],
  ['outside of one', 'single'],
])('a lost update %s is told with its gaps', async (_, name) => {
  const { play } = await recorderOf(`servers/cart/${name}.config.js`);
  const { recording } = play({ workload: { for: '1s', clients: 2, rate: 200 } });
  const story = relevantPast(recording)
    .steps.map(({ why }) => why)
    .join('\n');
  const parts = [
    /other reads are left out/,
    /SELECT "Line"."quantity", .*… FROM "public"."cart_line" "Line" WHERE id = 1 → \(0, /,
    /(6|12) other reads are left out/,
    /UPDATE cart_line SET quantity = 1/,
    /(6|12) other reads are left out/,
  ];
  expect(story).toMatch(new RegExp(parts.map(({ source }) => source).join('[^]*')));
  expect(story.match(/UPDATE cart_line/g)).toHaveLength(2);
});
