/**
 * Tests the simulation of a user's own cluster of Node programs. Proves that the programs get time
 * to start before the faults and to recover after them. The data is checked against the model after
 * the last fault, and peers can reach each other on localhost. Failures that the simulator itself
 * causes are not blamed on a program.
 */
import { symlinkSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { runSeedraft } from '../tools/command.ts';
import { assertStruck } from '../tools/struck.ts';
import { writeProject } from './project.ts';
import { inThisThread } from './this-thread.ts';

function projectOf(files, config) {
  const root = writeProject({
    ...files,
    'package.json': '{}',
    'seedraft.config.mjs': `import { kv, queue, register } from 'seedraft/check';
      import { program } from 'seedraft/programs';
      export default { ${config} };`,
  });
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(root, 'node_modules'));
  return root;
}

async function simulate(root, scenario) {
  const programs = await inThisThread(path.join(root, 'seedraft.config.mjs'));
  const result = await programs.simulate({ name: 'test', ...scenario }, 1);
  assertStruck(result);
  return result;
}

async function seedraft(cwd, command) {
  const { stdout, stderr } = await runSeedraft({ cwd }, ...command.split(' '));
  return (stdout + stderr).replaceAll(/\s+/g, ' ');
}

/**
 * Creates a project with an HTTP server that keeps one value in memory. `serves` is a JavaScript
 * expression. While it is false, the server sends empty responses.
 */
function store({
  serves = 'true',
  client = '',
  later = 'read()',
  config = 'model: register()',
  returned = 'answer',
} = {}) {
  const files = {
    'store.js': `let value = null;
      require('http').createServer(({ url }, response) =>
        response.end(${serves} ? JSON.stringify((value = url.slice(1) || value)) : '')).listen(80);`,
    'client.mjs': `import { get } from 'node:http';
      import { json } from 'node:stream/consumers';
      import { operation } from 'seedraft/programs';
      const call = (value) => new Promise((resolve, reject) =>
        get('http://store/' + value, { agent: false, signal: AbortSignal.timeout(100) }, resolve).on('error', reject),
      ).then(json).then((answer) => ${returned});
      const read = (name = 'read') => operation(name, () => call(''));
      export default ({ client, iteration }) => iteration === 1 ? operation('write', 'v1', () => call('v1')) : ${later};
      ${client}`,
  };
  return projectOf(
    files,
    `programs: { store: program('./store.js') }, client: './client.mjs', ${config}`,
  );
}

const workload = { for: '1s', clients: 1, rate: 10 };
const AFTERWARDS = 'export const afterwards = () => read();';

