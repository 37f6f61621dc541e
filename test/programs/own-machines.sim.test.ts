/** Proves that whole members serve the user's state machine among simulated programs. */
import path from 'node:path';
import { loadConfig } from 'seedraft';
import { expect, test } from 'vitest';
import { read } from '../docs/manual.ts';
import { ROOT } from '../mutants/root.ts';
import { withSomeSeed } from '../tools/seeds.ts';
import { simulate } from '../tools/struck.ts';
import { writeProject } from './project.ts';

function configOf(files) {
  const folder = writeProject({
    node_modules: { link: path.join(ROOT, 'node_modules') },
    'package.json': '{ "type": "module" }',
    ...files,
  });
  return loadConfig(path.join(folder, 'seedraft.config.ts'));
}

const MACHINES = {
  'any.ts': `export const any = { '~standard': { version: 1, vendor: 'test', validate: (value) => ({ value }) } };`,
  'tables.ts': `import { defineMachine, table } from 'seedraft';
    import { any } from './any.ts';
    export default defineMachine({
      state: () => ({ sent: table<number, string>() }),
      commands: {
        add: { input: any, run: (_, to, { emit }) => void emit.mail(to) },
        mailed: { internal: true, input: any, run: ({ sent }, { result }) => void sent.set(sent.size, result) },
      },
      queries: { last: { input: any, run: ({ sent }) => sent.get(sent.size - 1) ?? null } },
      effects: {
        mail: { input: any, run: async () => (await fetch(process.env.MAIL)).text(), onResult: 'mailed' },
      },
    });`,
  'replayed.ts': `import { defineConfig } from 'seedraft';
    import { defineMachine } from 'seedraft/server';
    import { any } from './any.ts';
    const machine = defineMachine({ state: () => ({ count: 0 }), commands: { add: { input: any, run: (state) => ++state.count } } });
    export default defineConfig({ machine });`,
  'class.ts': `import { any } from './any.ts';
    export default class Counter {
      inputSchemas = { command: any, query: any };
      count = 0;
      apply() { return ++this.count; }
      query() { return this.count; }
      snapshot() { return [this.count].values(); }
      restore(chunks) { [this.count] = chunks; }
    }`,
  'mail.ts': `import { createServer } from 'node:http';
    createServer((_, response) => response.end('queued')).listen(80);`,
  'call.ts': `import { operation } from 'seedraft/programs';
    export const call = (route) => operation(route, async () => {
      const signal = AbortSignal.timeout(1000);
      const response = await fetch('http://' + route.replace('/', ':8080/'), { method: 'POST', body: '1', signal });
      if (!response.ok) throw new Error(await response.text());
      return (await response.json()).result;
    });`,
};
const MAIL = `'mail.example': program('./mail.ts')`;
const ENV = `env: { MAIL: 'https://mail.example' }`;
const IS_MAILED = `'a mail is sent': ({ operations }) => operations.some(({ output }) => output === 'queued')`;

