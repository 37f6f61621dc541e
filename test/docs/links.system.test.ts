/**
 * Checks every Markdown file of the repository: links, headings, `npm run` scripts, paths, and the
 * files in a README's map must exist.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';

const everything = entriesBelow('');
const pages = everything.filter((entry) => entry.endsWith('.md'));
const { scripts } = JSON.parse(read('package.json'));
const PACKAGES = readdirSync(path.join(ROOT, 'packages')).join('|');
const PATH = new RegExp(`^(packages|sim|test|examples|docs|deploy|(${PACKAGES})/src)/[\\w./-]+$`);

const FILE = /^[\w./-]+(\.(tsx?|mjs|css|html)|\/)$/;

describe.each(pages)('%s', (page) => {
  const text = read(page);
  const prose = text.replaceAll(/^```.*?^```/gms, '');
  test('links', () => {
    const links = prose.replaceAll(/`[^`\n]*`/g, '').matchAll(/\]\((?!\w+:)([^)\s]+)\)/g);
    expect([...links].map(([, link]) => link).filter((link) => !isThere(page, link))).toEqual([]);
  });
  test('scripts', () => {
    const named = text.matchAll(/\bnpm run (?:--silent )?([a-z][\w:]*)/g);
    expect([...named].map(([, name]) => name).filter((name) => !(name in scripts))).toEqual([]);
  });
  test('installs no unpublished name', () => {
    expect(text).not.toMatch(/\b(npm|pnpm|yarn) (install|add|i) ([^\n`]* )?@?seedraft(?![-\w])/);
  });
  test('paths', () => {
    const paths = codeIn(prose).filter((code) => PATH.test(code));
    const isMissing = (at) =>
      ![at, `packages/${at}`].some((one) => existsSync(path.join(ROOT, one)));
    expect(paths.filter(isMissing)).toEqual([]);
  });
  if (!page.endsWith('/README.md')) return;
  test('files', () => {
    const [map = ''] = /^\| (?:file|folder) .*\n(\|.*\n)*/m.exec(prose) ?? [];
    const cells = map.split('\n').map((line) => line.split(' | ')[0]);
    const files = cells
      .flatMap(codeIn)
      .flatMap(alternatives)
      .filter((code) => FILE.test(code));
    const below = everything.filter((entry) => entry.startsWith(`${path.dirname(page)}/`));
    const isMissing = (file) =>
      !existsSync(path.join(ROOT, path.dirname(page), file)) &&
      !below.some((entry) => `/${entry}`.endsWith(`/${file}`));
    expect(files.filter(isMissing)).toEqual([]);
  });
});

test('pages that code names', () => {
  const named = everything
    .filter((entry) => /\.(tsx?|mjs)$/.test(entry))
    .flatMap((file) => read(file).match(/\b(docs|deploy|packages|sim|test)\/[\w/-]*\.md\b/g) ?? []);
  expect([...new Set(named)].filter((page) => !existsSync(path.join(ROOT, page)))).toEqual([]);
});

test('a link to a heading that is not there is noticed', () => {
  expect(isThere('README.md', 'docs/design.md#storage')).toBe(true);
  expect(isThere('README.md', 'docs/design.md#stor')).toBe(false);
  expect(isThere('README.md', 'docs/nothing')).toBe(false);
});

/** Files, and folders with a slash behind them. */
function entriesBelow(folder) {
  return readdirSync(path.join(ROOT, folder), { withFileTypes: true }).flatMap((entry) => {
    const at = path.posix.join(folder, entry.name);
    if (!entry.isDirectory()) return [at];
    return /^(\..*|node_modules|dist|runs)$/.test(entry.name)
      ? []
      : [`${at}/`, ...entriesBelow(at)];
  });
}

function read(file) {
  return readFileSync(path.join(ROOT, file), 'utf8');
}

function codeIn(text) {
  return [...text.matchAll(/`([^`\n]+)`/g)].map(([, code]) => code);
}

/** `{a,b}.ts` is `a.ts` and `b.ts`. */
function alternatives(code) {
  const [, before, list, after] = /^(.*)\{(.*)\}(.*)$/.exec(code) ?? [];
  return list === undefined ? [code] : list.split(',').map((one) => before + one + after);
}

function isThere(page, link) {
  const [file, heading] = link.split('#');
  const target = file === '' ? page : path.join(path.dirname(page), file);
  if (!existsSync(path.join(ROOT, target))) return false;
  return heading === undefined || headingsOf(target).includes(heading);
}

/** As GitHub names them. */
function headingsOf(page) {
  const text = read(page).replaceAll(/^```.*?^```/gms, '');
  return [...text.matchAll(/^#+ (.*)$/gm)].map(([, title]) =>
    title
      .replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-'),
  );
}
