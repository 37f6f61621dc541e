/**
 * A user's programs, from their config to a finding: a client that retries an unanswered request
 * charges an order twice. Proves: the same seed gives the same run, a shrunk failure needs one
 * fault, and an invalid config is refused with a remedy.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { loadConfig } from 'seedraft';
import { afterAll, describe, expect, test } from 'vitest';
import { runInProcess } from '../tools/in-process.ts';
import { simulate } from '../tools/struck.ts';
import { TempProject } from '../tools/temp-project.ts';

const TOP = fileURLToPath(new URL('../..', import.meta.url));
const folder = new TempProject('test/programs/bank');
afterAll(() => folder.remove());
const seedraft = (...words) => runInProcess({ cwd: folder.path }, ...words);

/** Writes a scenario into the project, and returns the name of its file. */
function scenarioFile(scenario: { name: string; [key: string]: unknown }): string {
  writeFileSync(path.join(folder.path, `${scenario.name}.json`), JSON.stringify(scenario));
  return `${scenario.name}.json`;
}

describe('a bank whose client retries a charge', async () => {
  const config = await loadConfig(path.join(folder.path, 'seedraft.config.ts'));

  test('charges twice when an answer is lost, the same way each time, and never otherwise', () => {
    const calm = { name: 'calm', workload: { for: '3s', clients: 1, rate: 20 } } as const;
    expect(simulate(config, calm, 1)).toMatchObject({
      verdict: 'pass',
      sometimes: { 'an answer is lost': 0 },
    });
    let seed = 2;
    let broken: ReturnType<typeof simulate>;
    do {
      seed += 1;
      broken = simulate(config, 'swarm', seed);
    } while (broken.rule === null && seed < 100);
    expect(broken).toMatchObject({ verdict: 'violation', rule: 'nobody is charged twice' });
    expect(broken.sentence).toMatch(/^order \d+-\d+ was charged 2 times$/);
    expect(simulate(config, 'swarm', seed)).toEqual(broken);
  });

  test('runs on a machine that faults can target by name or by number', () => {
    const struck = (...groups: string[][]) => {
      const fault = { at: '1s', partition: { groups }, for: '1s' } as const;
      const workload = { for: '3s', clients: 1, rate: 20 } as const;
      return simulate(
        config,
        { name: 'named', workload, faults: [fault, { crash: groups[0]![0] }] },
        1,
      );
    };
    expect(struck(['bank-1'], ['n1'])).toEqual(struck(['n1'], ['bank-1']));
    expect(() => struck(['bank-2'], ['n1'])).toThrow(
      'there is no member bank-2; this run has bank-1',
    );
    expect(() => struck(['n2'], ['n1'])).toThrow('there is no member n2; this run has bank-1');
  });

  test('is told which of its rules a passing campaign has not tested', async () => {
    writeFileSync(
      path.join(folder.path, 'settles.config.ts'),
      `import bank from './seedraft.config.ts';
      export default { ...bank, eventually: { settles: () => true } };`,
    );
    writeFileSync(
      path.join(folder.path, 'known.config.ts'),
      `import bank from './settles.config.ts';
      const known = [{ rule: 'broken', reason: 'is broken at once, and then muted' }];
      export default { ...bank, always: { broken: () => false }, known };`,
    );
    const untestedWith = async (liveness, config = 'settles.config.ts') => {
      const workload = { for: '1s', clients: 1, rate: 20 };
      const file = scenarioFile({ name: 'calm', workload, liveness });
      const flags = ['--config', config, '--seeds', '1', '--fail-on-untested'];
      const { code, stdout } = await seedraft('fuzz', file, ...flags);
      return [code, ...stdout.match(/(?<=not tested: )the .*/g)];
    };
    const neverHeld = 'the moment "an answer is lost" was never reached';
    const skipped = 'the rule settles never had anything to check';
    expect(await untestedWith(true)).toEqual([14, neverHeld]);
    expect(await untestedWith(false)).toEqual([14, neverHeld, skipped]);
    expect(await untestedWith(true, 'known.config.ts')).toEqual([14, neverHeld]);
  });

  test('gets no signal that does not exist', () => {
    const wrong = { name: 'wrong', faults: [{ at: '1ms', own: 'SIGTREM' }] };
    expect(simulate(config, wrong, 1).reason).toContain('SIGTREM is not a signal');
  });

  test('is found by fuzzing, shrunk to one fault, and replayed from its folder alone', async () => {
    const faults = [
      { at: '100ms', 'wall-clock-step': 'bank-1', by: '-1s' },
      { at: '200ms', hang: 'bank-1', for: '900ms' },
    ];
    const file = scenarioFile({ name: 'hang', workload: { for: '2s', rate: 40 }, faults });
    const found = await seedraft('fuzz', file, '--seeds', '2..2');
    expect(found.stdout).toContain('nobody is charged twice');
    expect(found.code).toBe(10);

    // A number of runs, unlike the default time limit, gives the same result on a busy machine.
    const limits = ['--runs', '16', '--for', '1h'];
    const small = await seedraft('shrink', 'runs/hang-seed-2', ...limits);
    const [, shrunk = ''] = /Replay it: +npx seedraft replay (\S+shrunk)/.exec(small.stdout) ?? [];
    expect(small.stdout).toMatch(/1 host, \d clients?, 1 fault/);
    writeFileSync(path.join(folder.path, 'bank.ts'), 'throw new Error("changed")');
    const kept = path.join(shrunk, 'config.mjs');
    const { code, text } = await folder.seedraft(['replay', shrunk, '--config', kept]);
    expect(text).toMatch(/replayed: hash [0-9a-f]{16} agrees/);
    expect(code).toBe(10);
  });
});

