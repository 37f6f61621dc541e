/**
 * Flips one bit at a time on the disk of a single real member. Proves: damage that a snapshot
 * covers loses nothing. After later damage the member waits and prints a remedy, which restores
 * everything but the damaged record.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { connect } from 'seedraft/client';
import { afterAll, expect, test } from 'vitest';
import { ProcessMember } from '../../packages/server/src/local-cluster/process-member.ts';
import { freePort } from '../node/free-ports.ts';
import { BIN } from '../tools/command.ts';

const root = mkdtempSync(path.join(tmpdir(), 'seedraft-damaged-disk-'));
const running = new Set<ProcessMember>();
afterAll(async () => {
  for (const member of running) member.signal('SIGKILL');
  await Promise.all([...running].map(({ exited }) => exited));
  rmSync(root, { recursive: true, force: true });
});

function serve(...flags: string[]): ProcessMember {
  const timing = ['--election-timeout', '150ms', '--heartbeat-interval', '30ms'];
  const member = new ProcessMember({
    flags: [...flags, ...timing],
    onLine: () => {},
    onExit: () => {},
  });
  running.add(member);
  return member;
}

async function kill(member: ProcessMember): Promise<void> {
  member.signal('SIGKILL');
  await member.exited;
  running.delete(member);
}

/** A line as it was printed, whichever way it begins to run the program. */
function seedraft(line: string, ...more: string[]): string {
  const words = line.replace(/^.*?seedraft(\.js)? /, '').split(' ');
  return execFileSync(process.execPath, [BIN, ...words, ...more], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'ignore'],
  });
}

/** Changes one bit of `text`, wherever it lies below `directory`. */
function flip(directory: string, text: string): void {
  let flipped = 0;
  for (const name of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    if (!/\.(log|ldb)$/.test(name)) continue;
    const file = path.join(directory, name);
    const bytes = readFileSync(file);
    const at = bytes.indexOf(text);
    if (at === -1) continue;
    bytes[at]! ^= 1;
    writeFileSync(file, bytes);
    flipped += 1;
  }
  expect(flipped).toBeGreaterThan(0);
}

test('a flipped bit before a snapshot loses nothing; after it, the printed command loses only its record', async () => {
  const [peer, clients, http] = await Promise.all([0, 1, 2].map(() => freePort()));
  const at = `127.0.0.1:${clients}`;
  const data = path.join(root, 'd');
  const listen = ['--peer-listen', `127.0.0.1:${peer}`, '--client-listen', at];
  const flags = ['--data', data, ...listen, '--http-listen', `127.0.0.1:${http}`];
  const first = [...flags, '--bootstrap', '--cluster', 'one'];
  let member = serve(...first);
  await member.ready;
  const client = await connect({ endpoints: [at], timeouts: { connect: 15_000 } });
  const kv = client.kv();
  const write = async (name: string): Promise<void> => {
    for (let i = 0; i < 10; i += 1) await kv.put(`${name}/${i}`, `${name} value ${i}.`);
  };
  const read = async (name: string): Promise<unknown[]> => {
    const found = await Promise.all(Array.from({ length: 10 }, (_, i) => kv.get(`${name}/${i}`)));
    return found.flatMap((one, i) => (one === null ? [] : [i]));
  };
  const all = Array.from({ length: 10 }, (_, i) => i);

  await write('early');
  seedraft(`seedraft snapshot --at ${at}`);
  await write('late');
  await kill(member);
  flip(data, 'early value 5.');
  member = serve(...first);
  await member.ready;
  expect([await read('early'), await read('late')]).toEqual([all, all]);

  await write('last');
  await kill(member);
  flip(data, 'last value 5.');
  member = serve(...first);
  await member.ready;
  const readiness = async () => (await fetch(`http://127.0.0.1:${http}/readyz`)).text();
  await expect
    .poll(readiness)
    .toMatch(/entry \d+ missing: .*No other voter has the missing entries/);
  const why = await readiness();
  const remedy = /`([^`]* debug force-configuration [^`]*)`/.exec(why)![1]!;
  await kill(member);
  const { start, missing, kept } = JSON.parse(seedraft(remedy, '--yes', '--json'));
  expect(missing).toHaveLength(1);
  expect(kept.length).toBeGreaterThan(0);
  member = serve(...start.replace(/^.* serve /, '').split(' '), '--http-listen', 'off');
  await member.ready;
  await client.close({ within: 0 });
  const again = await connect({ endpoints: [at], timeouts: { connect: 15_000 } });
  const found = async (name: string) =>
    (await Promise.all(all.map((i) => again.kv().get(`${name}/${i}`)))).map((one) => one !== null);
  expect(await found('early')).toEqual(all.map(() => true));
  expect(await found('late')).toEqual(all.map(() => true));
  expect(await found('last')).toEqual(all.map((i) => i !== 5));
  await again.close();
});
