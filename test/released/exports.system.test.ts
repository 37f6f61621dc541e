/**
 * Proves: whatever the released versions export, types included, can still be imported by its name.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import ts from 'typescript';
import { expect, test } from 'vitest';
import { buildsWithPrevious, releasedBuild } from './build.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const released = await releasedBuild();
const later = Object.values(await buildsWithPrevious('0.2.0', '0.6.0'));

/** The files with the types of each module of a package, by the module's path. */
function modulesOf(folder: string): [module: string, types: string][] {
  const { exports = {} } = JSON.parse(readFileSync(path.join(folder, 'package.json'), 'utf8'));
  return Object.entries<{ types?: string }>(exports)
    .filter(([, { types }]) => types !== undefined)
    .map(([module, { types }]) => [module, path.join(folder, types!)]);
}

test.skipIf(released === null || later.includes(null))(
  'every export of the released versions still exists',
  () => {
    const now = new Map(modulesOf(root));
    const packageNames = [...readdirSync(path.join(released!, 'packages')), '../sim'];
    const pairs = packageNames.flatMap((packageName) => {
      const folder = path.join(released!, 'packages', packageName);
      // The viewer is built into the reports, and was never a module for users.
      if (packageName === 'viewer' || !existsSync(path.join(folder, 'package.json'))) return [];
      const name = path.basename(packageName);
      return modulesOf(folder).map(([module, types]) => {
        const today = name === 'seedraft' ? module : `./${name}${module.slice(1)}`;
        return { today, before: types, after: now.get(today) ?? 'missing' };
      });
    });
    // Since 0.2.0 there is one package.
    for (const [today, before] of later.flatMap(modulesOf)) {
      pairs.push({ today, before, after: now.get(today) ?? 'missing' });
    }

    const program = ts.createProgram(
      pairs.flatMap(({ before, after }) => [before, after]),
      { module: ts.ModuleKind.NodeNext, skipLibCheck: true, noEmit: true, noLib: true, types: [] },
    );
    const checker = program.getTypeChecker();
    const namesIn = (file: string): string[] => {
      const source = program.getSourceFile(file);
      const symbol = source && checker.getSymbolAtLocation(source);
      return symbol ? checker.getExportsOfModule(symbol).map(({ name }) => name) : [];
    };

    const gone = pairs.flatMap(({ today, before, after }) => {
      const names = namesIn(before);
      expect(names.length, today).toBeGreaterThan(0);
      const known = new Set(namesIn(after));
      return names.filter((name) => !known.has(name)).map((name) => `${today}: ${name}`);
    });
    expect(gone).toEqual([]);
  },
);
