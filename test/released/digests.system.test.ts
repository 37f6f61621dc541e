/** Proves that the sound backups and rows of every release pass the checks of their digests. */
import path from 'node:path';
import * as current from 'seedraft';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Replica } from '#replica';
import { runInProcess } from '../tools/in-process.ts';
import { freeAddress, startMember, temporaryFolder } from '../tools/members.ts';
import { until } from '../tools/until.ts';
import { buildsWithPrevious, importReleased } from './build.ts';

const builds = await buildsWithPrevious(
  '0.1.0',
  '0.2.0',
  '0.3.0',
  '0.4.0',
  '0.5.0',
  '0.6.0',
  '0.7.0',
);
const withReleases = test.skipIf(Object.values(builds).includes(null));

const COMMANDS = [
  ['put', 'a', 'small', 1],
  ['put', 'a', 'large é\0', 'x'.repeat(300)],
  ['put', 'a', 'deleted', 1],
  ['delete', 'a', 'deleted'],
  ['expire', 'a', 'small', 3_600_000],
  ['ringAdd', 'b', 'ring', ['x']],
  ['hllAdd', 'b', 'sketch', ['x', 'y']],
  ['bloomAdd', 'b', 'filter', ['x']],
  ['put', 'flushed', 'key', 1],
  ['flush', 'flushed'],
];

const tables = ({ defineMachine, table }) =>
  defineMachine({
    state: () => ({ rows: table().index('length', (text) => text.length) }),
    commands: {
      fill({ rows }) {
        for (let id = 0; id < 200; id += 1) rows.set(id, 'x'.repeat(5 * id));
      },
    },
  });

const KINDS = {
  keys: {
    options: () => ({}),
    fill: async (node) => {
      for (const command of COMMANDS) await node.propose(command);
    },
  },
  tables: {
    options: (version) => ({ machine: tables(version) }),
    fill: (node) => node.commands.fill(),
  },
};

const releases = Object.keys(builds);
withReleases.each([
  ...releases.map((release) => ['keys', release]),
  ...releases.filter((release) => release >= '0.4.0').map((release) => ['tables', release]),
])('%s of %s', async (kind, release) => {
  const old = await importReleased(builds[release], 'packages/seedraft/dist/index.js');
  const folder = temporaryFolder();
  const place = {
    id: 1,
    data: path.join(folder, 'data'),
    address: await freeAddress(),
    clientAddress: await freeAddress(),
    ...(release !== '0.1.0' && { state: 'disk' }),
  };
  const file = path.join(folder, 'backup');
  async function expectSoundBackup() {
    await runInProcess({}, 'backup', file, '--force', '--at', place.clientAddress);
    const { stdout } = await runInProcess({}, 'backup', '--check', file, '--json');
    expect(JSON.parse(stdout)).toMatchObject({ whole: true, isDigestVerified: true });
  }

  const released = await startMember({ ...place, ...KINDS[kind].options(old) }, old.createNode);
  // In 0.1.0, a proposal fails unless a leader is known.
  await until('a leader', () => released.isLeader);
  await KINDS[kind].fill(released);
  await expectSoundBackup();
  await released.stop();

  const steps = [];
  const { rowsCheckDue } = Replica.prototype;
  const spy = vi.spyOn(Replica.prototype, 'rowsCheckDue').mockImplementation(function (at, done) {
    rowsCheckDue.call(this, at, (isOver) => done(isOver, steps.push(isOver)));
  });
  onTestFinished(() => spy.mockRestore());
  const node = await startMember({ ...place, ...KINDS[kind].options(current) });
  await expectSoundBackup();
  if (release === '0.1.0') return;
  await until('the check of the rows', () => steps.includes(true));
  expect(steps.length).toBeGreaterThan(1);
  expect(node.status().problems.map(({ code }) => code)).not.toContain('STATE_CORRUPT');
});