describe('after the faults', () => {
  test.each([AFTERWARDS, ''])('the model sees the loss of the last crash: %s', async (client) => {
    const faults = [{ at: '500ms', crash: 'store-1' }];
    expect((await simulate(store({ client }), { workload, faults })).rule).toBe('LIN');
  });

  test.each([AFTERWARDS, '', "export const afterwards = () => read('all');"])(
    'reads that never work again are a finding: %s',
    async (client) => {
      const root = store({ client, later: 'read()', serves: 'process.uptime() < 0.8' });
      expect(await simulate(root, { workload })).toMatchObject({
        verdict: 'liveness',
        rule: 'READABLE',
      });
    },
  );

  test('writes that succeed do not excuse the reads', async () => {
    const later = `iteration % 2 ? operation('write', 'v1', () => call('v1'))
      : operation('read', () => (process.uptime() < 0.8 ? call('') : Promise.reject()))`;
    expect((await simulate(store({ client: '', later }), { workload })).rule).toBe('READABLE');
  });

  /** A client without `afterwards`, whose `late` operations fail from 0.8 s on. */
  const failingLate = (model, iterate) =>
    projectOf(
      {
        'store.js': "require('http').createServer().listen(80);",
        'client.mjs': `import { operation } from 'seedraft/programs';
          const late = async (output) => (process.uptime() < 0.8 ? output() : Promise.reject());
          const items = [];
          export default ({ iteration }) => ${iterate};`,
      },
      `programs: { store: program('./store.js') }, client: './client.mjs', model: ${model}`,
    );

  test.each([
    [
      'queue()',
      `iteration % 2 ? operation('enqueue', iteration, async () => void items.push(iteration))
        : operation('dequeue', () => late(() => items.shift()))`,
      'dequeue has worked before',
    ],
    [
      'kv()',
      `iteration % 2 ? operation('get', { key: 'x' }, async () => null)
        : operation('get', { key: 'y' }, () => late(() => null))`,
      'get has worked before',
    ],
  ])('with %s, successes of another kind excuse no failure', async (model, iterate, message) => {
    const result = await simulate(failingLate(model, iterate), { workload });
    expect([result.rule, JSON.stringify(result)]).toEqual([
      'READABLE',
      expect.stringContaining(message),
    ]);
  });

  test('a read that fails once, and is never tried again, is no finding', async () => {
    const iterate = `operation('get', { key: 'k' + iteration },
      () => (iteration % 3 ? Promise.resolve(null) : late(() => null)))`;
    const faults = [{ at: '300ms', crash: 'store-1' }];
    const result = await simulate(failingLate('kv()', iterate), { workload, faults });
    expect(result.verdict).toBe('pass');
  });

  test('if afterwards makes no operation, the clients read', async () => {
    const root = store({ client: 'export const afterwards = () => {};' });
    expect((await simulate(root, { workload })).verdict).toBe('pass');
    const faults = [{ at: '500ms', crash: 'store-1' }];
    expect((await simulate(root, { workload, faults })).rule).toBe('LIN');
  });

  test('an idle client reads before an unfinished iteration overwrites the loss', async () => {
    const later = `client === 1
      ? new Promise((done) => setTimeout(done, 2000)).then(() => operation('write', 'v2', () => call('v2')))
      : null`;
    const faults = [{ at: '900ms', crash: 'store-1' }];
    const scenario = { workload: { ...workload, clients: 2 }, faults };
    expect((await simulate(store({ client: AFTERWARDS, later }), scenario)).rule).toBe('LIN');
  });

  test('with rules, the final reads wait for unfinished iterations', async () => {
    const root = store({
      client: AFTERWARDS,
      later: `client === 1
        ? new Promise((done) => setTimeout(done, 2000)).then(() => operation('write', 'v2', () => call('v2')))
        : null`,
      config: `model: register(), always: { last: ({ operations }) =>
        !operations.map(({ name }) => name).join().includes('read,write') }`,
    });
    const { verdict, outcomes } = await simulate(root, { workload: { ...workload, clients: 2 } });
    expect(verdict).toBe('pass');
    expect(outcomes.map(({ operation }) => operation)).toContain('read');
  });

  test.each([AFTERWARDS, ''])(
    'final successes alone give no pass, but may fail: %s',
    async (client) => {
      const late = { client, serves: 'process.uptime() > 3' };
      expect((await simulate(store(late), { workload })).verdict).toBe('inconclusive');
      expect((await simulate(store({ ...late, returned: '7' }), { workload })).rule).toBe('LIN');
    },
  );

  test('a read that fails beside a success is repeated, and is a mistake if it never works', async () => {
    const failing = (times) =>
      store({
        client: `let calls = 0;
      export async function afterwards() {
        await operation('read', 'x', () => ++calls > ${times} ? 'wrong' : Promise.reject());
        await read();
      }`,
      });
    expect((await simulate(failing(2), { workload })).rule).toBe('LIN');
    const { verdict, reason } = await simulate(failing(Infinity), { workload });
    expect([verdict, reason]).toEqual(['mistake', expect.stringContaining('has never succeeded')]);
  });

  test('an operation that the model lacks gives no pass, and hides no violation', async () => {
    const root = store({ client: "export const afterwards = () => read('status');" });
    expect(await simulate(root, { workload })).toMatchObject({
      verdict: 'inconclusive',
      reason: expect.stringContaining('could not judge the final operations'),
    });
    const faults = [{ at: '400ms', crash: 'store-1', restart: '1ms' }];
    expect((await simulate(root, { workload, faults })).rule).toBe('LIN');
  });

  test('rules see operations after healed, despite a grace', async () => {
    const root = store({
      client: "export const afterwards = () => read('final');",
      config: `always: { none: ({ operations, healed }) => healed === null || operations.every(({ began }) => began < healed) },
        eventually: { read: ({ operations }) => operations.some(({ name }) => name === 'final') }`,
    });
    expect((await simulate(root, { workload: { ...workload, grace: '5s' } })).rule).toBe('none');
  });

  test('the clients resume only once the eventually rules hold', async () => {
    const config =
      'model: register(), eventually: { more: ({ operations, healed }) => operations.at(-1).began > healed }';
    expect((await simulate(store({ config }), { workload })).rule).toBe('more');
  });

  test('settles and healed count from the end of the grace', async () => {
    const root = store({
      client: AFTERWARDS,
      serves: 'process.uptime() > 5',
      config: `settles: 1000, eventually: { soon: ({ operations, healed }) =>
        operations.some(({ outcome, ended }) => outcome === 'ok' && ended < healed + 1000) }`,
    });
    expect((await simulate(root, { workload })).rule).toBe('soon');
    expect((await simulate(root, { workload: { ...workload, grace: '5s' } })).verdict).toBe('pass');
  });
});

