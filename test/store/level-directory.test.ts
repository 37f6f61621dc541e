/**
 * A data directory among foreign files, and its permissions. Proves: a volume's own files disturb
 * neither metrics nor a restore; a missing store is not mistaken for a first start; and a file's
 * name is durable before any write to it is acknowledged.
 */
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { defaultConfig } from 'seedraft/core';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { promiseFiles } from '../../packages/node/src/storage/promise-files.ts';
import { bytesBelow } from '../../packages/store/src/level/files.ts';
import {
  DurableFiles,
  type Opening,
  openDirectory,
  writeBackup,
} from '../../packages/store/src/level/index.ts';
import { entries, write } from '../sim/disk/fixtures.ts';
import { TestHost } from '../sim/disk/host.ts';
import { createMember, openMember, Scratch } from './real-member.ts';

const scratch = new Scratch();
afterAll(() => scratch.remove());

const open = (directory: string): Promise<Opening> =>
  openDirectory({ directory, durability: 'default', events: new TestHost(), onFailure: () => {} });

async function member(): Promise<string> {
  const directory = scratch.fresh();
  await createMember(directory);
  return directory;
}

const storeOf = (directory: string): string => path.join(directory, 'store-000001');

describe('a missing store', () => {
  it('is refused with the files to remove, after which the member starts as new', async () => {
    const directory = await member();
    rmSync(storeOf(directory), { recursive: true });
    // The files that a member keeps beside its store.
    const beside = ['last-commit.json', 'last-stop.json', 'promised-1000'];
    for (const name of beside) writeFileSync(path.join(directory, name), '{}');
    const refusal = await open(directory);
    if (refusal.outcome !== 'refused') throw new Error(refusal.outcome);
    expect(refusal.code).toBe('STORE_MISSING');
    expect(refusal.sentence).toMatch(/is the volume mounted\?/);
    const toRemove = /remove (.*)$/.exec(refusal.sentence)![1]!.split(' ');
    const all = [...beside, 'lock'].sort();
    expect(toRemove.sort()).toEqual(all.map((name) => path.join(directory, name)));
    for (const name of toRemove) rmSync(name, { recursive: true });
    expect(await open(directory)).toEqual({ outcome: 'empty' });
    await createMember(directory);
    await (await openMember(directory)).close();
  });
});

describe('foreign files in the directory', () => {
  it('are not counted if they are unreadable or belong to the volume', async () => {
    const directory = await member();
    const running = await openMember(directory);
    const before = await running.bytesOnDisk();
    for (const name of ['lost+found', '.snapshot', '.Trash-1000', 'notes']) {
      mkdirSync(path.join(directory, name));
      writeFileSync(path.join(directory, name, 'large'), new Uint8Array(1_000_000));
      chmodSync(path.join(directory, name), 0o000);
      // Restore the permissions, or only root could remove the folder.
      onTestFinished(() => chmodSync(path.join(directory, name), 0o700));
    }
    expect(await running.bytesOnDisk()).toBe(before);
    await running.close();
    expect(bytesBelow(path.join(directory, 'not-there'))).toBe(0);
  });
});

describe.skipIf(process.platform === 'win32')('names', () => {
  it('only the owner may read a store or a backup', async () => {
    const directory = await member();
    const modeOf = (name: string): number => statSync(name).mode & 0o777;
    expect([directory, storeOf(directory)].map(modeOf)).toEqual([0o700, 0o700]);
    const file = path.join(directory, 'a.backup');
    const bytes = async function* (): AsyncGenerator<Uint8Array> {
      yield new Uint8Array(3);
    };
    expect(await writeBackup(file, bytes(), { overwrite: false })).toMatchObject({ outcome: 'ok' });
    expect(modeOf(file)).toBe(0o600);
  });

  it("the name of LevelDB's next log is synced before anything written there is acknowledged", async () => {
    const directory = await member();
    const place = storeOf(directory);
    const logs = (): string[] => readdirSync(place).filter((name) => name.endsWith('.log'));
    let durable: string[] = [];
    const running = await openMember(directory, 'default', {
      syncNames: (_, done) => {
        durable = logs();
        done(null);
      },
    });
    const seen = new Set(logs());
    for (let seq = 1; seen.size < 3; seq += 1) {
      running.store.persist(write(seq, 1, entries(seq, seq, 1, 900_000)));
      await running.settled();
      for (const name of logs()) {
        seen.add(name);
        expect(durable).toContain(name);
      }
    }
    await running.close();
    expect(existsSync(place)).toBe(true);
  });

  it('the directory entries of a backup and of a lease promise are synced', async () => {
    const directory = scratch.fresh();
    mkdirSync(directory);
    let durable: string[] = [];
    const sync = vi.spyOn(DurableFiles.prototype, 'syncDirectory').mockImplementation((place) => {
      durable = readdirSync(place);
    });
    onTestFinished(() => sync.mockRestore());
    async function* bytes(): AsyncGenerator<Uint8Array> {
      yield new Uint8Array(3);
    }
    await writeBackup(path.join(directory, 'a.backup'), bytes(), { overwrite: false });
    expect(durable).toEqual(['a.backup']);
    promiseFiles(directory).add(defaultConfig.electionTimeoutMin);
    expect(durable).toEqual(['a.backup', `promised-${defaultConfig.electionTimeoutMin}`]);
  });
});
