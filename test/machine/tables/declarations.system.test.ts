/**
 * Proves that a project can export its handlers, definition and clients with `declaration: true`,
 * which needs a public name for each of their types.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { TOP } from '../../docs/run-page.ts';
import { temporaryFolder } from '../../tools/members.ts';

const RESULTS = `import type { CreateNodeOptions, NodeHandle } from 'seedraft/server';
  import type { Client } from 'seedraft/client';
  export const item = (client: Client) => client.kv().get('a');
  export const value = async (client: Client) => (await item(client))?.value;
  export const ofClient = (client: Client) => [client.status(), client.entries({ from: 1, to: 2 }), client.members.configuration()] as const;
  export const ofNode = (node: NodeHandle) => [node.status(), node.stopped, node.peers, node.backup] as const;
  export const ofOptions = ({ log, security, config }: CreateNodeOptions) => [log, security, config] as const;`;

test('the types of an application can be declared outside of this package', () => {
  const cwd = temporaryFolder();
  mkdirSync(path.join(cwd, 'node_modules'), { recursive: true });
  symlinkSync(TOP, path.join(cwd, 'node_modules/seedraft'));
  symlinkSync(path.join(TOP, 'node_modules/zod'), path.join(cwd, 'node_modules/zod'));
  writeFileSync(path.join(cwd, 'package.json'), '{ "type": "module" }');
  cpSync(path.join(TOP, 'test/machine/tables/base-types.ts'), path.join(cwd, 'app.ts'));
  writeFileSync(path.join(cwd, 'results.ts'), RESULTS);
  const flags = '--declaration --emitDeclarationOnly --strict --skipLibCheck --module nodenext';
  const tsc = path.join(TOP, 'node_modules/typescript/bin/tsc');
  const { status, stdout } = spawnSync(
    process.execPath,
    [tsc, ...flags.split(' '), 'app.ts', 'results.ts'],
    {
      cwd,
      encoding: 'utf8',
    },
  );
  expect({ status, stdout }).toEqual({ status: 0, stdout: '' });
  for (const file of ['app.d.ts', 'results.d.ts'])
    expect(readFileSync(path.join(cwd, file), 'utf8')).not.toContain('/dist/');
});
