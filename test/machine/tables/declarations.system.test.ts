/**
 * Proves that a project can export its handlers, definition and clients with `declaration: true`,
 * which needs a public name for each of their types, and that it needs no new `lib`.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { TOP } from '../../docs/run-page.ts';
import { temporaryFolder } from '../../tools/members.ts';

const RESULTS = `import type { CreateNodeOptions, NodeHandle } from 'seedraft/server';
  import type { Client } from 'seedraft/client';
  import type { Table } from 'seedraft';
  export const rows = (table: Table<string, number>) => table.values();
  export const item = (client: Client) => client.kv().get('a');
  export const value = async (client: Client) => (await item(client))?.value;
  export const ofClient = (client: Client) => [client.status(), client.entries({ from: 1, to: 2 }), client.members.configuration()] as const;
  export const ofNode = (node: NodeHandle) => [node.status(), node.stopped, node.peers, node.backup] as const;
  export const ofOptions = ({ log, security, config }: CreateNodeOptions) => [log, security, config] as const;`;

function project() {
  const cwd = temporaryFolder();
  mkdirSync(path.join(cwd, 'node_modules'), { recursive: true });
  symlinkSync(TOP, path.join(cwd, 'node_modules/seedraft'));
  symlinkSync(path.join(TOP, 'node_modules/zod'), path.join(cwd, 'node_modules/zod'));
  writeFileSync(path.join(cwd, 'package.json'), '{ "type": "module" }');
  return cwd;
}

function compile(cwd, compiler, words) {
  const tsc = path.join(TOP, 'node_modules', compiler, 'bin/tsc');
  const args = [tsc, ...`--strict --module nodenext ${words}`.split(' ')];
  const { status, stdout } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  expect({ status, stdout }).toEqual({ status: 0, stdout: '' });
}

test('the types of an application can be declared outside of this package', () => {
  const cwd = project();
  cpSync(path.join(TOP, 'test/machine/tables/base-types.ts'), path.join(cwd, 'app.ts'));
  writeFileSync(path.join(cwd, 'results.ts'), RESULTS);
  compile(
    cwd,
    'typescript',
    '--declaration --emitDeclarationOnly --skipLibCheck app.ts results.ts',
  );
  for (const file of ['app.d.ts', 'results.d.ts'])
    expect(readFileSync(path.join(cwd, file), 'utf8')).not.toContain('/dist/');
});

test('a project with an older lib compiles against the declarations', () => {
  const cwd = project();
  const program = `import type { Table } from 'seedraft/server';
    import type { Lock } from 'seedraft/client';
    import { connect } from 'seedraft/browser';
    export const last = (rows: Table<number>): number => rows.keys({ reverse: true }).next().value;
    export const all = (rows: Table<number>): IterableIterator<number> => rows.keys();
    export const release = (lock: Lock) => lock.release();
    connect({ urls: ['/'] }).close();`;
  writeFileSync(path.join(cwd, 'app.ts'), program);
  compile(cwd, '@typescript/native', '--noEmit --skipDefaultLibCheck --target es2022 app.ts');
});
