/** Takes, checks and restores the backups of the campaign `month`. */
import path from 'node:path';
import { openBackup } from 'seedraft/client';
import { encodeBackup, writeBackup } from '../../../packages/store/src/level/index.ts';
import { runSeedraft } from '../../tools/command.ts';
import { planMembers } from '../../tools/members/cluster.ts';
import { Member } from '../../tools/members/processes.ts';
import type { MonthOptions } from './member.ts';
import type { Store } from './stores.ts';

const PATIENCE_MS = 120_000;

async function seedraft(...words: readonly string[]): Promise<void> {
  const { code, stdout, stderr } = await runSeedraft({}, ...words);
  if (code !== 0)
    throw new Error(`seedraft ${words.join(' ')} has exited with ${code}: ${stdout}${stderr}`);
}

/** Downloads a backup from this member, and waits for `pace` after each chunk. */
export async function takeBackup(
  member: Member,
  file: string,
  pace: (bytes: number) => Promise<void>,
): Promise<void> {
  const endpoints = [member.clientAddress];
  const backup = await openBackup({ endpoints, timeout: PATIENCE_MS, silence: PATIENCE_MS });
  async function* paced(): AsyncGenerator<Uint8Array> {
    for await (const chunk of backup.chunks) {
      yield chunk;
      await pace(chunk.length);
    }
  }
  try {
    const bytes = encodeBackup({ ...backup.about, takenAt: Date.now() }, paced());
    const written = await writeBackup(file, bytes, { overwrite: true });
    if ('sentence' in written) throw new Error(written.sentence);
  } finally {
    backup.close();
  }
}

export const checkBackup = (file: string): Promise<void> => seedraft('backup', '--check', file);

/** Restores the newest backup below `prefix` and its archive, as a cluster of one like `like`. */
export async function restoreArchive(
  prefix: string,
  { definition }: Store,
  like: Member,
  program: string,
): Promise<Member> {
  const directory = path.join(like.directory, '../restored');
  const { peerAddress, clientAddress } = (await planMembers(1))[0]!;
  const machine = definition === undefined ? [] : ['--machine', definition];
  const members = `1=${peerAddress}/${clientAddress}`;
  await seedraft(
    'restore',
    prefix,
    '--latest',
    '--data',
    directory,
    '--members',
    members,
    ...machine,
  );
  const options: MonthOptions = {
    ...like.options,
    directory,
    environment: {},
    start: { how: 'existing' },
    peerListen: null,
    clientListen: null,
    advertise: { peer: peerAddress },
  };
  return new Member(1, options, program);
}
