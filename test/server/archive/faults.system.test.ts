/**
 * Proves with three processes under load, through kills, a migration and an outage of the store,
 * that restores to random moments equal a model of the acknowledged commands. It does so again
 * after all disks are wiped, on the restored cluster.
 */
import { rmSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import * as fc from 'fast-check';
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { z } from 'zod';
import { until } from '../../tools/until.ts';
import { ANY, deployment, PREFIX } from './deployment.ts';

/** Each archive is restored to this many random points in time. Soak tests use more. */
const MOMENTS = process.env.SEEDRAFT_PROPERTIES === undefined ? 5 : 20;

/** Each version stores the sum under another name. */
const bank = (version) => `import { defineMachine, table } from 'seedraft';
  export default defineMachine({
    version: ${version},
    state: () => ({ accounts: table() }),
    ${version > 1 ? `migrate: { accounts: (row, version) => ({ v${version}: row['v' + version] }) },` : ''}
    commands: {
      add: {
        input: ${ANY},
        run({ accounts }, { key, amount }, { time }) {
          accounts.set(key, { v${version}: (accounts.get(key)?.v${version} ?? 0) + amount });
          return time;
        },
      },
    },
  });`;

const caller = defineMachine({
  state: () => ({ accounts: table() }),
  commands: { add: { input: z.any(), run() {} } },
});

test('restores to random moments equal the model, also on the restored cluster', async () => {
  const cluster = await deployment(3, '--machine bank.mjs --snapshot-entries 150');
  const { store, members, list, start, leader, archived, write, lines, json, file } = cluster;
  const acknowledged = [];
  let amount = 0;

  async function underLoad(version) {
    const client = await cluster.client({ machine: caller });
    const add = async () => {
      const input = { key: (++amount * 7) % 40, amount };
      acknowledged.push({ ...input, time: await client.commands.add(input) });
    };
    let [isOver, isStarting] = [false, false];
    // The pause only bounds the load. It is long while a member starts, since each restore would
    // replay all that was written meanwhile.
    const load = (async () => {
      while (!isOver) await Promise.all([add(), add().then(add), pause(isStarting ? 1000 : 20)]);
    })();
    const progress = () => {
      const wanted = acknowledged.length + 60;
      return until('more commands', () => acknowledged.length >= wanted);
    };
    const kill = async (member) => {
      await member.process.end('SIGKILL');
      await progress();
      isStarting = true;
      await start(member);
      isStarting = false;
      // The next fault must strike under full load.
      await progress();
    };

    await progress();
    write('bank.mjs', bank(version));
    const first = await leader();
    await kill(first.member);
    await store.stop();
    await until('a failed upload', async () => (await leader()).status.archive.failure !== '');
    for (const member of members) if (member !== first.member) await kill(member);
    await store.start();
    await until('the migration', async () => (await leader()).status.rows.version === version);
    await progress();
    isOver = true;
    await load;
    await client.close();
    const status = await archived();
    expect(status.term).toBeGreaterThan(first.status.term);
    return status.history;
  }

  async function expectModel(flags, version, date) {
    const sums = new Map();
    for (const { key, amount: added, time } of acknowledged)
      if (time <= date) sums.set(key, (sums.get(key) ?? 0) + added);
    const rows = [...sums]
      .sort(([a], [b]) => a - b)
      .map(([key, sum]) => ({ key, row: { [`v${version}`]: sum } }));
    expect(await lines(`rows export accounts --machine v${version}.mjs ${flags}`)).toEqual(rows);
  }

  write('bank.mjs', bank(1));
  await cluster.bootstrap();
  let parent = '';
  for (const version of [2, 3]) {
    write(`v${version}.mjs`, bank(version));
    const known = acknowledged.length;
    const history = await underLoad(version);
    expect(history.parent).toBe(parent);
    parent = history.id;
    for (const { id, process } of members) {
      await process.end('SIGKILL');
      rmSync(file(`n${id}`), { recursive: true });
    }

    const source = `--backup ${PREFIX} --history ${history.id}`;
    const times = [...new Set(acknowledged.slice(known).map(({ time }) => time))];
    const [min] = times.sort((a, b) => a - b);
    // Each gap between two commands is equally likely, so that few moments fall into pauses.
    const moments = fc
      .integer({ min: 1, max: times.length - 1 })
      .chain((n) => fc.integer({ min: times[n - 1], max: times[n] - 1 }));
    for (const date of await fc.sample(fc.noBias(moments), { numRuns: MOMENTS, seed: version }))
      await expectModel(`${source} --to ${new Date(date).toISOString()}`, version, date);
    await expectModel(`${source} --latest`, version, Infinity);
    const causes = (
      await lines(
        `changes ${PREFIX} --history ${history.id} --from ${new Date(min).toISOString()} --json`,
      )
    ).map(({ cause }) => cause);
    expect(new Set(causes)).toEqual(new Set(['command', 'migration']));
    if (version === 3) break;

    for (const { id } of members)
      await json(
        `restore ${PREFIX} --latest --history ${history.id} --data n${id} --id ${id} --members ${list} --json`,
      );
    await Promise.all(members.map((member) => start(member, `--data n${member.id}`)));
    await archived();
  }
});
