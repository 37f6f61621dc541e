/**
 * Proves with real members and clients in virtual time that `kv.watch` switches to another member
 * if its member's disk is full, and that the operator sees why.
 */
import { symlinkSync } from 'node:fs';
import path from 'node:path';
import { loadConfig, simulate } from 'seedraft';
import { expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { writeProject } from './project.ts';

test('a watch goes on at another member, and the first reports a problem and metrics', async () => {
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
      const writer = await connect(options);
      await writer.kv().put('counter', 0);
      const watcher = await connect(options);
      await watcher.kv().get('counter');
      const { leaderAddress } = await watcher.status();
      const report = { resets: 0 };
      void (async () => {
        for await (const { item, items } of watcher.kv().watch('counter')) {
          report.resets += Number(items !== undefined);
          report.seen = (item ?? items[0]).value;
        }
      })();
      for (let count = 1; count <= 18; count += 1) {
        await writer.kv().put('counter', count);
        await sleep(1000);
      }
      const page = await fetch('http://' + leaderAddress.replace('7001', '7002') + '/metrics');
      report.metrics = (await page.text()).match(/(?<=^seedraft_)(problem|watches).*/gm);
      expose('report', JSON.stringify(report));`,
  });
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));

  const config = await loadConfig(path.join(folder, 'seedraft.config.mjs'));
  const faults = [{ at: '8s', 'disk-full': 'leader', for: '30s' }];
  const { sentence } = simulate(config, { name: 'full', workload: { for: '40s' }, faults }, 1);
  expect(JSON.parse(sentence)).toEqual({
    resets: 2,
    seen: 18,
    metrics: expect.arrayContaining([
      expect.stringContaining('DISK_FULL'),
      expect.stringContaining('WATCHES_REFUSED'),
      'watches_ended_behind_total 1',
      expect.stringMatching(/^watches_refused_behind_total [1-9]$/),
    ]),
  });
});
