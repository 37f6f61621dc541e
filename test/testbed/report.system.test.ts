/**
 * Proves where `seedraft report` and failing runs write their pages, what they print about them,
 * and what is refused.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { inflateRawSync } from 'node:zlib';
import { afterAll, expect, test } from 'vitest';
import type { PackedReport, Report } from '../../packages/viewer/src/index.ts';
import { unpackRecording } from '../../sim/src/index.ts';
import { runInProcess } from '../tools/in-process.ts';

const place = mkdtempSync(path.join(tmpdir(), 'seedraft-report-'));
afterAll(() => rmSync(place, { recursive: true }));

const seedraft = (...words: string[]) => runInProcess({ cwd: place }, ...words);

/** What a page carries. */
function reportIn(file: string): Report {
  const html = readFileSync(path.join(place, file), 'utf8');
  const [, data = ''] = /id="seedraft-report">([^<]*)</.exec(html) ?? [];
  const packed: PackedReport = JSON.parse(inflateRawSync(Buffer.from(data, 'base64')).toString());
  const runs = packed.runs.map((run) => ({ ...run, recording: unpackRecording(run.recording) }));
  return { ...packed, runs };
}

// A rule that is not broken is a failure where one was expected.
const STORY = `name: never
story: What is expected does not come.
cluster: { voters: 3 }
workload: { for: 300ms, rate: 20 }
liveness: false
expect: violation S1
`;

writeFileSync(path.join(place, 'never.yaml'), STORY);

test('a failing run leaves a page in its folder, and report draws it again', async () => {
  const failed = await seedraft('run', 'never.yaml', '--seed', '1');
  const file = 'runs/never-seed-1/report.html';
  expect(failed.stdout).toContain(`See it:     ${file}`);
  const [run] = reportIn(file).runs;
  expect(run?.name).toBe('raw');
  expect(run?.replay).toContain('replay runs/never-seed-1');
  rmSync(path.join(place, file));

  const drawn = await seedraft('report', 'runs/never-seed-1', '--json');
  expect(drawn.code).toBe(0);
  const reported = JSON.parse(drawn.stdout);
  expect(reported).toMatchObject({ file, runs: [{ name: 'raw', seed: '1' }] });
  expect(reported.bytes).toBeLessThan(1_000_000);
  expect(reportIn(file).runs[0]?.recording.events.length).toBe(reported.runs[0].events);
});

test('a scenario and a seed are drawn too, to the file that was named', async () => {
  const drawn = await seedraft('report', 'never.yaml', '--seed', '2', '--out', 'page.html');
  expect(drawn.stdout).toMatch(/^page\.html \(\d+ kB\): raw \d+ events\n/);
  expect(reportIn('page.html').runs[0]?.recording.header.seed).toBe('2');
});

test.each([
  [['report', 'never.yaml'], /To draw a run of a scenario, add its seed, such as --seed 17/],
  [['report', 'never.yaml', '--seed', '1', '--out', 'no/such/page.html'], /does not exist/],
])('%s is refused', async (words, why) => {
  const refused = await seedraft(...words);
  expect(refused.code).toBe(64);
  expect(refused.stderr).toMatch(why);
  expect(existsSync(path.join(place, 'no'))).toBe(false);
});
