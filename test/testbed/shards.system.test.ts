/**
 * Proves: however a campaign is cut into shards, their merge has the verdict of the whole, and it
 * never passes without all of them. Real campaigns are recorded once, and their records are mixed.
 */
import { appendFileSync, readFileSync } from 'node:fs';
import path from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, test } from 'vitest';
import { judge } from '../../packages/testbed/src/corpus/judge.ts';
import { parseLine } from '../../packages/testbed/src/corpus/line.ts';
import { campaignJson } from '../../packages/testbed/src/reporters/campaign-json.ts';
import { runInProcess } from '../tools/in-process.ts';
import { TempProject } from '../tools/temp-project.ts';
import { shareSimulatorThread } from '../tools/warm-thread.ts';

shareSimulatorThread();

const project = new TempProject('test/testbed/shards');
afterAll(() => project.remove());

const seedraft = (line: string, hasBug = false) =>
  runInProcess({ cwd: project.path, env: { HAS_BUG: `${Number(hasBug)}` } }, ...line.split(' '));

let files = 0;
async function fuzz(flags: string, hasBug = false, file = `${++files}.ndjson`) {
  const { stdout } = await seedraft(`fuzz ${flags} --workers 1 --json --results ${file}`, hasBug);
  const lines = readFileSync(path.join(project.path, file), 'utf8').trimEnd().split('\n');
  return { file, report: JSON.parse(stdout), records: lines.map(parseLine) };
}

const merged = (records) => campaignJson(judge(records, { scope: 'campaign', words: [] }));

/** What a shard leaves that is killed before its line `at`, or that is asked to stop there. */
function interrupted(records, at: number, isKilled: boolean) {
  const kept = records.slice(0, 2 + (at % (records.length - 2)));
  const end = records.at(-1);
  return isKilled ? kept : [...kept, { ...end, reason: 'interruption', failures: [] }];
}

const attempt = fc.record({ isWhole: fc.boolean(), at: fc.nat(), isKilled: fc.boolean() });
/** The attempts of each of two shards. A shard without any is dropped. */
const histories = fc.array(fc.array(attempt, { maxLength: 3 }), { minLength: 2, maxLength: 2 });

describe.each([
  ['the store', '--no-config short.yaml', '--no-config unmet.yaml'],
  ['tables', '--config tables.mjs brief.yaml'],
  ['a class', '--config class.mjs short.yaml'],
  ['a replayed definition', '--config replayed.mjs brief.yaml'],
  ['a protocol', '--config protocol.mjs calm.yaml'],
  ['a service', '--config service.mjs calm.yaml'],
])('the shards of %s', (_, sound, faulty = sound) => {
  test.each([false, true])('have one verdict, with a bug: %s', async (hasBug) => {
    const flags = `${hasBug ? faulty : sound} --seeds 2`;
    const whole = await fuzz(flags, hasBug);
    const shards = [];
    for (const shard of ['1/2', '2/2'])
      shards.push(await fuzz(`${flags} --shard ${shard}`, hasBug));
    const { exitCode, hash, findings } = whole.report;
    expect(exitCode).toBe(hasBug ? 10 : 0);
    expect(merged(whole.records)).toMatchObject({ exitCode, hash, verdict: whole.report.verdict });

    const mixes = histories.chain((all) => {
      const records = all.flatMap((attempts, index) =>
        attempts.flatMap(({ isWhole, at, isKilled }) =>
          isWhole ? shards[index].records : interrupted(shards[index].records, at, isKilled),
        ),
      );
      const isComplete = all.every((attempts) => attempts.some(({ isWhole }) => isWhole));
      const shuffled = fc.shuffledSubarray(records, { minLength: records.length });
      return fc.tuple(shuffled, fc.constant(isComplete));
    });
    await fc.assert(
      fc.property(mixes, ([records, isComplete]) => {
        fc.pre(records.length > 0);
        const report = merged(records);
        if (!isComplete) expect(report.exitCode).not.toBe(0);
        else if (!hasBug) expect(report).toMatchObject({ exitCode, hash });
        else {
          expect(report.exitCode).toBe(exitCode);
          expect(report.findings.map(({ name }) => name)).toContain(findings[0].name);
        }
      }),
    );
  });
});

test('every shard makes the search of the whole campaign, and stops at its finding', async () => {
  const { report } = await fuzz('--config replayed.mjs brief.yaml --seeds 4 --shard 2/2', true);
  expect(report).toMatchObject({
    runs: 0,
    failures: [{ seed: expect.stringMatching(/^1\+solo/) }],
  });
});

test('shards by time run different seeds, and the merge misses none of them', async () => {
  const flags = '--no-config short.yaml --root night --for 1ms --shard';
  const [one, two] = [await fuzz(`${flags} 1/2`), await fuzz(`${flags} 2/2`)];
  expect(merged([...one.records, ...two.records])).toMatchObject({
    exitCode: 0,
    seeds: '1..1,1000000001..1000000001',
  });
  expect(merged(one.records)).toMatchObject({ exitCode: 13, verdict: 'shard 2/2 has no results' });
  const random = await seedraft('fuzz --no-config --root random --shard 1/2 --results r.ndjson');
  expect(random).toMatchObject({ code: 64, stderr: expect.stringContaining('one new root') });
});

test('a scenario that is named twice has twice the seeds, in shards too', async () => {
  const flags = '--no-config unmet.yaml short.yaml unmet.yaml --seeds 2';
  const whole = await fuzz(flags);
  const [one, two] = [await fuzz(`${flags} --shard 1/2`), await fuzz(`${flags} --shard 2/2`)];
  for (const report of [whole.report, merged([...one.records, ...two.records])]) {
    expect(report).toMatchObject({
      hash: whole.report.hash,
      seeds: '1..2',
      scenarios: { short: { runs: 2 }, unmet: { runs: 4 } },
      failures: ['1', '2', '3', '4'].map((seed) => ({ scenario: 'unmet', seed })),
    });
  }
});

test('the results of two versions of a service are not merged', async () => {
  const flags = '--config service.mjs calm.yaml --seeds 2 --shard';
  const { file } = await fuzz(`${flags} 1/2`);
  appendFileSync(path.join(project.path, 'shop.js'), '// changed\n');
  await fuzz(`${flags} 2/2`, false, file);
  expect(await seedraft(`corpus merge ${file}`)).toMatchObject({
    code: 64,
    stderr: expect.stringContaining('two versions of shop.js'),
  });
});

test('the results of 0.10.0 still merge', async () => {
  const { code, stdout } = await seedraft('corpus merge 0.10.0.ndjson --seeds 3 --json');
  const { hash, runs, failed } = JSON.parse(stdout);
  expect([code, hash, runs, failed]).toEqual([10, 'aab19afab34cf0d2', 3, 3]);
});
