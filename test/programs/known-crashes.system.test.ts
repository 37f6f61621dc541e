/**
 * Proves that a known crash hides no later finding, that a pass names what it could not have found,
 * and that the explanation of such a run shows its cause.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { assertFixed, loadConfig } from 'seedraft';
import { afterAll, expect, test } from 'vitest';
import { BIN } from '../tools/command.ts';
import { runInProcess } from '../tools/in-process.ts';
import { TempProject } from '../tools/temp-project.ts';

const project = new TempProject('test/programs/standby');
afterAll(() => project.remove());
const cwd = project.path;
const write = (file, text) => writeFileSync(path.join(cwd, file), text);

async function seedraft(words) {
  const { code, stdout, stderr } = await runInProcess({ cwd }, ...words.split(' '));
  return { code, text: (stdout + stderr).replaceAll(/\s+/g, ' ') };
}

const cutFor = (time) => ({
  name: 'cut',
  workload: { for: '10s' },
  faults: [
    { at: '500ms', pause: 'bystander-1', for: '9s' },
    // These must not crowd the lasting pause out of an explanation.
    ...[600, 620, 640, 660, 680, 700].map((ms) => ({ at: `${ms}ms`, pause: 'b-1', for: '5ms' })),
    { at: '1500ms', partition: { from: 'a-1' }, for: time },
  ],
});
write('long.yaml', JSON.stringify(cutFor('8s')));
write('short.yaml', JSON.stringify(cutFor('1500ms')));
const CRASH = { rule: 'ALIVE', error: 'RangeError', function: 'giveUp' };

test('the finding behind a known crash is reported, explained, replayed and shrunk', async () => {
  const found = await seedraft('fuzz long.yaml --seeds 1 --workers 1');
  expect(found).toMatchObject({ code: 10, text: expect.stringContaining('both lead') });
  expect(found.text).toContain('a-1 was restarted after the known crash ALIVE RangeError');

  const { text } = await seedraft('explain runs/cut-seed-1');
  expect(text).toMatch(/pause: bystander-1/);
  expect(text).toContain('b-1 prints: info: leads is true');
  expect(text.match(/a-1 exposes leads: true/g)).toHaveLength(1);
  for (const command of ['replay runs/cut-seed-1', 'shrink runs/cut-seed-1 --runs 4'])
    expect((await seedraft(command)).text).toContain('both lead');
});

test('a known crash alone passes a campaign, and still fails its run and its test', async () => {
  const campaign = await seedraft('fuzz short.yaml --seeds 1 --workers 1 --results short.ndjson');
  expect(campaign).toMatchObject({
    code: 0,
    text: expect.stringContaining('only known findings, in 1 run (1 restart, 0 runs cut short)'),
  });
  // The campaign counts the whole run, and not only its part before the crash.
  const results = readFileSync(path.join(cwd, 'short.ndjson'), 'utf8');
  expect(Number(/"simulatedMicros":(\d+)/.exec(results)[1])).toBeGreaterThanOrEqual(10e6);
  const ran = await seedraft('run short.yaml --seed 1 --out crash');
  expect(ran).toMatchObject({
    code: 10,
    text: expect.stringMatching(/nothing handled the rejection.* the bug is in the library/),
  });
  expect((await seedraft('replay crash/cut-seed-1')).code).toBe(10);

  const config = await loadConfig(path.join(cwd, 'seedraft.config.js'));
  const assertGone = (finding) => () =>
    assertFixed({ config, finding, runs: [{ scenario: cutFor('8s'), seed: '1' }] });
  const before = process.cwd();
  process.chdir(cwd);
  try {
    expect(assertGone(CRASH)).toThrow('the standby is gone');
    expect(assertGone({ rule: 'one leader' })).toThrow('both lead');
  } finally {
    process.chdir(before);
  }
});

const configWith = (fields) =>
  `import { defineConfig, program } from 'seedraft/programs'; export default defineConfig({ ${fields} });`;

write('doomed.js', "setTimeout(() => { throw new RangeError('again'); }, 1200);");
const DOOMED =
  "programs: { a: program('./doomed.js', { ready: false }) }, known: [{ error: 'RangeError', reason: 'r' }]";

test('a program that crashes at every start cuts its runs short', async () => {
  write('doomed.config.js', configWith(DOOMED));
  write('calm.yaml', 'name: calm\nworkload: { for: 60s }');
  expect(
    await seedraft('fuzz calm.yaml --config doomed.config.js --seeds 2 --workers 1'),
  ).toMatchObject({
    code: 0,
    text: expect.stringContaining('in 2 runs (4 restarts, 2 runs cut short)'),
  });
});

test('a crash that cuts its run short hides no earlier wrong answer', async () => {
  write(
    'wrong.js',
    "import { operation } from 'seedraft/programs'; let calls = 0; export default () => operation('get', () => { if (calls++ > 0) throw new Error('down'); return 1; });",
  );
  const model =
    "defineModel({ name: 'zero', initial: 0, operations: { get: { apply: () => ({ state: 0, output: 0 }) } } })";
  write(
    'wrong.config.js',
    `import { defineModel } from 'seedraft/check'; ${configWith(`${DOOMED}, client: './wrong.js', model: ${model}`)}`,
  );
  write('slow.yaml', 'name: slow\nworkload: { for: 20s, clients: 1, rate: 1 }');
  const { text } = await seedraft('run slow.yaml --config wrong.config.js --seed 1');
  expect(text).toContain('Rule: LIN');
});

test('after a late known crash, the program has the whole time to settle', async () => {
  write(
    'late.js',
    `import { existsSync, writeFileSync } from 'node:fs';
    import { expose } from 'seedraft/programs';
    setInterval(() => {}, 1000);
    expose('up', existsSync('started'));
    if (!existsSync('started')) setTimeout(() => { throw new RangeError('late'); }, 2800);
    writeFileSync('started', '');`,
  );
  const rule = "eventually: { up: ({ exposed }) => exposed['a-1'].up || 'down' }, settles: 1000";
  write('late.config.js', configWith(`${DOOMED.replace('doomed', 'late')}, ${rule}`));
  write('brief.yaml', 'name: brief\nworkload: { for: 2s }');
  expect(
    await seedraft('fuzz brief.yaml --config late.config.js --seeds 1 --workers 1'),
  ).toMatchObject({ code: 0, text: expect.stringContaining('(1 restart, 0 runs cut short)') });
});

test('the results of a campaign with restarts and code in the client can be merged', async () => {
  mkdirSync(path.join(cwd, 'sim/dist'), { recursive: true });
  write('sim/dist/a.js', "setTimeout(function fail() { throw new RangeError('again'); }, 1200);");
  write(
    'counting.js',
    "import { expose } from 'seedraft/programs'; let calls = 0; export default () => expose('calls', ++calls);",
  );
  const programs = "programs: { a: program('./sim/dist/a.js', { ready: false }) }";
  const rule = "eventually: { never: () => 'not yet' }, settles: 100";
  const known = "known: [{ rule: 'ALIVE', error: 'RangeError', function: 'fail', reason: 'r' }]";
  write('merged.config.js', configWith(`${programs}, client: './counting.js', ${rule}, ${known}`));
  write('once.yaml', 'name: once\nworkload: { for: 2500ms, clients: 1, rate: 1 }');
  const { text } = await seedraft(
    'fuzz once.yaml --config merged.config.js --seeds 1 --workers 1 --results once.ndjson',
  );
  expect(text).toContain('was restarted after the known crash');
  expect((await seedraft('corpus merge once.ndjson')).text).toContain('not yet');
});

test('a pass notes a swarm without a target, and code in the client', async () => {
  write(
    'holder.js',
    "import { expose, operation } from 'seedraft/programs'; export default () => operation('hold', () => expose('holds', true));",
  );
  write(
    'client.config.js',
    configWith(
      "programs: { a: program('./idle.js', { spared: true, ready: false }) }, client: './holder.js'",
    ),
  );
  write('pauses.yaml', 'name: pauses\nswarm: [process]\nworkload: { for: 3s }');
  const { code, text } = await seedraft(
    'fuzz pauses.yaml --config client.config.js --seeds 2 --workers 1',
  );
  expect(code).toBe(0);
  expect(text).toContain('not tested: the swarm of pauses struck no fault');
  expect(text).toContain('note: clients are never paused');

  write(
    'alone.config.js',
    configWith("programs: { a: program('./idle.js', { spared: true, ready: false }) }"),
  );
  const alone = await seedraft('fuzz pauses.yaml --config alone.config.js --seeds 1 --workers 1');
  expect(alone).toEqual({ code: 0, text: expect.not.stringContaining('clients are never') });
});

test('Ctrl-C while the failed runs are saved still gives the verdict, and shrinks nothing', async () => {
  const words = ['fuzz', 'long.yaml', '--seeds', '6', '--workers', '1', '--out', 'interrupted'];
  const child = spawn(process.execPath, [BIN, ...words, '--shrink'], { cwd });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk) => {
      output += chunk;
      if (!child.killed && output.includes('saving the failed runs')) child.kill('SIGINT');
    });
  await once(child, 'close');
  // The signal may come so late that the verdict is already printed.
  expect(output).toMatch(/saving the failed runs.*safety was violated in 6 runs/s);
  expect(output).not.toMatch(/[Ss]hrunk: (?!.*interrupted: )/s);
});
