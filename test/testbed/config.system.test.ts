/**
 * Proves for a user's seedraft.config.ts, through the command: it is found, bundled and run in
 * workers; a planted bug is explained; replay accepts only the run's own config, and names the
 * command that works; and every config error exits with 64 and its location. A state machine that
 * never returns is abandoned and named. Merged results of a protocol get the same verdict as a
 * single run.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { BIN, type Exited, runProgram } from '../tools/command.ts';
import { runInProcess } from '../tools/in-process.ts';
import { installZod } from '../tools/temp-project.ts';
import { shareSimulatorThread } from '../tools/warm-thread.ts';

shareSimulatorThread();

const TOP = fileURLToPath(new URL('../..', import.meta.url));
const place = mkdtempSync(path.join(tmpdir(), 'seedraft-config-'));
afterAll(() => rmSync(place, { recursive: true }));

const seedraft = (cwd: string, ...args: string[]): Promise<Exited> =>
  runInProcess({ cwd }, ...args);

/**
 * Loads the config of each folder in one process, and returns the class and message of each error.
 */
async function loadConfigs(...folders: string[]): Promise<unknown[]> {
  const program = fileURLToPath(new URL('load-configs.mjs', import.meta.url));
  const { stdout } = await runProgram(process.execPath, [program, ...folders], { cwd: place });
  return stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}

/** A copy of an example, with this done to its machine. */
function project(name: string, example: string, edits: Readonly<Record<string, string>>): string {
  const folder = path.join(place, name);
  cpSync(path.join(TOP, 'examples', example), folder, { recursive: true });
  installZod(folder);
  const file = path.join(folder, `${example}.ts`);
  let text = readFileSync(file, 'utf8');
  for (const [find, replace] of Object.entries(edits)) {
    expect(text.split(find), find).toHaveLength(2);
    text = text.replace(find, replace);
  }
  writeFileSync(file, text);
  return folder;
}

test('replay without the needed --config suggests a run that has it', async () => {
  const folder = path.dirname(project('outer/inner', 'counter', {}));
  const config = ['--config', 'inner/seedraft.config.ts'];
  await seedraft(folder, 'run', 'leader crashes', '--seed', '1', '--save', ...config);
  const advice = async () =>
    (await seedraft(folder, 'replay', 'runs/leader-crashes-seed-1')).stderr;
  expect(await advice()).toContain(`--seed 1 ${config.join(' ')}`);

  const other = path.join(folder, 'seedraft.config.ts');
  writeFileSync(other, "export { default } from './inner/seedraft.config.ts'; export const a = 1;");
  expect(await advice()).toContain(`--seed 1 ${config.join(' ')}`);

  for (const gone of [other, path.join(folder, config[1])]) rmSync(gone);
  expect(await advice()).toContain('--seed 1 --config YOUR_CONFIG');
});

describe('a machine with a planted bug', () => {
  let folder = '';
  let failed: Exited;
  let line = '';
  beforeAll(async () => {
    folder = project('forgetful', 'counter', {
      '[[...this.#counts]].values()': '[[...this.#counts].slice(1)].values()',
    });
    failed = await seedraft(
      folder,
      'fuzz',
      'leader crashes',
      '--seeds',
      '1',
      '--workers',
      '1',
      '--verbose',
    );
    line = /^Replay it: +(.+)$/m.exec(failed.stdout)?.[1] ?? '';
  });

  test('fails with an explanation and a command that replays it', async () => {
    expect(failed.code, failed.stdout + failed.stderr).toBe(10);
    expect(failed.stdout).toMatch(/SAFETY VIOLATION: leader crashes, seed \d/);
    expect(failed.stdout).toMatch(/^Events before it:$/m);
    // A comment does not make it a different machine; a changed answer does.
    appendFileSync(path.join(folder, 'counter.ts'), '// nothing\n');
    const replayed = await runProgram('sh', ['-c', line], { cwd: folder });
    expect(replayed.code).toBe(10);
    expect(replayed.stdout).toMatch(/replayed: hash [0-9a-f]{16} agrees/);
  });

  test('replay refuses another config and names the line that works', async () => {
    const run = line.split(' replay ')[1]!;
    appendFileSync(path.join(folder, 'seedraft.config.ts'), 'export const changed = 1;\n');
    const ways = [];
    for (const flags of [[], ['--no-config']]) {
      const refused = await seedraft(folder, 'replay', run, ...flags);
      expect(refused.code).toBe(64);
      expect(refused.stderr).toMatch(/To test the current code, .* run .+ --seed \d/);
      ways.push(/Replay it with the recorded one: (.+)$/m.exec(refused.stderr)?.[1] ?? 'false');
    }
    expect(ways[1]).toBe(ways[0]);
    const replayed = await runProgram('sh', ['-c', ways[0]!], { cwd: folder });
    expect(replayed.stdout).toMatch(/replayed: hash [0-9a-f]{16} agrees/);

    let advice;
    for (const command of ['shrink', 'report', 'explain']) {
      [, advice] = /the recorded one: (.+)$/m.exec((await seedraft(folder, command, run)).stderr);
      expect(advice).toBe(ways[0].replace(' replay ', ` ${command} `));
    }
    expect((await runProgram('sh', ['-c', advice], { cwd: folder })).code).toBe(10);
  });
});

