/**
 * The command, on the compiled code: exit codes, what goes to stdout and what to
 * stderr, one JSON object, the line that replays a failure, the same campaign with one worker and
 * several.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { BIN, type Exited, runProgram, runSeedraft } from '../../tools/command.ts';
import { runInProcess } from '../../tools/in-process.ts';
import { shareSimulatorThread } from '../../tools/warm-thread.ts';

shareSimulatorThread();

/** A folder whose name a shell would split. */
const place = mkdtempSync(path.join(tmpdir(), 'seedraft command '));
afterAll(() => rmSync(place, { recursive: true }));

const SHORT = 'workload: { for: 300ms }\nliveness: false\n';
writeFileSync(path.join(place, 'short.yaml'), `name: short\n${SHORT}`);
writeFileSync(path.join(place, 'other.yaml'), `name: other\nswarm: [network]\n${SHORT}`);
writeFileSync(path.join(place, 'wrong.yaml'), `name: wrong\nexpect: violation S1\n${SHORT}`);
writeFileSync(path.join(place, 'ghost.yaml'), 'name: g\nfaults:\n  - { at: 1s, crash: n9 }\n');

const here = { cwd: place };
const seedraft = (...args: string[]): Promise<Exited> => runInProcess(here, ...args);

/** Exactly one object, on one line. */
function objectOf({ stdout }: Exited): Record<string, unknown> {
  expect(stdout.trim().split('\n')).toHaveLength(1);
  return JSON.parse(stdout) as Record<string, unknown>;
}

describe('fuzz', () => {
  const fuzz = async (...args: string[]): Promise<Record<string, unknown>> => {
    const result = await seedraft('fuzz', '--json', ...args);
    expect([result.code, result.stderr]).toEqual([0, '']);
    return objectOf(result);
  };

  const both = ['short.yaml', 'other.yaml', '--seeds', '1..6'];

  test.each([
    [['cores.yaml'], 'bare cores'],
    [['cores.yaml', 'short.yaml'], 'the built-in key-value machine'],
  ])('says of %j that it tests %s', async (scenarios, subject) => {
    writeFileSync(path.join(place, 'cores.yaml'), `name: cores\nbare: true\n${SHORT}`);
    const { stderr } = await seedraft('fuzz', ...scenarios, '--seeds', '1', '--workers', '1');
    expect(stderr).toContain(`testing ${subject}: `);
  });

  test('counts bare cores apart, and their shards add up', async () => {
    const campaign = ['bare', 'short.yaml', '--seeds', '2', '--workers', '1'];
    const { hash, bare, events } = await fuzz(...campaign);
    expect(bare.clusters).toBeGreaterThan(20);
    expect(bare.events).toBeLessThan(events);
    for (const n of [1, 2])
      await fuzz(...campaign, '--shard', `${n}/2`, '--results', `bare-${n}.ndjson`);
    const merge = ['corpus', 'merge', 'bare-1.ndjson', 'bare-2.ndjson'];
    expect(objectOf(await seedraft(...merge, '--json'))).toMatchObject({ hash, bare });
    expect((await seedraft(...merge)).stdout).toContain(`Bare cores:  ${bare.clusters} clusters`);
  });

  test('is the same campaign on one worker and two, in any order, and as shards that are merged', async () => {
    const one = await fuzz(...both, '--workers', '1');
    expect(one).toMatchObject({
      hash: expect.stringMatching(/^[0-9a-f]{16}$/),
      seeds: '1..6',
      passed: 12,
      failed: 0,
      inconclusive: 0,
      events: expect.any(Number),
      eventsPerSecond: expect.any(Number),
      simulatedSeconds: expect.any(Number),
      wallSeconds: expect.any(Number),
      ops: expect.any(Number),
      faults: expect.any(Object),
      rules: expect.objectContaining({ S1: expect.any(Number), LIN: expect.any(Number) }),
      failures: [],
      ranTwice: 1,
    });
    const { wallSeconds: _w, eventsPerSecond: _e, workers: _n, ...same } = one;
    const two = await fuzz('--workers', '2', '--seeds', '1..6', 'other.yaml', 'short.yaml');
    expect(two).toMatchObject(same);
    const shards = [];
    for (const shard of ['1/2', '2/2']) {
      const flags = ['--shard', shard, '--workers', '1', '--results', `${shard[0]}.ndjson`];
      shards.push(await fuzz(...both, ...flags));
    }
    expect(shards.map(({ seeds }) => seeds)).toEqual(['1..3', '4..6']);
    const sum = shards.map(({ hash }) => BigInt(`0x${hash}`)).reduce((a, b) => a + b);
    expect(BigInt.asUintN(64, sum)).toBe(BigInt(`0x${one.hash}`));
    const files = ['2.ndjson', '1.ndjson', '--results', 'sum.ndjson'];
    const merged = await seedraft('corpus', 'merge', ...files, '--json');
    // The notes on scenarios are printed by each shard, since a merge does not read those files.
    const { warnings: _notes, ...total } = same;
    expect(objectOf(merged)).toMatchObject(total);
    expect(objectOf(await seedraft('corpus', 'merge', 'sum.ndjson', '--json'))).toMatchObject(
      total,
    );
    const written = readFileSync(path.join(place, 'sum.ndjson'), 'utf8');
    const over = await seedraft('corpus', 'merge', ...files);
    expect(over).toMatchObject({
      code: 64,
      stderr: expect.stringContaining('sum.ndjson cannot be written: it already exists'),
    });
    expect(readFileSync(path.join(place, 'sum.ndjson'), 'utf8')).toBe(written);
    const half = await seedraft('corpus', 'merge', '2.ndjson', '--seeds', '1..6');
    expect(half.code).toBe(13);
    expect(half.stdout).toContain('seeds 1..3 are in none of the files');
  });

  test('reports a failure with its rule, its folder and a command that replays it', async () => {
    const failed = await seedraft(
      'fuzz',
      'wrong.yaml',
      '--seeds',
      '1',
      '--workers',
      '1',
      '--verbose',
    );
    expect(failed.code).toBe(10);
    expect(failed.stdout).toContain('NOT AS EXPECTED: wrong, seed 1');
    expect(failed.stdout).toContain('EXPECT What the scenario expects: ');
    expect(readdirSync(path.join(place, 'runs'))).toEqual(['wrong-seed-1']);
    const [, line] = /^Replay it: +(.+)$/m.exec(failed.stdout) ?? [];
    const replayed = await runProgram('sh', ['-c', line ?? 'false'], here);
    expect(replayed.code).toBe(10);
    expect(replayed.stdout).toMatch(/replayed: hash [0-9a-f]{16} agrees over all \d+ events/);
    const json = await seedraft(
      'fuzz',
      'wrong.yaml',
      '--seeds',
      '1',
      '--workers',
      '1',
      '--json',
      '--out',
      '.',
    );
    const { failures } = objectOf(json) as { failures: object[] };
    expect(failures).toMatchObject([
      { scenario: 'wrong', seed: '1', rule: 'EXPECT', replay: expect.stringMatching(/ replay /) },
    ]);
  });

  test('an interruption gives what had finished, and exit 130', async () => {
    const child = spawn(
      process.execPath,
      [BIN, 'fuzz', 'short.yaml', '--seeds', '10000000', '--workers', '1'],
      {
        cwd: place,
      },
    );
    let stdout = '';
    child.stdout.on('data', (text) => {
      stdout += text;
    });
    // It says so once it listens to signals.
    child.stderr.once('data', () => child.kill('SIGINT'));
    const code = await new Promise((resolve) => child.once('close', resolve));
    expect(code).toBe(130);
    expect(stdout).toMatch(/; [\d,]+ runs?, /);
    expect(stdout).toContain('interrupted');
  });
});

