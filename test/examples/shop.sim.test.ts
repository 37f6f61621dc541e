/**
 * Runs the shop as its README does. Proves: fuzzing finds the double charge, shrinking leaves one
 * fault, `explain` names the requests, and the fixed bank passes.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { TempProject } from '../tools/temp-project.ts';

const folder = new TempProject('examples/shop');
afterAll(() => folder.remove());

test('a double charge is found, shrunk to one fault, and explained', async () => {
  const found = await folder.seedraft(['fuzz', '--seeds', '2..2']);
  expect(found.text).toMatch(/^FAIL order \d-\d+ was charged 2 times/m);
  expect(found.code).toBe(10);

  // A number of runs, unlike the default time limit, gives the same result on a busy machine.
  const small = await folder.seedraft([
    'shrink',
    'runs/swarm-seed-2',
    '--runs',
    '30',
    '--for',
    '1h',
  ]);
  expect(small.text).toMatch(/3 machines, \d clients?, 1 fault/);
  const [, shrunk = ''] = /Replay it: +npx seedraft replay (\S+shrunk)/.exec(small.text) ?? [];
  const { text } = await folder.seedraft(['explain', shrunk, '--verbose']);
  const output = text.replace(/\s+/g, ' ');
  expect(output).toMatch(/4 machines\. At .* client-\d begins operation \d+ \(order/);
  expect(output.match(/bank-1 receives POST \/charges\/\S+ from shop-\d/g)?.length).toBeGreaterThan(
    1,
  );
  expect(
    readFileSync(path.join(folder.path, path.dirname(shrunk), 'report.html'), 'utf8'),
  ).toContain('seedraft-report');
});

test('the fixed bank charges once', async () => {
  const readme = readFileSync(path.join(folder.path, 'README.md'), 'utf8');
  const [, mended = ''] = /```js\n(.*)\n```/.exec(readme) ?? [];
  const bank = path.join(folder.path, 'bank.js');
  const text = readFileSync(bank, 'utf8');
  writeFileSync(bank, text.replace(/^ {2}charges\.set\(.*$/m, mended));
  expect(readFileSync(bank, 'utf8')).not.toBe(text);
  expect((await folder.seedraft(['fuzz', '--seeds', '6'])).code).toBe(0);
});