test('faults wait for the first success, within the warm-up', async () => {
  const root = store({ serves: 'process.uptime() > 9', config: '' });
  const after = (warmUp) =>
    simulate(root, {
      workload: { ...workload, warmUp },
      faults: [{ at: '1ms', crash: 'store-1' }],
    });
  expect((await after('5s')).verdict).toBe('inconclusive');
  const { verdict, simulatedMicros } = await after('60s');
  expect([verdict, simulatedMicros < 30e6]).toEqual(['pass', true]);
});

test.each([
  [{}, /^(?!.*PASS).*only the final operations/],
  [{ warmUp: '60s' }, /PASS /],
])(
  'a service with a slow start is not called broken, and passes only with a warm-up: %j',
  async (more, expected) => {
    const scenario = { name: 'slow', workload: { ...workload, ...more } };
    const config = `model: register(), scenarios: [${JSON.stringify(scenario)}]`;
    const text = await seedraft(
      store({ serves: 'process.uptime() > 45', config }),
      'fuzz --seeds 1 --workers 1',
    );
    expect(text).toMatch(expected);
    expect(text).not.toContain('even without faults');
  },
);

test('a host that restarts does not reach the private port of another', async () => {
  const root = projectOf(
    {
      'app.js': `const [net, name] = [require('net'), require('os').hostname()];
      setTimeout(() => net.createServer((socket) => socket.end(name)).listen(9000, 'localhost'), 300);
      setInterval(() => net.connect(9000).on('error', () => {}).on('data', (text) =>
        require('seedraft/programs').operation(String(text) === name ? 'own' : 'foreign', () => {})), 130);`,
    },
    "sharedLocalhost: true, programs: { app: program('./app.js', { instances: 2 }) }",
  );
  const faults = [{ at: '1s', crash: 'app-1', restart: '10ms' }];
  const { outcomes } = await simulate(root, { network: { splitWrites: false }, faults });
  expect(outcomes.map(({ operation }) => operation)).toEqual(['own']);
});

test('the run without faults has no fault with a range', async () => {
  const faults = [{ at: '300ms..400ms', crash: 'store-1', restart: '1ms' }];
  const config = `model: register(), scenarios: [${JSON.stringify({ name: 'ranged', workload, faults })}]`;
  const text = await seedraft(store({ config }), 'fuzz --seeds 1 --workers 1');
  expect(text).toContain('Rule: LIN');
  expect(text).not.toMatch(/even without faults|split writes/);
});