describe('a machine that never returns', () => {
  const hanging = (name: string, value: number): string => {
    const folder = project(name, 'counter', {
      '?? 0) + by;': `?? 0) + by;\nif (value > ${value}) for (;;);`,
      // The test of wrong shapes would reach any count with the first seed.
      'inputSchemas = {': 'unusedSchemas = {',
    });
    const story = 'name: counted\nworkload: { for: 1s, rate: 20 }\nliveness: false\n';
    writeFileSync(path.join(folder, 'counted.yaml'), story);
    return folder;
  };

  test('is aborted and reported with its line, and earlier results are kept', async () => {
    const folder = hanging('sometimes', 25);
    const fuzz = (...flags: string[]): Promise<Exited> =>
      seedraft(folder, 'fuzz', 'counted.yaml', '--workers', '1', '--verbose', ...flags);
    const failed = await fuzz('--seeds', '12', '--results', 'all.ndjson');
    expect(failed.code, failed.stdout + failed.stderr).toBe(15);
    expect(failed.stdout).toMatch(/has not returned after \d+ s at counter\.ts:/);
    const seed = Number(/^Replay it: .* run counted\.yaml --seed (\d+)$/m.exec(failed.stdout)?.[1]);
    // No count gets that high under the first seeds.
    expect(seed).toBeGreaterThan(1);
    expect(failed.stdout).toContain(`(not reached: --seeds ${seed}..12)`);
    const hash = /campaign hash [0-9a-f]{16}/.exec(failed.stdout)?.[0];
    expect((await fuzz('--seeds', String(seed - 1))).stdout).toContain(hash);
    const merged = await seedraft(
      folder,
      'corpus',
      'merge',
      'all.ndjson',
      '--seeds',
      '12',
      '--verbose',
    );
    expect([merged.code, merged.stdout]).toEqual([15, expect.stringContaining(hash!)]);
  });

  test('is named when the time is over, and by an interruption', async () => {
    const folder = hanging('always', -1);
    const flags = ['fuzz', 'counted.yaml', '--for', '1s', '--workers', '1'];
    const child = spawn(process.execPath, [BIN, ...flags], { cwd: folder });
    let stderr = '';
    child.stderr.on('data', (text) => {
      stderr += text;
      // A second signal would end it at once.
      if (stderr.includes('has been running for') && !child.killed) child.kill('SIGINT');
    });
    expect(await once(child, 'close'), stderr).toEqual([130, null]);
    expect(stderr).toMatch(
      /counted\.yaml, seed 1 has been running for ([5-9]|\d{2,}) s: .* run counted\.yaml/,
    );
    const limit = ['--seeds', '1', '--workers', '1', '--unit-timeout', '1s'];
    expect(await seedraft(folder, 'fuzz', 'counted.yaml', ...limit)).toMatchObject({
      code: 15,
      stdout: expect.stringMatching(/had not ended after [1-9]\d* s of real time, and was aborted/),
    });
    const strange = await seedraft(folder, 'fuzz', '--unit-timeout', 'soon');
    expect([strange.code, strange.stderr]).toEqual([
      64,
      expect.stringContaining('--unit-timeout soon: give a time'),
    ]);
  });
});

