/** Proves: package.json follows the policy on versions that CONTRIBUTING.md states. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

const read = (file) => readFileSync(new URL(`../../${file}`, import.meta.url), 'utf8');
const { dependencies, devDependencies, allowScripts } = JSON.parse(read('package.json'));
const locked = JSON.parse(read('package-lock.json')).packages;
const tools = JSON.parse(read('.config/dev-tools/package.json')).devDependencies;
const lockedTools = JSON.parse(read('.config/dev-tools/package-lock.json')).packages;

const EXACT = /^(npm:[\w-]+@)?\d+\.\d+\.\d+$/;

function kindOf(version) {
  if (EXACT.test(version)) return 'exact';
  return /^\^\d+\.\d+\.\d+$/.test(version) ? 'caret' : version;
}

test('every runtime dependency has the kind of version that the table gives it', () => {
  const rows = read('CONTRIBUTING.md').matchAll(/^\| (.+) \| (exact|caret) \|/gm);
  const stated = [...rows].flatMap(([, names, kind]) =>
    names.split(', ').map((name) => [name.replaceAll('`', ''), kind]),
  );
  const actual = Object.entries(dependencies).map(([name, version]) => [name, kindOf(version)]);
  expect(Object.fromEntries(actual)).toEqual(Object.fromEntries(stated));
});

test('development dependencies are exact, except the link to the package itself', () => {
  const others = Object.entries({ ...devDependencies, ...tools }).filter(
    ([, version]) => !EXACT.test(version),
  );
  expect(others).toEqual([['seedraft', 'file:.']]);
});

test('the lock files were made from these versions', () => {
  expect(locked[''].dependencies).toEqual(dependencies);
  expect(locked[''].devDependencies).toEqual(devDependencies);
  expect(lockedTools[''].devDependencies).toEqual(tools);
});

test('npm ci installs no package of .config/dev-tools, whose link would replace it', () => {
  expect(Object.keys(tools).filter((name) => `node_modules/${name}` in locked)).toEqual([]);
});

test('allowScripts names every install script, since an older npm runs them all', () => {
  const withScript = Object.keys(locked).filter((at) => at !== '' && locked[at].hasInstallScript);
  expect(withScript).toEqual(Object.keys(allowScripts).map((name) => `node_modules/${name}`));
});
