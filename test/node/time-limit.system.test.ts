/** Proves that code which is stopped while it prints leaves stdout and stderr working. */
import { stripVTControlCharacters } from 'node:util';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { runProgram } from '../tools/command.ts';
import { freeAddress, temporaryFolder } from '../tools/members.ts';

const run = (code) =>
  runProgram(
    process.execPath,
    [
      '--input-type=module',
      '-e',
      `import { timeLimit } from './packages/node/dist/runtime/time-limit.js'; ${code}`,
    ],
    { cwd: ROOT },
  );

test.each(["console.log('.'), console.error('.')", "kept('.')"])(
  'both streams print after 40 stops in %s',
  async (print) => {
    const { stdout, stderr } = await run(`
      const kept = process.stderr.write.bind(process.stderr), { inTime } = timeLimit(2);
      let stops = 0;
      for (let round = 0; round < 40; round += 1) {
        if (!inTime(() => { for (;;) ${print}; })) stops += 1;
        for (const stream of [process.stdout, process.stderr]) await new Promise((done) => stream.write('', done));
      }
      console.log(stops); console.error(stops);`);
    expect([stdout.slice(-3), stderr.slice(-3)]).toEqual(['40\n', '40\n']);
    expect(stderr).toContain('.');
  },
);

test('an optimised loop that only fills arrays is stopped', async () => {
  const { stdout } = await run(`
    const last = [];
    console.log(timeLimit(1500).inTime(() => { for (;;) last[0] = new Array(1000).fill({}); }));`);
  expect(stripVTControlCharacters(stdout)).toBe('false\n');
});

test('output keeps its order, and a mistaken write throws in the code that made it', async () => {
  const result = await run(`
    let kept;
    timeLimit(60_000).inTime(() => {
      kept = process.stdout.write;
      console.log('first');
      process.stdout.write('6869', 'hex', () => kept(' done'));
      for (const args of [[1], ['', 'no-encoding']])
        try { process.stdout.write(...args); } catch ({ code }) { console.error(code); }
    });`);
  expect(result).toEqual({
    code: 0,
    stdout: 'first\nhi done',
    stderr: 'ERR_INVALID_ARG_TYPE\nERR_UNKNOWN_ENCODING\n',
  });
});

test.each([
  [10_000, 1],
  [4, 2 ** 20],
])('after %i writes of %i bytes, the rest is dropped and counted', async (count, length) => {
  const { stdout, stderr } = await run(`
    timeLimit(60_000).inTime(() => {
      for (let at = 0; at < ${count} + 3; at += 1) process.stdout.write(Buffer.alloc(${length}, 'x'));
    });`);
  expect(stdout.length).toBe(count * length);
  expect(stderr).toContain(' 3 further writes');
});

test('consecutive texts take one write, and each calls back', async () => {
  const { stdout } = await run(`
    const { write } = process.stdout;
    let writes = 0, callbacks = 0;
    process.stdout.write = (...args) => (writes += 1, write.apply(process.stdout, args));
    await new Promise((done) => timeLimit(60_000).inTime(() => {
      for (const letter of 'abc') process.stdout.write(letter, () => ++callbacks === 3 && done());
    }));
    console.log(' ' + writes);`);
  expect(stdout).toBe('abc 1\n');
});

test('a dropped write calls back, a buffer may be reused, and an exit prints what waits', async () => {
  const result = await run(`
    const { inTime } = timeLimit(60_000), buffer = Buffer.alloc(1);
    await new Promise((done) => inTime(() => {
      for (let at = 0; at < 10_000; at += 1) process.stdout.write('');
      process.stdout.write('dropped', done);
    }));
    inTime(() => {
      for (const letter of 'abc') process.stdout.write(buffer.fill(letter));
      process.exit(3);
    });`);
  expect(result).toMatchObject({ code: 3, stdout: 'abc' });
});

test('while a debugger can attach, there is no limit and output is not deferred', async () => {
  const { stdout } = await run(`
    import inspector from 'node:inspector';
    const limit = timeLimit(1), { write } = process.stdout;
    inspector.open(0, '127.0.0.1');
    console.log(limit.timeout, limit.inTime(() => {
      for (const end = limit.cpuTime() + 100; limit.cpuTime() < end; );
      console.log(write === process.stdout.write);
    }));
    inspector.close();
    console.log(limit.timeout, limit.inTime(() => { for (;;); }));`);
  expect(stripVTControlCharacters(stdout)).toBe('true\nInfinity true\n1 false\n');
});

test('the CPU time leaves other threads out, and is in ms', async () => {
  const { stdout } = await run(`
    import { pbkdf2, pbkdf2Sync } from 'node:crypto';
    import { promisify } from 'node:util';
    const { cpuTime } = timeLimit(1), shares = [];
    for (const hash of [promisify(pbkdf2), pbkdf2Sync]) {
      const [own, all] = [cpuTime(), process.cpuUsage()];
      while (process.cpuUsage(all).user < 200_000) await hash('', '', 100_000, 32, 'sha256');
      shares.push(Math.round((cpuTime() - own) / (process.cpuUsage(all).user / 1000)));
    }
    console.log(shares.join());`);
  expect(stdout).toBe('0,1\n');
});