describe('a campaign of a protocol, merged', () => {
  /** Its config lies in a file of this name, and is given with --config. */
  const CONFIG = 'booking.config.ts';
  const booking = (name: string, edits: Readonly<Record<string, string>>): string => {
    const folder = project(name, 'two-phase-commit', edits);
    renameSync(path.join(folder, 'seedraft.config.ts'), path.join(folder, CONFIG));
    return folder;
  };

  test('fails for a message that was never exercised, though no single shard could tell', async () => {
    const folder = booking('silent', {});
    const file = path.join(folder, CONFIG);
    const text = readFileSync(file, 'utf8');
    writeFileSync(file, text.replace("'Abort', 'Ask']", "'Abort', 'Ask', 'Cancel']"));
    for (const shard of ['1', '2']) {
      const flags = ['--seeds', '64', '--shard', `${shard}/2`, '--results', `${shard}.ndjson`];
      const run = await seedraft(
        folder,
        'fuzz',
        'swarm',
        ...flags,
        '--workers',
        '1',
        '--config',
        CONFIG,
      );
      expect(run.code, run.stdout + run.stderr).toBe(0);
    }
    const merged = await seedraft(folder, 'corpus', 'merge', '1.ndjson', '2.ndjson');
    expect(merged.stdout).toContain('not tested: no member ever handled a message of type Cancel');
    expect(merged.code).toBe(14);
  });

  test('fails for a broken rule with its definition; lines and the shrunk test name the config', async () => {
    const folder = booking('hasty', {
      "return { persist: { records: { [tx]: 'commit' }, send, replies } };":
        "return { persist: { records: { [tx]: 'commit' } }, send, replies };",
    });
    const flags = [
      '--seeds',
      '168..168',
      '--workers',
      '1',
      '--results',
      '168.ndjson',
      '--config',
      CONFIG,
    ];
    expect((await seedraft(folder, 'fuzz', 'swarm', ...flags)).code).toBe(10);
    const small = ['--config', CONFIG, '--runs', '20'];
    const shrunk = await seedraft(folder, 'shrink', 'runs/swarm-seed-168', ...small);
    const [, reported = ''] = /^As a test: +(\S+) /m.exec(shrunk.stdout) ?? [];
    expect(reported).toBe('runs/swarm-seed-168/shrunk/swarm-atomicity.test.ts.txt');
    const written = readFileSync(path.join(folder, reported), 'utf8');
    const [, imported = ''] = /^import config from "(.*)";$/m.exec(written) ?? [];
    expect(path.resolve(folder, imported)).toBe(path.join(folder, CONFIG));
    const merged = await seedraft(folder, 'corpus', 'merge', '168.ndjson', '--verbose');
    expect([merged.code, merged.stderr]).toEqual([10, '']);
    expect(merged.stdout).toContain('No participant is told to commit what another');
    expect(merged.stdout).toMatch(
      /^Replay it: .* run swarm --seed 168 --config booking\.config\.ts$/m,
    );
  });
});

