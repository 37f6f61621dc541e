/** Proves that nothing which writes starts on a Node below `engines`, or on one without fsync. */
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { connectProtocol, createNode, serveProtocol } from 'seedraft';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import { runProgram, runSeedraft } from '../tools/command.ts';
import { freeAddress, startMember, temporaryFolder } from '../tools/members.ts';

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

const PERMITTED = '--permission --allow-fs-read=* --allow-fs-write=* --allow-net --allow-addons';
const NO_FSYNC = 'Node runs with --permission or --permission-audit, which disable fsync';

test.each([PERMITTED, '--permission-audit'])(
  'members refuse %s, and clients work',
  async (flags) => {
    const { clientAddress } = await startMember({ id: 1 });
    const [address, folder] = [await freeAddress(), temporaryFolder()];
    const program = `import { createNode, serveProtocol } from 'seedraft';
    import { connect } from 'seedraft/client';
    const options = ${JSON.stringify({ id: 1, address, data: path.join(folder, 'data') })};
    for (const start of [() => createNode(options), () => serveProtocol({}, options)])
      await start().catch((error) => console.log(error.code, error.message));
    await using client = await connect({ endpoints: ['${clientAddress}'], timeouts: { call: 60_000, connect: 60_000 } });
    await client.kv().put('a', 1);`;
    const words = [...flags.split(' '), '--input-type=module', '--eval', program];
    const { code, stdout, stderr } = await runProgram(process.execPath, words, { cwd: ROOT });
    const refusal = expect.stringContaining(`UNSAFE_NODE ${NO_FSYNC}`);
    expect([code, ...stdout.trim().split('\n')], stderr).toEqual([0, refusal, refusal]);
    expect(readdirSync(folder)).toEqual([]);
  },
);

test.each([
  ['serve --data data', NO_FSYNC],
  ['cluster up', NO_FSYNC],
  ['debug force-configuration data', NO_FSYNC],
  ['fuzz calm --seeds 1', "Node's --permission forbids this command"],
])('%s says that --permission is the cause', async (line, cause) => {
  const cwd = temporaryFolder();
  const env = { NODE_OPTIONS: '--permission --allow-fs-read=*' };
  const { code, stderr } = await runSeedraft({ cwd, env }, ...line.split(' '));
  expect([code, stderr.replaceAll(/\s+/g, ' ')]).toEqual([64, expect.stringContaining(cause)]);
});
