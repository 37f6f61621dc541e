import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { encodePiece, HEADER } from '../../packages/replica/src/contract/snapshot-stream.ts';
import { HIGHEST_LEVEL } from '../../packages/replica/src/index.ts';
import { encodeBackup, writeBackup } from '../../packages/store/src/level/backup-file.ts';
import { runInProcess } from '../tools/in-process.ts';

const place = mkdtempSync(path.join(tmpdir(), 'seedraft-newer-'));
afterAll(() => rmSync(place, { recursive: true }));

test('a backup of a cluster at a higher feature level', async () => {
  const about = {
    clusterId: 'c',
    member: 1,
    version: '9.1.0',
    takenAt: 0,
    index: 1,
    term: 1,
    clusterTime: 0,
    stateDigest: '0'.repeat(16),
    configurationIndex: 0,
    configuration: { members: [], outgoing: null, autoLeave: false, highestId: 1 },
  };
  async function* state() {
    yield encodePiece(HEADER, [HIGHEST_LEVEL + 1, 0]);
  }
  const file = path.join(place, 'newer.backup');
  await writeBackup(file, encodeBackup(about, state()), { overwrite: false });

  const data = path.join(place, 'data');
  const members = ['--members', '1=127.0.0.1:1/127.0.0.1:2', '--id', '1'];
  expect(await runInProcess({}, 'restore', file, '--data', data, ...members)).toMatchObject({
    code: 64,
    stderr: expect.stringMatching(/feature level 7, .* reads 6: use seedraft 9\.1\.0 or newer/),
  });
  expect(existsSync(data)).toBe(false);
});
