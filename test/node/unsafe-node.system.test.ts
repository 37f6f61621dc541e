/** Proves that nothing which writes starts on a Node below `engines`. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { connectProtocol, createNode, serveProtocol } from 'seedraft';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { freeAddress, temporaryFolder } from '../tools/members.ts';

const REMEDY = /^This is Node 24\.13\.0, and seedraft needs 26 or newer/;

function pretendNode(version: string): void {
  const real = Object.getOwnPropertyDescriptor(process.versions, 'node')!;
  Object.defineProperty(process.versions, 'node', { ...real, value: version });
  onTestFinished(() => void Object.defineProperty(process.versions, 'node', real));
}

test('members and clients refuse an older Node, before they touch a directory', async () => {
  const [address, data] = [await freeAddress(), path.join(temporaryFolder(), 'data')];
  pretendNode('24.13.0');
  const refusal = { code: 'UNSAFE_NODE', message: expect.stringMatching(REMEDY) };
  await expect(createNode({ id: 1, address, data })).rejects.toMatchObject(refusal);
  await expect(serveProtocol({}, { data })).rejects.toMatchObject(refusal);
  expect(existsSync(data)).toBe(false);
  await expect(connect({ endpoints: [address] })).rejects.toThrow(REMEDY);
  await expect(connectProtocol({ members: { a: address } })).rejects.toThrow(REMEDY);
});