test('a cluster of seedraft members counts every visit that was acknowledged to ioredis', async () => {
  const file = path.join(TOP, 'test/programs/visits/seedraft.config.ts');
  const config = await loadConfig(file);
  const faults = [
    { at: '2400ms', 'connection-reset': 'leader' },
    { at: '2600ms', crash: 'leader', restart: '300ms' },
  ];
  const scenario = { name: 'crash', workload: { for: '3500ms', clients: 2, rate: 60 }, faults };
  const { verdict, sentence, reason, operations, missedFaults } = simulate(config, scenario, 1);
  expect(verdict, `${sentence ?? reason}`).toBe('pass');
  expect(missedFaults).toEqual([]);
  expect(operations.acknowledged).toBeGreaterThan(30);
});

describe('a model', () => {
  test('finds the service that forgets acknowledged writes when its machine loses power', async () => {
    const config = await loadConfig(path.join(TOP, 'test/programs/forgetful/seedraft.config.ts'));
    const workload = { for: '3s', clients: 2, rate: 30 };
    const calm = { name: 'calm', workload };
    expect(simulate(config, calm, 1)).toMatchObject({ verdict: 'pass' });
    const faults = [{ at: '2s', crash: 'n1', restart: '10ms' }] as const;
    const broken = simulate(config, { name: 'power', workload, faults }, 1);
    expect(broken).toMatchObject({ verdict: 'violation', rule: 'LIN' });
    expect(broken.sentence).toMatch(/No order of these operations is legal/);
  });

  test('checks three full members: `seedraft fuzz members`', async () => {
    // Operators stop a member gracefully, and may start it at another address.
    const signal = (at: string, own: string) => ({ at, own, target: 'n3', for: '300ms' });
    const faults = [
      signal('1500ms', 'SIGTERM'),
      signal('2400ms', 'SIGHUP'),
      signal('2600ms', 'SIGTERM'),
      { at: '2s', 'wall-clock-step': 'leader', by: '60s' },
    ];
    const workload = { for: '3s', clients: 6, rate: 60 };
    const file = scenarioFile({ name: 'operators', workload, faults });
    const { code, stdout } = await seedraft('fuzz', 'members', file, '--seeds', '2..2', '--json');
    const report = JSON.parse(stdout);
    expect(report).toMatchObject({
      passed: 1,
      faults: { 'own:SIGTERM': 2, 'own:SIGHUP': 1 },
      withoutFaults: { verdict: 'pass' },
    });
    // Every fault has struck. The config's `sometimes` rules are for its other scenarios.
    expect(report.untested.filter(({ kind }) => kind !== 'moment')).toEqual([]);
    expect(report.ops).toBeGreaterThan(100);
    expect(code).toBe(0);
  });
});

