/** Proves that the command refuses a Node below `engines` by name, but no other runtime. */
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../../mutants/root.ts';
import { BIN, runProgram } from '../../tools/command.ts';

const { engines } = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8'));
const [, oldest] = /^>=(\S+)/.exec(engines.node);

function runWith(versions) {
  const code = `Object.defineProperty(process, 'versions', { value: { ...process.versions, ...${JSON.stringify(versions)} } })`;
  const preload = `data:text/javascript,${encodeURIComponent(code)}`;
  return runProgram(process.execPath, ['--import', preload, BIN, '--version']);
}

test.each(['20.20.2', '25.9.0'])('Node %s is refused', async (node) => {
  expect(await runWith({ node })).toMatchObject({
    code: 64,
    stderr: expect.stringContaining(`this is Node ${node}, and seedraft needs ${oldest} or newer`),
  });
});

test.each([
  { node: `${oldest}.0.0` },
  { node: '18.0.0', bun: '1.0.0' },
  { node: '18.0.0', deno: '2.0.0' },
])('%j is accepted', async (versions) => {
  expect((await runWith(versions)).code).toBe(0);
});