describe('run and replay', () => {
  test('a kept run is replayed, and an edited one refused', async () => {
    const run = await seedraft('run', 'short.yaml', '--seed', 'a b', '--save', '--json');
    expect(run.code).toBe(0);
    const { folder, hash } = objectOf(run) as { folder: string; hash: string };
    expect(folder).toBe(path.join('runs', 'short-seed-a-b'));
    const replayed = objectOf(await seedraft('replay', folder, '--json'));
    expect(replayed).toMatchObject({ hash, agrees: true, verdict: 'pass' });
    writeFileSync(path.join(place, folder, 'choices.bin'), '');
    const refused = await seedraft('replay', folder, '--json');
    expect(refused.code).toBe(64);
    expect(refused.stderr).toContain('choices.bin (0 bytes) does not match');
    expect(objectOf(refused)).toMatchObject({
      exitCode: 64,
      error: expect.stringMatching(/choices/),
    });
  });

  test('a pipe that closes early changes nothing', async () => {
    const piped = `'${process.execPath}' '${BIN}' run short.yaml --seed 1 --trace | head -1`;
    const { code, stdout, stderr } = await runProgram('sh', ['-c', piped], here);
    expect([code, stderr]).toEqual([0, '']);
    expect(stdout).toMatch(/^#0 t=0\.000000 n1 boots/);
  });
});

test('a usage error names its location, exits with 64 and writes nothing', async () => {
  const before = readdirSync(place);
  const ghost = await seedraft('fuzz', 'ghost.yaml', '--seeds', '1', '--out', 'never');
  expect(ghost.code).toBe(64);
  expect(ghost.stderr).toContain('ghost.yaml:3:15: faults[0].target: there is no member n9');
  const unknown = await runSeedraft(here, 'fuz', '--json');
  expect([unknown.code, objectOf(unknown).exitCode]).toEqual([64, 64]);
  expect((await seedraft('kv', 'list')).stderr).toContain('(kv has: get, put, ');
  expect(readdirSync(place)).toEqual(before);
});

test('--help fits on one screen and begins with the main commands', async () => {
  const { code, stdout } = await seedraft('--help');
  expect(code).toBe(0);
  const lines = stdout.trimEnd().split('\n');
  expect(lines.length).toBeLessThanOrEqual(24);
  const first = lines.slice(lines.indexOf('Start here:') + 1, lines.indexOf('More commands:') - 1);
  const names = first.map((line) => line.trim().split(/ {2,}/)[0]);
  expect(names).toEqual(['init', 'fuzz', 'replay', 'explain', 'cluster up', 'serve', 'status']);
});

test('help of topics and commands', async () => {
  const topics: readonly [string, string[], string[]][] = [
    ['commands', ['debug ', 'completion '], ['fuzz ', 'serve ']],
    ['rules', ['S22  Bounds hold'], ['S1 ', 'LIN  Linearizability', 'L1 ']],
    ['faults', ['swizzle'], ['network:', 'clients:']],
    ['exit-codes', ['130  interrupted'], ['0 ', '70 ']],
    ['kv put', ['kv put [options] <key> <value>'], []],
  ];
  for (const [topic, parts, inOrder] of topics) {
    const { code, stdout: shown } = await seedraft('help', ...topic.split(' '));
    expect(code).toBe(0);
    for (const part of [...parts, ...inOrder]) expect(shown).toContain(part);
    const places = inOrder.map((part) => shown.indexOf(part));
    expect(places).toEqual([...places].sort((one, other) => one - other));
  }
});

test('help of an unknown topic names those that exist', async () => {
  const { code, stderr } = await seedraft('help', 'nothing');
  expect([code, stderr]).toEqual([64, expect.stringContaining('rules, faults, exit-codes')]);
});
