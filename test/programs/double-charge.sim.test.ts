/**
 * Runs a shop with a bank that hangs. Proves: an order is charged twice, unless the bank is
 * idempotent.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { loadConfig } from 'seedraft';
import { afterAll, expect, test } from 'vitest';
import { runInProcess } from '../tools/in-process.ts';
import { simulate } from '../tools/struck.ts';
import { TempProject } from '../tools/temp-project.ts';

const folder = new TempProject('test/programs/shop');
afterAll(() => folder.remove());
const seedraft = (...words) => runInProcess({ cwd: folder.path }, ...words);

const faults = [
  { at: '1ms', 'clock-step': 'shop-1', by: '1ms' },
  // Before any order is through, so that no client waits for a bill instead.
  { at: '10ms', hang: 'bank-1', for: '1700ms' },
];
const scenario = { name: 'hang', workload: { for: '2s', clients: 2, rate: 20 }, faults };
writeFileSync(path.join(folder.path, 'hang.json'), JSON.stringify(scenario));

test('a double charge is found, shrunk to one fault, and explained', async () => {
  const found = await seedraft('fuzz', 'hang.json', '--seeds', '2..2');
  expect(found.stdout).toMatch(/^FAIL order \d-\d+ was charged 2 times/m);
  expect(found.code).toBe(10);

  // A number of runs, unlike the default time limit, gives the same result on a busy machine.
  const small = await seedraft('shrink', 'runs/hang-seed-2', '--runs', '15', '--for', '1h');
  expect(small.stdout).toMatch(/3 hosts, \d clients?, 1 fault/);
  const [, shrunk = ''] = /Replay it: +npx seedraft replay (\S+shrunk)/.exec(small.stdout) ?? [];
  const { paragraph, steps } = JSON.parse((await seedraft('explain', shrunk, '--json')).stdout);
  const story = steps.map(({ why }) => why).join('\n');
  const [, order] = /order (\S+) was charged/.exec(paragraph)!;
  expect(story).toMatch(new RegExp(`client-\\d begins operation \\d+ \\(order "${order}"`));
  expect(story).toContain('hang: bank-1 hangs');
  const requests = [...story.matchAll(/bank-1 receives POST \/charges\/(\S+) from shop-\d/g)];
  expect(requests.map(([, charged]) => charged)).toEqual([order, order]);
  expect(
    readFileSync(path.join(folder.path, path.dirname(shrunk), 'report.html'), 'utf8'),
  ).toContain('seedraft-report');
});

test('the bank charges twice, and once it is fixed, once', async () => {
  const load = () => loadConfig(path.join(folder.path, 'seedraft.config.ts'));
  expect(simulate(await load(), scenario, 2).sentence).toMatch(/^order \S+ was charged 2 times/);

  const fixed = '  if (!charges.has(order)) charges.set(order, [4200]);';
  const bank = path.join(folder.path, 'bank.js');
  const text = readFileSync(bank, 'utf8');
  writeFileSync(bank, text.replace(/^ {2}charges\.set\(.*$/m, fixed));
  expect(readFileSync(bank, 'utf8')).not.toBe(text);
  expect(simulate(await load(), scenario, 2)).toMatchObject({
    verdict: 'pass',
    faults: { hang: 1 },
  });
});
