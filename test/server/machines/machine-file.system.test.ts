/** Proves that no handler of `createNode` runs on modules that a hard stop has damaged. */
import { symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { createNode } from 'seedraft';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../../mutants/root.ts';
import { freeAddress, temporaryFolder } from '../../tools/members.ts';

const source = (more = '') => `
  import { defineMachine, table } from 'seedraft';
  let depth = 0;
  export default defineMachine({
    state: () => ({ rows: table() }),
    commands: { depth: () => depth, ${more} },
    queries: { loop() { depth += 1; try { for (;;); } finally { depth -= 1; } } },
  });`;

async function project() {
  const folder = temporaryFolder();
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'));
  const write = (name, text) => {
    writeFileSync(path.join(folder, name), text);
    return pathToFileURL(path.join(folder, name));
  };
  const machineFile = write('bank.mjs', source());
  const { default: machine } = await import(machineFile.href);
  const options = { id: 1, address: await freeAddress(), data: path.join(folder, 'data'), machine };
  const start = async (more) => {
    const node = await createNode({ ...options, log() {}, ...more });
    onTestFinished(() => node.stop());
    return node;
  };
  return { start, write, machine, machineFile };
}

test('a member reloads the file as it was at the start', async () => {
  const { start, write, machine, machineFile } = await project();
  const node = await start({ machineFile });
  write('bank.mjs', 'not a program');
  await expect(node.queries.loop()).rejects.toMatchObject({ code: 'LIMIT_EXCEEDED' });
  expect(await node.commands.depth()).toBe(0);
  expect(machine.spec.commands.get('depth').run()).toBe(0);
});

test('a lone member without the file stops', async () => {
  const node = await (await project()).start({});
  await expect(node.queries.loop()).rejects.toThrow();
  await expect(node.commands.depth()).rejects.toThrow();
  expect(await node.stopped).toMatchObject({ code: 'RESTART_NEEDED' });
});

test('a member with peers needs the file of its definition', async () => {
  const { start, write, machine } = await project();
  const peers = [{ id: 2, address: '127.0.0.1:1' }];
  const line = /Add the option `machineFile: new URL/;
  for (const [options, message] of [
    [{ peers }, line],
    [{ peers, machine: () => machine() }, line],
    [{ id: undefined, join: ['127.0.0.1:1'] }, line],
    [{ afterHardStop: 'reload' }, line],
    [{ machineFile: write('other.mjs', source('more() {}')) }, /exports another definition/],
    [{ machineFile: '/nowhere/bank.ts' }, /^machineFile/],
    [{ machineFile: 7 }, /^machineFile: give/],
  ]) {
    await expect(start(options)).rejects.toMatchObject({
      code: 'INVALID_OPTIONS',
      message: expect.stringMatching(message),
    });
  }
});
