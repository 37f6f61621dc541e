/**
 * Proves: the metadata of decorators has the types that tsc emits, wherever they are declared, and
 * is compiled again only when one of those declarations changes.
 */
import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Project, ProjectCode } from '../../packages/programs/src/index.ts';
import { inSimulator, writeProject } from './project.ts';

const link = path.dirname(createRequire(import.meta.url).resolve('typescript/package.json'));
const typescript = { 'node_modules/typescript': { link } };
const compilerOptions = {
  experimentalDecorators: true,
  emitDecoratorMetadata: true,
  strict: false,
  strictNullChecks: true,
  target: 'es2022',
  paths: { '@app/*': ['./src/*'] },
};
const tsconfig = {
  'tsconfig.json': '{ "extends": "./base" }',
  'base.json': JSON.stringify({ compilerOptions }),
};

const TYPES = {
  Role: 'String',
  'Role.Admin': 'String',
  Renamed: 'Number',
  'all.Role': 'String',
  'all.nested.Level': 'Number',
  Size: 'String',
  Id: 'Number',
  Tags: 'Array',
  Flag: 'Boolean',
  Narrowed: 'String',
  User: 'User',
  Shape: 'Object',
  Currency: 'String',
  Amount: 'Number',
  Date: 'Date',
  Buffer: 'Buffer',
  'Promise<Role>': 'Promise',
  'string | null': 'Object',
};

test.each(['commonjs', 'module'])('imported types are known in a %s package', async (type) => {
  const { lines } = await inSimulator({
    'main.ts': `import { Role, Renamed, Size, Id, Tags, Narrowed, User } from '@app/index';
      import * as all from './src';
      import type Flag from './src/flag.js';
      import { Shape } from './src/shape';
      import type { Currency } from 'money';
      import { Amount } from 'untyped';
      Reflect.metadata = (_, types) => console.log([types].flat()[0].name);
      const column = () => {};
      class Row { ${Object.keys(TYPES)
        .map((name, at) => `@column field${at}: ${name};`)
        .join(' ')} }
      @column class Service { constructor(level: all.Level) {} }`,
    'src/index.ts': `export * from './aliases'; export * from './enums'; export * from './user';
      export { Level as Renamed } from './enums'; export * as nested from './enums';`,
    'src/enums.ts': "export enum Role { Admin = 'a', Guest = 'g' } export const enum Level { Low }",
    'src/aliases.ts': `import { Role, User } from '.'; import { SIZES } from './sizes';
      export type Size = (typeof SIZES)[number]; export type Id = User['id'];
      export type Tags = string[]; export type Narrowed = Exclude<Role, Role.Guest>;`,
    'src/sizes.ts': "export const SIZES = ['s', 'm'] as const;",
    'src/user.ts': "export class User { id: import('./key').Key }",
    'src/key.ts': 'export type Key = number;',
    'src/flag.ts': 'type Flag = boolean; export default Flag;',
    'src/shape.d.ts': 'export interface Shape { sides: number }',
    'node_modules/money/package.json': '{ "exports": { "types": "./all.d.ts" } }',
    'node_modules/money/all.d.ts': "export declare enum Currency { Euro = 'EUR' }",
    'node_modules/@types/untyped/index.d.ts': 'export type Amount = number;',
    'package.json': JSON.stringify({ type }),
    ...tsconfig,
    ...typescript,
  });
  expect(lines).toEqual([...Object.values(TYPES), 'Number']);
});

test('the compiler is loaded only after a change of a file that declares a type', () => {
  vi.stubEnv('XDG_CACHE_HOME', writeProject({}));
  onTestFinished(() => void vi.unstubAllEnvs());
  const root = writeProject({
    'main.ts': `import { Id } from './types'; import { column } from './column';
      class Row { @column id: Id }`,
    'types/index.ts': "export * from './id';",
    'types/id.ts': 'export type Id = string;',
    ...tsconfig,
    ...typescript,
  });
  const afterWriting = (file, text) => {
    writeFileSync(path.join(root, file), text);
    const project = new Project({ root });
    const tool = vi.spyOn(project, 'tool');
    const { run } = new ProjectCode(project).compile('/project/main.ts');
    const isLoaded = tool.mock.calls.some(([, name]) => name === 'typescript');
    return [/"design:type", (\w+)/.exec(String(run))[1], isLoaded];
  };

  expect(afterWriting('column.ts', '')).toEqual(['String', true]);
  expect(afterWriting('column.ts', 'export const column = 1;')).toEqual(['String', false]);
  expect(afterWriting('types/id.ts', 'export type Id = number;')).toEqual(['Number', true]);
  expect(afterWriting('types.ts', 'export type Id = boolean;')).toEqual(['Boolean', true]);
});

test('a project without TypeScript gets a remedy', async () => {
  const files = { 'main.ts': '@Injectable()\nclass Service {}', ...tsconfig };
  await expect(inSimulator(files)).rejects.toThrow(/emitDecoratorMetadata.*Compile the project/);
});
