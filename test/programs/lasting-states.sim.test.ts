/**
 * Proves with real members in virtual time that an operator sees a state without progress, and that
 * a restarted member makes an idle leader write the time.
 */
import { symlinkSync } from 'node:fs';
import path from 'node:path';
import { loadConfig, simulate } from 'seedraft';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { writeProject } from './project.ts';

/** Runs `body` beside three members, and returns what it returns. */
async function reportOf(body, faults) {
  const folder = writeProject({
    'seedraft.config.mjs': `import { cluster, defineConfig, program } from 'seedraft/programs';
      export default defineConfig({
        programs: { store: cluster({ members: 3 }), app: program('./app.mjs') },
        always: { unfinished: ({ exposed }) => exposed['app-1']?.report ?? true },
      });`,
    'app.mjs': `import { setTimeout as sleep } from 'node:timers/promises';
      import { connect } from 'seedraft/client';
      import { expose } from 'seedraft/programs';
      const options = { endpoints: ['store-1:7001'], timeouts: { connect: 20_000, call: 20_000 } };
      expose('report', JSON.stringify(await (async () => { ${body} })()));`,
  });
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));
  const config = await loadConfig(path.join(folder, 'seedraft.config.mjs'));
  const scenario = { name: 'lasting', workload: { for: '70s' }, faults };
  return JSON.parse(simulate(config, scenario, 1).sentence);
}

test('a leader reports NO_PROGRESS for a follower that takes no entries, and stays ready', async () => {
  const report = await reportOf(
    `const client = await connect(options);
    await sleep(8000);
    // These are more than the leader sends without an acknowledgement.
    for (let count = 0; count < 100; count += 1) await client.kv().put('a', count);
    await sleep(43_000);
    const { leaderAddress } = await client.status();
    const get = (page) => fetch('http://' + leaderAddress.replace('7001', '7002') + page);
    const { problems } = await (await get('/status')).json();
    return [(await get('/readyz')).status, problems.map(({ code, subject }) => code + ' ' + subject)];`,
    [{ at: '8s', 'disk-full': 'follower', for: '60s' }],
  );
  expect(report).toEqual([200, [expect.stringMatching(/^NO_PROGRESS catch-up \d$/)]]);
});

test('an idle cluster writes the time for a restarted member, and then nothing', async () => {
  const [before, after] = await reportOf(
    `const writer = await connect(options);
    await writer.kv().put('a', 1);
    await writer.close();
    const look = async () => {
      const client = await connect(options);
      const { commitIndex, clusterTime } = await client.status();
      await client.close();
      return { commitIndex, clusterTime };
    };
    return [await sleep(1000).then(look), await sleep(25_000).then(look)];`,
    [{ at: '15s', crash: 'follower', restart: '200ms' }],
  );
  // One entry is for its connection, and one may follow when it has caught up.
  expect([1, 2]).toContain(after.commitIndex - before.commitIndex);
  expect(after.clusterTime - before.clusterTime).toBeGreaterThan(5000);
});
