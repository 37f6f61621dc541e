/**
 * Follows "Erase a value" of the manual. The value is found in each place before the step that
 * removes it from there. An input that no row stores never reaches the object store.
 */
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { ClassicLevel } from 'classic-level';
import { defineMachine, table } from 'seedraft';
import { expect, test } from 'vitest';
import { freeAddress } from '../../tools/members.ts';
import { until } from '../../tools/until.ts';
import { ANY, deployment, PREFIX } from './deployment.ts';

const MACHINE = `import { defineMachine, table } from 'seedraft';
  export default defineMachine({
    state: () => ({ users: table().index('address', (user) => user.address) }),
    commands: {
      add: { input: ${ANY}, run: ({ users }, { id, address }) => (users.set(id, { address }), address) },
      erase: ({ users }) => void users.delete(1),
    },
  });`;
const caller = defineMachine({ state: () => ({ users: table() }), commands: { erase() {} } });
/** The members' date moves a day ahead at a signal. */
const CLOCK = `const { now } = Date;
  let ahead = Number(process.env.AHEAD ?? 0);
  process.on('SIGURG', () => { ahead = 25 * 3600e3; });
  Date.now = () => now() + ahead;`;

/**
 * Searches the files of a stopped member, and the records of its databases, which may be
 * compressed.
 */
async function holds(directory, text) {
  const files = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((one) =>
    one.isFile(),
  );
  if (files.some((one) => readFileSync(path.join(one.parentPath, one.name)).includes(text)))
    return true;
  for (const { parentPath } of files.filter(({ name }) => name === 'CURRENT')) {
    const database = new ClassicLevel(parentPath, {
      keyEncoding: 'buffer',
      valueEncoding: 'buffer',
    });
    const records = await database.iterator().all();
    await database.close();
    if (records.flat().some((bytes) => bytes.includes(text))) return true;
  }
  return false;
}

test('an erased value is in no file of a member, no backup and no segment', async () => {
  const cluster = await deployment(
    3,
    '--machine users.mjs --archive 3s --backup-every 1s --backup-keep 1',
  );
  const { store, members, list, start, leader, archived, write, text, lines, file } = cluster;
  const [address, password] = [
    randomBytes(18).toString('base64'),
    randomBytes(18).toString('base64'),
  ];
  write('users.mjs', MACHINE);
  write('clock.cjs', CLOCK);
  const env = { NODE_OPTIONS: `${process.env.NODE_OPTIONS} --require ./clock.cjs` };
  const api = await freeAddress();
  await Promise.all(
    members.map((one) =>
      start(
        one,
        `--bootstrap --cluster shop --id ${one.id} --members ${list} --data n${one.id} ${one.id === 1 ? `--api http=${api}` : ''}`,
        env,
      ),
    ),
  );
  const written = [];
  store.meanwhile = ({ method, path: key, body }) =>
    void (method === 'PUT' && written.push([key, body]));
  await archived();
  const client = await cluster.client({ machine: caller, maxBatch: 1 });
  // With up to 1,000 entries, a new member would be sent the whole log, and no snapshot.
  while ((await leader()).status.appliedIndex < 1010)
    await Promise.all(Array.from({ length: 102 }, () => client.commands.erase()));

  const add = (input) =>
    until('an answer', async () => {
      const request = {
        method: 'POST',
        headers: { 'idempotency-key': `user-${input.id}` },
        body: JSON.stringify(input),
      };
      return (await fetch(`http://${api}/commands/add`, request)).ok;
    });
  await add({ id: 1, address, password });
  await add({ id: 2, address: 'kept' });
  await client.commands.erase();
  await client.close();
  await text('backup deleted');
  expect(readFileSync(file('deleted')).includes(address)).toBe(true);
  for (const kind of ['.segment', '.backup'])
    await until(`the value in a ${kind}`, () =>
      written.some(([key, body]) => key.endsWith(kind) && body.includes(address)),
    );

  for (const { process } of members) process.signal('SIGURG');
  await until('the keys expire', async () => (await leader()).status.rows.builtIn.keys === 0);
  await archived();
  for (const { clientAddress } of members)
    await text(`snapshot --at ${clientAddress} --timeout 60s`);
  const endpoints = members.map(({ clientAddress }) => clientAddress).join();
  for (const member of members) {
    await member.process.end('SIGTERM');
    expect(await holds(file(`n${member.id}`), password)).toBe(true);
    rmSync(file(`n${member.id}`), { recursive: true });
    await start(member, `--join ${endpoints} --data new${member.id}`, {
      ...env,
      AHEAD: 25 * 3600e3,
    });
    await until('the replacement', async () =>
      (await leader()).status.configuration.members.every(({ id }) => id !== member.id),
    );
  }
  await until('the retention', () =>
    [...store.objects.values()].every(({ bytes }) => !bytes.includes(address)),
  );

  await Promise.all(members.map(({ process }) => process.end('SIGKILL')));
  for (const { id } of members) {
    const found = [];
    for (const one of [address, password, 'kept']) found.push(await holds(file(`new${id}`), one));
    expect(found).toEqual([false, false, true]);
  }
  expect(written.some(([, body]) => body.includes(password))).toBe(false);
  expect(await lines(`rows export users --backup ${PREFIX} --latest`)).toEqual([
    { key: 2, row: { address: 'kept' } },
  ]);
  expect((await cluster.json(`backup --check ${PREFIX} --latest --json`)).whole).toBe(true);
});