test('cluster() serves every form of machine over HTTP, and a seed repeats its run', async () => {
  const config = await configOf({
    ...MACHINES,
    'client.ts': `import { call } from './call.ts';
      const routes = ['tables/commands/add', 'tables/queries/last', 'replayed/commands/add', 'class/command'];
      export default () => Promise.all(routes.map(call));`,
    'seedraft.config.ts': `import { cluster, defineConfig, program } from 'seedraft/programs';
      const quick = { 'election-timeout': '300ms', 'snapshot-entries': '5' };
      const api = { http: 8080 };
      export default defineConfig({
        programs: {
          tables: cluster({ api, settings: { ...quick, machine: './tables.ts' }, ${ENV} }),
          replayed: cluster({ api, members: 1, settings: () => ({ ...quick, machine: 'replayed.ts' }) }),
          class: cluster({ api, members: 1, settings: { ...quick, machine: './class.ts' } }),
          ${MAIL},
        },
        client: './client.ts',
        eventually: {
          ${IS_MAILED},
          'each cluster has lost its leader': ({ log }) =>
            ['tables', 'replayed', 'class'].every((name) =>
              log.some(({ program, line }) => program.startsWith(name) && /leader.* term [2-9]|term [2-9].*leader/.test(line))),
          'every route works after the faults': ({ operations }) =>
            new Set(operations.filter((one) => one.began > 3000 && one.outcome === 'ok').map((one) => one.name)).size === 4,
        },
      });`,
  });
  const faults = [1, 1.4, 1.8, 2.2, 2.6].map((at) => ({
    at: `${at}s`,
    crash: 'leader',
    restart: '50ms',
  }));
  const scenario = { name: 'leaders', workload: { for: '5s', clients: 1, rate: 5 }, faults };
  const passed = withSomeSeed(
    'the leader of each cluster crashes',
    2,
    (seed) => {
      const result = simulate(config, scenario, seed);
      return result.rule !== 'each cluster has lost its leader' && { seed, ...result };
    },
    8,
  );
  expect(passed.verdict, passed.sentence ?? passed.reason).toBe('pass');
  expect(passed.limits).toBeUndefined();
  expect(simulate(config, scenario, passed.seed).hash).toBe(passed.hash);
});

test('createNode serves a machine, and outlives warnings that suggest a command', async () => {
  const config = await configOf({
    ...MACHINES,
    'member.ts': `import { hostname } from 'node:os';
      import { createNode } from 'seedraft/server';
      import machine from './tables.ts';
      const all = [1, 2, 3].map((id) => ({ id, address: \`app-\${id}:7000\`, clientAddress: \`app-\${id}:7001\` }));
      const self = all.find(({ address }) => address.startsWith(hostname()));
      await createNode({
        ...self, peers: all.filter((one) => one !== self), machine, data: '/data', insecure: true,
        machineFile: new URL('./tables.ts', import.meta.url),
        apis: { http: '0.0.0.0:8080' }, httpAddress: '0.0.0.0:7002',
      });`,
    'client.ts': `import { operation } from 'seedraft/programs';
      import { call } from './call.ts';
      export default async () => {
        await call('app-1/commands/add');
        await call('app-1/queries/last');
        for (const page of ['', 'status', 'cluster', 'metrics', 'readyz'])
          await operation('monitor', async () => (await fetch('http://app-1:7002/' + page)).status);
      };`,
    'seedraft.config.ts': `import { defineConfig, program } from 'seedraft/programs';
      export default defineConfig({
        programs: { app: program('./member.ts', { instances: 3, ${ENV} }), ${MAIL} },
        client: './client.ts',
        always: { 'no page fails': ({ operations }) => !operations.some(({ output }) => output === 500) },
        eventually: {
          ${IS_MAILED},
          'a warning suggests a command': ({ log }) => log.some(({ line }) => line.includes('\`npx seedraft ')),
        },
      });`,
  });
  const faults = [{ at: '3s', own: 'SIGTERM', target: 'mail.example-1', for: '10s' }];
  const scenario = { name: 'outage', workload: { for: '14s', clients: 1, rate: 1 }, faults };
  const { verdict, sentence, reason, limits } = simulate(config, scenario, 1);
  expect([verdict, limits], sentence ?? reason).toEqual(['pass', undefined]);
});

test('the sample of two clusters makes money if its payment lacks the key', async () => {
  const blocks = read('docs/applications/several-clusters.md').matchAll(
    /^```ts (\S+)\n(.*?)^```/gms,
  );
  const files = Object.fromEntries([...blocks].map(([, name, text]) => [name, text]));
  const keyless = files['bank.ts'].replace("headers: { 'Idempotency-Key': key },", '');
  expect(keyless).not.toBe(files['bank.ts']);

  const config = await configOf({ ...files, 'bank.ts': keyless });
  const rule = withSomeSeed(
    'a rule is broken',
    7,
    (seed) => simulate(config, 'swarm', seed).rule,
    12,
  );
  expect(rule).toBe('no money is made');
});
