/**
 * Runs the box offices as their README does. Proves: members embedded in web servers sell each seat
 * once, and a seed finds the stale read.
 */
import { afterAll, expect, test } from 'vitest';
import { TempProject } from '../tools/temp-project.ts';

const folder = new TempProject('examples/seats');
afterAll(() => folder.remove());

test('a seat that was sold is offered again only by stale reads', async () => {
  const { code, text } = await folder.seedraft(['fuzz', '--seeds', '3..4']);
  expect(text).toContain('PASS no rule was violated; 2 runs, ');
  expect(code).toBe(0);
  const stale = await folder.seedraft(['fuzz', '--seeds', '3..4'], { READS: 'stale' });
  expect(stale.text).toMatch(/^FAIL seat \d+ was sold to guest-\d, and then/m);
  expect(stale.code).toBe(10);
});