test('no transaction makes Node load a module, which a stop would leave broken for good', async () => {
  const { stdout } = await run(`
    import { defineMachine, table, UNSUPERVISED } from './packages/machine/dist/index.js';
    const { evaluation } = defineMachine({
      state: () => ({ rows: table().index('at', ({ at }) => +at) }),
      effects: { mail: { run() {} } },
      commands: {
        add({ rows }, _, { emit }) {
          rows.set(crypto.randomUUID(), { at: new Date(), bytes: new Uint8Array(2), text: 'é', all: new Set([1n]) });
          emit.mail();
          console.error(rows.first(), new Error());
        },
        fail: ({ rows }) => void rows.set(1, { at: 1, print() {} }),
      },
    })();
    const { inTime } = timeLimit(60_000), loaded = [];
    const watched = (action) => inTime(() => {
      const { length } = process.moduleLoadList;
      action();
      loaded.push(...process.moduleLoadList.slice(length));
    });
    evaluation.supervise({ ...UNSUPERVISED, inTime: watched });
    const commands = [{ call: ['add'], key: ['', 'k'] }, ['fail']];
    const [{ results }] = evaluation.evaluate([commands], { date: 1, maxBytes: 1 << 20 }).entries;
    console.log(JSON.stringify([loaded, results.map(([, code]) => code)]));`);
  expect(JSON.parse(stdout)).toEqual([[], [null, 'MACHINE_ERROR']]);
});

test("a member's watchdog stops loops, passes errors on, and leaves no trace", async () => {
  const { stdout } = await runProgram(
    process.execPath,
    [
      '--expose-gc',
      '--input-type=module',
      '-e',
      `
      import { cheapestWatchdog } from './packages/node/dist/runtime/hard-stop.js';
      import { setTimeout as pause } from 'node:timers/promises';
      const watchdog = cheapestWatchdog(), seen = [], error = new Error('own');
      seen.push(watchdog(() => { for (;;); }, 5), watchdog(() => /(a+)+$/.test('a'.repeat(60) + 'b'), 5));
      try { watchdog(() => { throw error; }, 60_000); } catch (thrown) { seen.push(thrown === error); }
      let stack, hasRun = false;
      seen.push(watchdog(() => { stack = new Error().stack; queueMicrotask(() => { hasRun = true; }); }, 60_000));
      seen.push(hasRun, stack.includes('node:inspector'));
      const logged = ((object) => (console.error(object), new WeakRef(object)))({});
      do { await pause(20); gc(); } while (logged.deref() !== undefined);
      console.log(seen.join());`,
    ],
    { cwd: ROOT, timeout: 120_000 },
  );
  expect(stdout).toBe('false,false,true,true,false,true\n');
});

test("in a worker, a member's watchdog lets the worker exit", async () => {
  const inWorker = `import('./packages/node/dist/runtime/hard-stop.js').then(({ cheapestWatchdog }) => {
    cheapestWatchdog()(() => process.exit(3), 60_000);
    Atomics.store(require('node:worker_threads').workerData, 0, 1);
  })`;
  const { stdout } = await runProgram(
    process.execPath,
    [
      '-e',
      `
    const wentOn = new Int32Array(new SharedArrayBuffer(4));
    new worker_threads.Worker(${JSON.stringify(inWorker)}, { eval: true, workerData: wentOn })
      .on('exit', (code) => console.log([code, wentOn[0]].join()));`,
    ],
    { cwd: ROOT },
  );
  expect(stdout).toBe('3,0\n');
});

const NO_INSPECTOR = [
  '--import',
  'data:text/javascript,Object.defineProperty(process.features, "inspector", { value: false })',
];
const REFUSED = expect.stringMatching(/^TRY_AGAIN .*no free file descriptors/);

test.skipIf(process.platform === 'win32').each([
  ['calls are answered', [], [2, 2, 2, 2], [2, 3]],
  [
    'and without the inspector, calls are refused',
    NO_INSPECTOR,
    [REFUSED, REFUSED, REFUSED, REFUSED],
    [1, 2],
  ],
])('without free file descriptors %s, and the application lives', async (_, flags, first, last) => {
  const options = { id: 1, address: await freeAddress(), data: temporaryFolder() };
  const program = `
      import { closeSync, openSync } from 'node:fs';
      import { createNode, defineMachine, table } from 'seedraft';
      import { decodeAnswer, encodeRequest } from './packages/machine/dist/index.js';
      const machine = defineMachine({
        state: () => ({ rows: table() }),
        commands: { add: ({ rows }) => (rows.set(rows.size, 1), rows.size) },
        queries: { count: ({ rows }) => rows.size },
      });
      const node = await createNode({ ...${JSON.stringify(options)}, machine, afterHardStop: 'continue', log() {} });
      await node.commands.add();
      const held = [], outcomes = [];
      // Unlike the typed methods, these do not try again until their timeout.
      const outcome = async (sent) => {
        const value = decodeAnswer(await sent);
        return value.code ? value.code + ' ' + JSON.stringify(value.details) : value;
      };
      try { for (;;) held.push(openSync('/dev/null')); } catch {}
      outcomes.push(await outcome(node.propose(encodeRequest('add'))));
      for (let free = 0; free <= 6; free += 1) {
        outcomes.push(await outcome(node.query(encodeRequest('count'))));
        closeSync(held.pop());
      }
      for (const descriptor of held) closeSync(descriptor);
      outcomes.push(await node.commands.add());
      await node.stop();
      console.log(JSON.stringify(outcomes));`;
  const limited = ['-c', 'ulimit -n 400 && exec "$@"', 'sh', process.execPath];
  const { stdout, ...exit } = await runProgram(
    'sh',
    [...limited, ...flags, '--input-type=module', '-e', program],
    { cwd: ROOT },
  );
  expect(exit).toEqual({ code: 0, stderr: '' });
  const outcomes = JSON.parse(stdout);
  expect(outcomes.slice(0, 4)).toEqual(first);
  expect(outcomes.slice(-2)).toEqual(last);
});