describe('a config with any extension, for any module format', () => {
  /** Its machine miscounts from the first command, which proves that it was loaded. */
  const loaded = /^FAIL |threw Error: this one was loaded/;
  const body = (head: string, tail: string): string => `${head}
const machine = () => ({
  apply: () => { throw new Error('this one was loaded'); },
  query: () => 0, snapshot: () => [][Symbol.iterator](), restore: () => {},
});
const workload = () => ({ next: () => ({ f: 'add', command: 1 }) });
const model = defineModel({ name: 'm', initial: 0, operations: { add: { apply: (state) => ({ state, output: 0 }) } } });
${tail} { machine, workload, model };
`;
  const ES = body("import { defineModel } from 'seedraft/check';", 'export default');
  const COMMON = body(
    "const { defineModel } = require('seedraft/check');\nrequire('node:crypto'); require('os');",
    'module.exports =',
  );
  const endings: readonly [string, string][] = [
    ...(['ts', 'mts', 'cts', 'js', 'mjs'] as const).map((one) => [one, ES] as [string, string]),
    ...(['js', 'cjs'] as const).map((one) => [one, COMMON] as [string, string]),
  ];
  test('its extension may be in capitals', async () => {
    const folder = mkdtempSync(path.join(place, 'capitals-'));
    writeFileSync(path.join(folder, 'COUNTER.TS'), ES);
    const words = ['run', 'calm', '--seed', '1', '--config', 'COUNTER.TS'];
    const { stdout, stderr } = await seedraft(folder, ...words);
    expect(stdout + stderr).toMatch(loaded);
  });

  /** A project whose modules find the files beside them. */
  const withFiles = (): string => {
    const folder = mkdtempSync(path.join(place, 'places-'));
    const older = path.join(folder, 'node_modules/older');
    mkdirSync(older, { recursive: true });
    const reads = "require('fs').readFileSync(require('path').join(__dirname, 'data.txt'), 'utf8')";
    writeFileSync(path.join(older, 'index.js'), `module.exports = ${reads};`);
    writeFileSync(path.join(older, 'data.txt'), 'this one');
    writeFileSync(path.join(folder, 'data.txt'), ' was loaded');
    mkdirSync(path.join(folder, 'lib'));
    writeFileSync(
      path.join(folder, 'lib/places.js'),
      `#!/usr/bin/env node
      const { dirname } = import.meta;
      export default [dirname + '/../data.txt', import.meta.filename + '/../../data.txt', new URL(import.meta.resolve('../data.txt'))];`,
    );
    const uses = `import { readFileSync } from 'node:fs';
import { normalize } from 'node:path';
import older from 'older';
import places from './lib/places.js';
for (const place of [...places, import.meta.dirname + '/data.txt']) readFileSync(place.href ? place : normalize(place));
const text = older + readFileSync(new URL('data.txt', import.meta.url), 'utf8');
`;
    writeFileSync(
      path.join(folder, 'seedraft.config.ts'),
      uses + ES.replace("'this one was loaded'", 'text'),
    );
    return folder;
  };

  test('is loaded, and its modules find the files beside them', async () => {
    const folders = endings.map(([ending, text]) => {
      const folder = mkdtempSync(path.join(place, 'ending-'));
      writeFileSync(path.join(folder, `seedraft.config.${ending}`), text);
      return folder;
    });
    const output = await loadConfigs(...folders, withFiles());
    expect(output).toEqual(Array(8).fill(['Error', 'this one was loaded']));
  });

  describe('a config in a workspace', () => {
    /**
     * A repository whose package `shop` has the config, and its other packages in node_modules, as
     * package managers link them.
     */
    const workspace = (
      packages: Readonly<Record<string, { readonly manifest?: object; readonly source?: string }>>,
      names: readonly string[] = Object.keys(packages),
    ): string => {
      const folder = mkdtempSync(path.join(place, 'workspace-'));
      const write = (file: string, text: string): void => {
        mkdirSync(path.dirname(path.join(folder, file)), { recursive: true });
        writeFileSync(path.join(folder, file), text);
      };
      mkdirSync(path.join(folder, 'node_modules/@own'), { recursive: true });
      for (const [name, { manifest, source }] of Object.entries(packages)) {
        write(
          `packages/${name}/package.json`,
          JSON.stringify({ name: `@own/${name}`, ...manifest }),
        );
        write(`packages/${name}/src/index.ts`, source ?? "export { word } from './word.js';");
        write(
          `packages/${name}/src/word.ts`,
          `enum Word { own = '${name}' }\nexport const word: string = Word.own;`,
        );
        symlinkSync(`../../packages/${name}`, path.join(folder, 'node_modules/@own', name));
      }
      const paths = { '~/*': ['./src/*'] };
      write('packages/shop/tsconfig.json', JSON.stringify({ compilerOptions: { paths } }));
      write('packages/shop/src/words.ts', 'export const say = (all: string[]) => all.join();');
      const imports = names.map((name, at) => `import { word as w${at} } from '@own/${name}';`);
      const output = `say([${names.map((_, at) => `w${at}`).join()}])`;
      write(
        'packages/shop/seedraft.config.ts',
        [
          "import { say } from '~/words';",
          ...imports,
          ES.replace("'this one was loaded'", output),
        ].join('\n'),
      );
      return path.join(folder, 'packages/shop');
    };
    const source = './src/index.ts';
    const built = './dist/index.js';

    test('it imports the TypeScript of linked packages, and aliases', async () => {
      const packages = {
        main: { manifest: { main: source } },
        module: { manifest: { type: 'module', exports: source } },
        conditions: { manifest: { exports: { '.': { types: source, default: source } } } },
        chosen: { manifest: { exports: { '.': { '@own/source': source, default: built } } } },
        inner: {
          manifest: { main: source, imports: { '#word': './src/word.ts' } },
          source: "export { word } from '#word';",
        },
        other: { manifest: { main: source }, source: "export { word } from '@own/main';" },
      };
      const env = { NODE_OPTIONS: '--conditions=@own/source' };
      const words = [BIN, 'run', 'calm', '--seed', '1'];
      const { stdout, stderr } = await runProgram(process.execPath, words, {
        cwd: workspace(packages),
        env,
      });
      expect(stdout + stderr).toContain('threw Error: main,module,conditions,chosen,inner,main');
    });

    test('an unresolved import is reported with its cause and a remedy', async () => {
      const packages = {
        unbuilt: { manifest: { exports: { '.': { '@own/source': source, default: built } } } },
        closed: { manifest: { exports: { './word': './src/word.ts' } } },
      };
      const folder = workspace(packages, ['unbuilt', 'closed', 'gone']);
      const { code, stderr } = await seedraft(folder, 'run', 'calm', '--seed', '1');
      expect(code).toBe(64);
      expect(stderr.trim().split('\n')).toEqual([
        expect.stringMatching(
          /config\.ts:2:\d+: .*"@own\/unbuilt"\. The module "\.\/dist\/index\.js" was not found .*package\.json:1:\d+\)\. Build the package, or .*NODE_OPTIONS=--conditions=NAME$/,
        ),
        expect.stringMatching(
          /"@own\/closed"\. The path "\." is not exported by package .*:1:\d+\)\.$/,
        ),
        expect.stringMatching(
          /"@own\/gone"\. If it is a package, install it, .*"paths" in the nearest/,
        ),
      ]);
    });
  });

  test('is found from a folder of the project; one that cannot be read is refused', async () => {
    const folder = mkdtempSync(path.join(place, 'project-'));
    const below = path.join(folder, 'src', 'machine');
    mkdirSync(below, { recursive: true });
    writeFileSync(path.join(folder, 'package.json'), '{}');
    writeFileSync(path.join(folder, 'seedraft.config.mjs'), ES);
    const { stdout, stderr } = await seedraft(below, 'run', 'calm', '--seed', '1');
    expect(stdout + stderr).toMatch(loaded);
    renameSync(path.join(folder, 'seedraft.config.mjs'), path.join(folder, 'seedraft.config.json'));
    const refused = await seedraft(below, 'run', 'calm', '--seed', '1');
    expect([refused.code, refused.stderr]).toEqual([
      64,
      expect.stringContaining(
        'seedraft.config.json is not a config: its extension must be one of .ts, .mts',
      ),
    ]);
    const builtIn = await seedraft(below, 'run', 'calm', '--seed', '1', '--no-config');
    expect([builtIn.code, builtIn.stdout]).toEqual([
      0,
      expect.stringMatching(/^PASS calm, seed 1, the built-in key-value machine\n/),
    ]);
  });
});

