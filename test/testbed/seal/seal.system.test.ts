/**
 * Proves that a definition, a class and a protocol reach no network, file or process from a
 * simulation, and that each way to the clock or to chance is seeded or a finding.
 */
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import path from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import vm from 'node:vm';
import { simulate } from 'seedraft';
import { expect, onTestFinished, test, vi } from 'vitest';
import { GLOBALS, MODULES, namesIn, OUTSIDE_GLOBALS } from '../../../sim/src/seal/builtin-names.ts';
import { writeProject } from '../../programs/project.ts';
import { runProgram, runSeedraft } from '../../tools/command.ts';
import { temporaryFolder } from '../../tools/members.ts';
import { caught, once as onlyOnce, SUBJECTS } from './subjects.mjs';

const SHORT = { name: 'short', workload: { clients: 1, rate: 10, for: '500ms' } };

/** A listener and a folder, with a function that asserts that nothing has reached them. */
async function watchedTarget() {
  const folder = temporaryFolder();
  const file = (name) => path.join(folder, name);
  const keyOf = (...kind) =>
    generateKeyPairSync(...kind).privateKey.export({ type: 'pkcs8', format: 'pem' });
  fs.writeFileSync(file('ec.pem'), keyOf('ec', { namedCurve: 'P-256' }));
  fs.writeFileSync(file('rsa.pem'), keyOf('rsa', { modulusLength: 1024 }));
  fs.writeFileSync(file('late.cjs'), 'module.exports = "loaded";');
  fs.writeFileSync(file('empty'), '');
  const database = new DatabaseSync(file('rows.db'));
  database.exec('CREATE TABLE rows (n)');
  const files = fs.readdirSync(folder);

  let received = '';
  const server = net.createServer((socket) =>
    socket
      .on('error', () => {})
      .on('data', (data) => {
        received += data;
        socket.destroy();
      })
      .unref(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close();
    database.close();
  });

  const assertUntouched = () => {
    expect(received).toBe('');
    expect(fs.readdirSync(folder)).toEqual(files);
    expect(fs.readFileSync(file('empty'), 'utf8')).toBe('');
    expect(database.prepare('SELECT * FROM rows').all()).toEqual([]);
  };
  return { TARGET: JSON.stringify({ port: server.address().port, folder }), assertUntouched };
}

const REFUSED = /called \S+\(\) at ways\.mjs|\S+ was called during a simulated run.*effect/;
const FINDING = /called .+\(\) at .*would differ|was called during a simulated run: take time/;

test('in simulate, each way outside fails although it is caught, and clocks are seeded or findings', async () => {
  const { TARGET, assertUntouched } = await watchedTarget();
  const program = path.join(import.meta.dirname, 'simulate.mjs');
  const { stdout, stderr } = await runProgram(process.execPath, [program], {
    env: { ...process.env, TARGET },
  });
  expect(stdout, stderr).not.toBe('');
  assertUntouched();

  const { tables, late, ...others } = JSON.parse(stdout);
  expect(late).toEqual(expect.arrayContaining(['http.request', 'fs.writeFileSync']));
  const all = (endings, pattern) => {
    for (const [way, ending] of Object.entries(endings))
      expect.soft(ending, way).toEqual(expect.stringMatching(pattern));
  };
  for (const { outside, harmless } of [tables, ...Object.values(others)]) {
    all(outside, REFUSED);
    expect(harmless).toEqual(['1970,225417600,1970,1,64,128,loaded,true']);
  }
  for (const { ambient, caught } of Object.values(others)) all({ ...ambient, caught }, FINDING);

  expect(tables.again).toEqual(tables.ambient);
  const years = Object.values(tables.ambient).slice(0, 8).flat().map(Number);
  expect(years.filter((year) => year < 2029 || year > 2030)).toEqual([]);
  for (const [way, values] of Object.entries(tables.ambient))
    expect.soft(values, way).toBeInstanceOf(Array);
});

test('under a test runner, the same holds, and the test itself still reaches its listener', async () => {
  const { TARGET, assertUntouched } = await watchedTarget();
  vi.stubEnv('TARGET', TARGET);
  const { OUTSIDE, harmless, idle } = await import('./ways.mjs');
  onTestFinished(() => void idle.destroy());
  // Earlier tests in this process may have run programs, which replace `AbortSignal.timeout`.
  const { timeout: _, ...ways } = OUTSIDE;
  for (const subject of [SUBJECTS.tables, SUBJECTS.class, SUBJECTS.protocol]) {
    for (const [name, way] of Object.entries(ways))
      expect.soft(`${simulate(subject(caught(way)), SHORT, 1).sentence}`, name).toMatch(REFUSED);
    expect(simulate(subject(onlyOnce(harmless)), SHORT, 1).verdict).toBe('pass');
  }
  assertUntouched();

  await expect(OUTSIDE.fetch()).rejects.toThrow('fetch failed');
  expect(assertUntouched).toThrow('GET /');
});

test.for(['tables', 'class', 'protocol'])(
  'in fuzz, a call in a callback fails too: %s',
  async (name) => {
    const { TARGET, assertUntouched } = await watchedTarget();
    const cwd = temporaryFolder();
    const imported = (file) => JSON.stringify(path.join(import.meta.dirname, file));
    fs.writeFileSync(
      path.join(cwd, 'config.mjs'),
      `import { SUBJECTS } from ${imported('subjects.mjs')};
    import { LATE } from ${imported('ways.mjs')};
    export default SUBJECTS.${name}(() => void [LATE.tick(), LATE.tick(), LATE.chain()]);`,
    );
    const { code, stdout } = await runSeedraft(
      { cwd, env: { TARGET } },
      ...'fuzz --config config.mjs --seeds 1'.split(' '),
    );
    expect([code, stdout.replace(/\s+/g, ' ')]).toEqual([
      10,
      expect.stringContaining('http.request was called'),
    ]);
    assertUntouched();
  },
);

