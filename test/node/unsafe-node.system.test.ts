/** Proves that nothing which writes starts on a Node that is known to damage data. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { connectProtocol, createNode, serveProtocol } from 'seedraft';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { runInProcess } from '../tools/in-process.ts';
import { freeAddress, temporaryFolder } from '../tools/members.ts';

const REMEDY = /^(error: )?Node 22\.7\.0 damages text .* Install Node 22\.8 or newer/;

function pretendNode(version: string): void {
  const real = Object.getOwnPropertyDescriptor(process.versions, 'node')!;
  Object.defineProperty(process.versions, 'node', { ...real, value: version });
  onTestFinished(() => void Object.defineProperty(process.versions, 'node', real));
}

test('members and clients refuse Node 22.7.0, before they touch a directory', async () => {
  const [address, data] = [await freeAddress(), path.join(temporaryFolder(), 'data')];
  pretendNode('22.7.0');
  const refusal = { code: 'UNSAFE_NODE', message: expect.stringMatching(REMEDY) };
  await expect(createNode({ id: 1, address, data })).rejects.toMatchObject(refusal);
  await expect(serveProtocol({}, { data })).rejects.toMatchObject(refusal);
  expect(existsSync(data)).toBe(false);
  await expect(connect({ endpoints: [address] })).rejects.toThrow(REMEDY);
  await expect(connectProtocol({ members: { a: address } })).rejects.toThrow(REMEDY);
});

test('commands refuse it too, and still print their help', async () => {
  const [cwd, address] = [temporaryFolder(), await freeAddress()];
  pretendNode('22.7.0');
  for (const words of [['kv', 'put', 'a', 'é', '--endpoints', address], ['init']]) {
    const stderr = expect.stringMatching(REMEDY);
    expect(await runInProcess({ cwd }, ...words)).toMatchObject({ code: 64, stderr });
  }
  expect(await runInProcess({ cwd }, 'kv', '--help')).toMatchObject({ code: 0 });
});