describe('an error in a config exits with 64 and names its location', () => {
  const wrong = (name: string, config: string): string => {
    const folder = project(name, 'counter', {});
    writeFileSync(path.join(folder, 'seedraft.config.ts'), config);
    return folder;
  };
  const HEAD =
    "import { defineModel } from 'seedraft/check';\nimport { Counter } from './counter.ts';\n" +
    "const model = defineModel({ name: 'm', initial: 0, operations: {} });\n" +
    'const machine = () => new Counter();\n';
  const LOADED: readonly [string, string, RegExp][] = [
    ['syntax', 'export default {\n  machine: (\n};\n', /seedraft\.config\.ts:3:1: Unexpected "}"/],
    [
      'import',
      "import './gone.ts';\n",
      /seedraft\.config\.ts:1:8: Could not resolve "\.\/gone\.ts"/,
    ],
    ['throws', 'const a = null as any;\n\na.b();\n', /TypeError: .* \(seedraft\.config\.ts:3:3\)/],
    ['nothing', `${HEAD}machine();`, /seedraft\.config\.ts: has no default export/],
    ['shape', `${HEAD}export default { machine, model };`, /workload must be a function/],
  ];
  test('when it is loaded', async () => {
    const output = await loadConfigs(...LOADED.map(([name, config]) => wrong(name, config)));
    expect(output).toEqual(
      LOADED.map(([, , message]) => ['UsageError', expect.stringMatching(message)]),
    );
  });

  const USED: readonly [string, string, RegExp][] = [
    [
      'scenario',
      `${HEAD}export default { machine, model, workload: () => ({}), scenarios: [{ name: 's', faults: [{ at: '1s', crsh: 'n1' }] }] };`,
      /seedraft\.config\.ts: scenario s: .*Did you mean .*crash/,
    ],
    [
      'workload',
      `${HEAD}export default {\n machine, model,\n workload: () => ({\n  next: () => { throw new Error('oh'); } }) };`,
      /the workload's next\(\) threw Error: oh \(at seedraft\.config\.ts:8:23\)/,
    ],
  ];
  test.each(USED)('%s', async (name, config, message) => {
    const { code, stdout, stderr } = await seedraft(
      wrong(name, config),
      'run',
      name === 'scenario' ? 's' : 'swarm',
      '--seed',
      '1',
    );
    expect([code, stdout + stderr]).toEqual([64, expect.stringMatching(message)]);
  });

  test('a custom workload without a config', async () => {
    const folder = wrong('without', '');
    writeFileSync(path.join(folder, 'own.yaml'), 'name: own\nworkload: { kind: own }\n');
    const { code, stderr } = await seedraft(
      folder,
      'run',
      'own.yaml',
      '--seed',
      '1',
      '--no-config',
    );
    expect([code, stderr]).toEqual([
      64,
      expect.stringContaining('own.yaml: its workload needs a machine of your own'),
    ]);
  });
});