test('a client that the config connects sends nothing of a handler, and keeps no process alive', async () => {
  const { TARGET, assertUntouched } = await watchedTarget();
  const cwd = temporaryFolder();
  fs.writeFileSync(
    path.join(cwd, 'config.mjs'),
    `import net from 'node:net';
    import { SUBJECTS } from ${JSON.stringify(path.join(import.meta.dirname, 'subjects.mjs'))};
    const queue = [];
    const socket = net.connect(${JSON.parse(TARGET).port}, '127.0.0.1', () => queue.forEach((one) => socket.write(one)));
    export default SUBJECTS.tables(() => void (socket.connecting ? queue.push('x') : socket.write('x')));`,
  );
  const { code, stdout } = await runSeedraft(
    { cwd },
    ...'run machine --config config.mjs --seed 1'.split(' '),
  );
  expect([code, stdout]).toEqual([10, expect.stringContaining('net.Socket.write()')]);
  assertUntouched();
});

test('the rule of a service reaches no file, although it catches the error', async () => {
  const cwd = writeProject({
    'idle.mjs': 'setInterval(() => {}, 100);',
    'seedraft.config.mjs': `import { writeFileSync } from 'node:fs';
      import { defineConfig, program } from 'seedraft/programs';
      export default defineConfig({
        programs: { idle: program('./idle.mjs') },
        always: { logged() { try { writeFileSync('touched', ''); } catch {} return true; } },
        scenarios: [{ name: 'short', workload: { for: '200ms' } }],
      });`,
  });
  const { code, stdout, stderr } = await runSeedraft({ cwd }, 'run', 'short', '--seed', '1');
  expect([code, stdout + stderr]).toEqual([64, expect.stringContaining('fs.writeFileSync')]);
  expect(fs.existsSync(path.join(cwd, 'touched'))).toBe(false);
});

test('a library may do without a timer, and format a date that it discards', () => {
  const filename = '/project/node_modules/library/index.js';
  const ending = (subject, code) =>
    simulate(subject(vm.runInThisContext(code, { filename })), SHORT, 1).verdict;
  const format = 'new Intl.DateTimeFormat("en", { timeZone: "UTC" }).format()';
  expect(ending(SUBJECTS.tables, '() => { try { setTimeout(() => {}); } catch {} }')).toBe('pass');
  expect(ending(SUBJECTS.replayed, '() => { try { Date.now(); } catch {} }')).toBe('violation');
  expect(ending(SUBJECTS.replayed, `() => void ${format}`)).toBe('pass');
  expect(ending(SUBJECTS.replayed, `() => ${format}`)).toBe('violation');
});

test('a class may use files in its own directory, and only there', () => {
  const [elsewhere, link] = [temporaryFolder(), path.join(temporaryFolder(), 'link')];
  fs.symlinkSync(temporaryFolder(), link);
  vi.stubEnv('TMPDIR', link);
  onTestFinished(() => void vi.unstubAllEnvs());
  const sentenceOf = (fileIn) => {
    const config = SUBJECTS.class(() => {});
    const machine = () => {
      let directory;
      return {
        ...config.machine(),
        ownDirectory: {
          open: (given) => {
            directory = given;
          },
          close() {},
        },
        apply() {
          using database = new DatabaseSync(path.join(directory, 'own'));
          database.exec('SELECT 1');
          fs.copyFileSync(path.join(directory, 'own'), fileIn(directory));
        },
      };
    };
    return simulate({ ...config, machine }, SHORT, 1).sentence;
  };
  expect(sentenceOf((directory) => path.join(directory, 'copy'))).toBeNull();
  expect(sentenceOf(() => path.join(elsewhere, 'copy'))).toContain('fs.copyFileSync was called');
  expect(sentenceOf((directory) => `${directory}/../copy`)).toContain('fs.copyFileSync was called');
  expect(fs.readdirSync(elsewhere)).toEqual([]);
});

test('the guards add no global, for which the main thread of fuzz would load a simulator too', async () => {
  const imported = (file) => JSON.stringify(path.join(import.meta.dirname, '../../..', file));
  const code = `import { globalState } from ${imported('packages/testbed/dist/config/global-state.js')};
    import { setTraps } from ${imported('sim/dist/index.js')};
    const before = globalState();
    setTraps();
    console.log(globalState() === before);`;
  const program = path.join(temporaryFolder(), 'traps.mjs');
  fs.writeFileSync(program, code);
  expect((await runProgram(process.execPath, [program])).stdout).toBe('true\n');
});

test('each global of Node has its place in the table, and each harmless name exists', async () => {
  const print = 'console.log(Object.getOwnPropertyNames(globalThis).join(" "))';
  const program = path.join(temporaryFolder(), 'globals.mjs');
  fs.writeFileSync(program, print);
  const { stdout } = await runProgram(process.execPath, [program]);
  const trapped = 'Date queueMicrotask setImmediate setInterval setTimeout';
  expect(namesIn(stdout).sort()).toEqual(
    namesIn([GLOBALS.pure, GLOBALS.harmless, OUTSIDE_GLOBALS, trapped].join(' ')).sort(),
  );

  const missing = Object.entries(MODULES).flatMap(([module, { harmless }]) =>
    namesIn(harmless).filter(
      (name) => name !== '*' && !(name in process.getBuiltinModule(`node:${module}`)),
    ),
  );
  expect(missing).toEqual([]);
});