test('a program that exhausts memory ends its run, which names the cause', async () => {
  const text = `
    import { defineConfig, program } from 'seedraft/programs';
    export default defineConfig({ programs: { hungry: program('./hungry.js') }, client: './client.ts' });`;
  writeFileSync(path.join(folder.path, 'hungry.config.ts'), text);
  writeFileSync(
    path.join(folder.path, 'hungry.js'),
    // With its default flags, Node 26 cannot end this loop.
    'const all = []; setTimeout(() => { for (;;) all.push(new Array(1000).fill({})); }, 100);',
  );
  const { code, text: output } = await folder.seedraft(
    ['run', 'swarm', '--seed', '1', '--config', 'hungry.config.ts'],
    { NODE_OPTIONS: '--max-old-space-size=128' },
  );
  expect(output).toContain('the program on hungry-1 has exhausted the memory');
  expect(code).toBe(15);
});

test("a stray error of a cluster's machine breaks ALIVE, although its member survives", async () => {
  const files = {
    'careless.js': `import { defineMachine } from 'seedraft';
      const add = () => void Promise.reject(new Error('oops'));
      export default defineMachine({ state: () => ({}), commands: { add } });`,
    'adding.js': `import { operation } from 'seedraft/programs';
      const add = () => fetch('http://store-1/commands/add', { method: 'POST' });
      export default () => operation('add', async () => (await add()).text());`,
    'careless.config.js': `import { cluster, defineConfig } from 'seedraft/programs';
      const store = cluster({ members: 1, api: { http: 80 }, settings: { machine: './careless.js' } });
      export default defineConfig({ programs: { store }, client: './adding.js' });`,
  };
  for (const [name, text] of Object.entries(files))
    writeFileSync(path.join(folder.path, name), text);
  const scenario = { name: 'calm', workload: { for: '300ms' } } as const;
  const config = await loadConfig(path.join(folder.path, 'careless.config.js'));
  expect(simulate(config, scenario, 1).identity).toEqual({
    rule: 'ALIVE',
    operation: 'The command add',
  });
});

describe('a config of programs', () => {
  const text = readFileSync(path.join(TOP, 'test/programs/bank/seedraft.config.ts'), 'utf8');
  test.each([
    [
      "program('./bank.ts')",
      "program('./banc.ts')",
      'does not exist. Paths are relative to the config.',
    ],
    [
      "program('./bank.ts')",
      "'./bank.ts'",
      'programs.bank must be a program: programs: { shop: program(',
    ],
    [
      "'./bank.ts')",
      "'./bank.ts', { instances: 99 })",
      'a run has at most 15: lower the option instances',
    ],
    [
      "program('./bank.ts')",
      'cluster({ api: { rediss: 1 } })',
      'api.rediss is not supported; use one of raftnode',
    ],
    [
      "program('./bank.ts')",
      'cluster({ api: { http: 80 } })',
      'only with a state machine of your own: add',
    ],
    [
      "program('./bank.ts')",
      "cluster({ api: { redis: 80 }, settings: { machine: './bank.ts' } })",
      'api.redis works only with the built-in key-value store',
    ],
    ["program('./bank.ts')", 'cluster({ settings: { machine: {} } })', 'machine must name a file'],
    ["program('./bank.ts')", "cluster({ settings: { machine: './no.ts' } })", './no.ts, named in'],
    [
      "program('./bank.ts')",
      'cluster({ env: { PORT: 80 } })',
      "env.PORT must be a string, as in '80'",
    ],
    [
      "client: './client.ts',",
      'client: 1,',
      'client must name a file whose default export runs one iteration',
    ],
    ["'./bank.ts')", "'./bank.ts', { spared: 1 })", 'spared must be true or false'],
    ["'./bank.ts')", "'./bank.ts'), front: loadBalancer('banc')", "loadBalancer('bank')"],
    ['always:', 'model: 7, always:', 'model must be a model of seedraft/check: model: kv()'],
    ['always:', 'allways:', 'allways is not a known key; use one of programs, client, always'],
  ])('is refused: %s as %s', async (find, replace, reason) => {
    const file = path.join(folder.path, 'wrong.config.ts');
    writeFileSync(
      file,
      text.replace(find, replace).replace('{ define', '{ cluster, loadBalancer, define'),
    );
    await expect(loadConfig(file)).rejects.toThrow(reason);
  });
});