test.each([
  ['1n', 'model: register()', 'LIN'],
  [
    '((all) => (all.push(all, new Map([[1n, all]])), all))([])',
    'always: { never: ({ operations }) => !operations[2] }',
    'never',
  ],
])('a failure is saved and drawn although JSON refuses %s', async (returned, config, rule) => {
  const text = await seedraft(store({ returned, config }), 'run swarm --seed 1');
  expect(text).toMatch(new RegExp(`Rule: ${rule}.* replay runs/.*report.html`));
});

describe('split writes', () => {
  const project = (onData) =>
    projectOf(
      {
        'a.js': `require('net').createServer((socket) => socket.on('data', ${onData})).listen(80);`,
        'b.js': `setInterval(() => require('net').connect(80, 'a').on('error', () => {}).end('{"term":1}'), 20);`,
      },
      "programs: { a: program('./a.js'), b: program('./b.js') }, scenarios: [{ name: 'calm' }]",
    );

  test('are named by a failure that needs them, and can be turned off', async () => {
    const root = project('JSON.parse');
    const text = await seedraft(root, 'fuzz --seeds 1 --workers 1');
    expect(text).toContain('This failure needs split writes');
    expect(text).not.toContain('even without faults');
    expect((await simulate(root, { network: { splitWrites: false } })).verdict).toBe('pass');
  });

  test('are not blamed if the run without them is inconclusive', async () => {
    const root = project(
      `(text) => { JSON.parse(text); require('seedraft/programs').operation('fails', () => Promise.reject()); }`,
    );
    const text = await seedraft(root, 'run calm --seed 1');
    expect(text).toContain('Rule: ALIVE');
    expect(text).not.toContain('needs split writes');
  });

  test('are turned off by shrink for any other failure', async () => {
    const text = await seedraft(
      project('() => { throw new Error(); }'),
      'shrink calm --seed 1 --runs 15 --for 10m --verbose',
    );
    expect(text).toContain('splitWrites: false');
    expect(text).not.toContain('needs split writes');
  });
});

describe.each([
  [
    'TCP',
    `const net = require('net');
    net.createServer((socket) => socket.on('error', () => {}).end(port)).listen(port, 'localhost');
    setInterval(() => net.connect(peer).on('error', () => {}).on('data', heard), 100);`,
  ],
  [
    'UDP',
    `const [server, client] = [0, 1].map(() => require('dgram').createSocket('udp4'));
    server.on('message', (_, from) => server.send(port, from.port, from.address)).bind(port, 'localhost');
    client.on('message', heard);
    setInterval(() => client.send('', peer), 100);`,
  ],
])('peers on localhost over %s', (_, code) => {
  const heardBy = async (sharedLocalhost, faults = []) => {
    const root = projectOf(
      {
        'peer.js': `const [port, peer] = process.argv.slice(2);
          const heard = (text) => String(text) === peer && require('seedraft/programs').operation(port, () => {});
          ${code}`,
      },
      `sharedLocalhost: ${sharedLocalhost}, programs: {
        a: program('./peer.js', { args: ['3001', '3002'] }), b: program('./peer.js', { args: ['3002', '3001'] }) }`,
    );
    const { outcomes } = await simulate(root, { workload: { for: '1s' }, faults, liveness: false });
    return outcomes.map(({ operation }) => operation).sort();
  };

  test('meet only with sharedLocalhost, and not across a partition', async () => {
    expect(await heardBy(true)).toEqual(['3001', '3002']);
    expect(await heardBy(false)).toEqual([]);
    expect(await heardBy(true, [{ at: '50ms', isolate: 'a-1' }])).toEqual([]);
  });
});

test.each([
  ["import * as lib from './lib'; setTimeout(() => lib(), 2000);", /always has esModuleInterop/],
  ['console.log(Mode.A);', /differs from tsc/],
])('an error that tsc may not cause names esbuild: %s', async (source, hint) => {
  const files = {
    'app.ts': source,
    'modes.d.ts': 'declare const enum Mode { A }',
    'lib.js': 'module.exports = () => {};',
  };
  const root = projectOf(
    files,
    "programs: { app: program('./app.ts') }, scenarios: [{ name: 'calm' }]",
  );
  expect(await seedraft(root, 'run calm --seed 1')).toMatch(hint);
});
