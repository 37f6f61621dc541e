/** Records a data directory and a backup for each machine, at each feature level. */
import { execFile } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { until } from '../../dist/tools/until.js';
import { compareVersions, fixturesOf, RECORDED_RELEASES, unpack } from '../fixtures.mjs';
import { MACHINES, toJson } from '../machines.mjs';

/** A directory remembers its addresses, so the next release needs the same ones to continue it. */
export const ADDRESSES = { address: '127.0.0.1:9400', clientAddress: '127.0.0.1:9401' };
export const MEMBERS = `1=${ADDRESSES.address}/${ADDRESSES.clientAddress}`;
export const BIN = 'packages/seedraft/bin/seedraft.js';

export async function startReleased({ seedraft }, options) {
  const node = await seedraft.createNode({ ...ADDRESSES, log: () => {}, ...options });
  await until('a leader', () => node.isLeader);
  return node;
}

const runCommand = ({ build }, ...words) =>
  promisify(execFile)(process.execPath, [path.join(build, BIN), ...words]);

export const takeBackup = (release, file) =>
  runCommand(release, 'backup', file, '--endpoints', ADDRESSES.clientAddress);

export async function withClient(release, use) {
  const { connect } = await release.load('packages/client/dist/index.js');
  const client = await connect({ endpoints: [ADDRESSES.clientAddress] });
  try {
    return await use(client);
  } finally {
    await client.close();
  }
}

export async function withFolder(use) {
  const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-recorder-'));
  try {
    return await use(folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

export async function recordMembers(release) {
  for (const [machine, { since }] of Object.entries(MACHINES)) {
    if (!release.isAtLeast(since)) continue;
    await recordMember(release, machine);
    if (release.isAtLeast('0.2.0')) await recordMember(release, machine, { raisesLevel: true });
  }

  // A new cluster cannot reach the levels in between, so the release continues older clusters.
  const previous = RECORDED_RELEASES.findLast((one) => compareVersions(one, release.version) < 0);
  for (const name of previous === undefined ? [] : fixturesOf(previous)) {
    const [machine, level] = name.split('-at-level-');
    if (level !== undefined && !existsSync(path.join(release.output, name)))
      await recordMember(release, machine, { continues: [previous, name] });
  }
}

export const recordMember = (release, machine, { raisesLevel = false, continues } = {}) =>
  withFolder(async (folder) => {
    const earlier = continues && unpack(...continues, folder);
    const data = earlier?.file('data') ?? path.join(folder, 'data');
    const round = (earlier?.round ?? 0) + 2;
    const { before, write, read, pausesTimers } = MACHINES[machine];
    if (before && !continues) {
      const first = await startReleased(release, { ...before.options(release.seedraft), data });
      await before.write(first);
      await first.stop();
    }
    const options = MACHINES[machine].options(release.seedraft);
    // From 0.10.0 on, the level of an older cluster would rise by itself.
    const sameLevel = continues && release.isAtLeast('0.10.0') && { raiseLevelAfter: Infinity };
    const node = await startReleased(release, { ...options, ...sameLevel, data });
    const setSwitches = (type, ...switches) =>
      withClient(release, (client) => client.setSwitches({ type, switches }));

    try {
      if (earlier?.paused.length > 0) await setSwitches('Resume', ...earlier.paused);
      if (raisesLevel) await withClient(release, (client) => client.raiseLevel());
      await write(node, round - 1);
      const canPause = node.status().level >= 5;
      // One pause is in the snapshot, and one in the log behind it.
      if (canPause && pausesTimers) await setSwitches('Pause', 'timers');
      await node.snapshot();
      await write(node, round);
      const answers = toJson(await read(node, round, options));
      if (canPause) await setSwitches('Pause', 'commands');

      const { level = 1 } = node.status();
      const name = `${machine}-at-level-${level}`;
      if (existsSync(path.join(release.output, name))) return;
      await release.record(name, async (file) => {
        await takeBackup(release, file('backup'));
        // This leaves the file that announces the jump of the index.
        if (machine === 'keys-in-memory') {
          const place = ['--data', file('restored'), '--id', '1', '--members', MEMBERS];
          await runCommand(release, 'restore', file('backup'), ...place, '--cluster', 'restored');
        }
        const status = await until('an idle member', () => {
          const now = node.status();
          return now.appliedIndex === now.lastIndex && now;
        });
        // A copy of a running member is what a crash leaves. A stop would write all rows first.
        cpSync(data, file('data'), { recursive: true });
        const { stateDigest, paused = [] } = status;
        return { machine, date: Date.now(), round, level, paused, stateDigest, answers };
      });
    } finally {
      await node.stop();
    }
  });
