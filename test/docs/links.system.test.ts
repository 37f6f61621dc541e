/**
 * Checks every Markdown file of the repository: links, headings, `npm run` scripts, paths, and the
 * files in a README's map must exist. So must the pages that messages and comments name.
 */
import { existsSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, test } from 'vitest';
import { ROOT } from '../mutants/root.ts';
import {
  MANUAL,
  POINT_IN_TIME,
  README,
  RECIPES,
  RUNNABLE,
  read,
  SECURITY,
  SOAKED,
  TEMPLATE_RECIPES,
  TROUBLESHOOTING,
} from './manual.ts';

const everything = entriesBelow('');
const pages = everything.filter((entry) => entry.endsWith('.md'));
const { scripts } = JSON.parse(read('package.json'));
const PACKAGES = readdirSync(path.join(ROOT, 'packages')).join('|');
const PATH = new RegExp(
  `^(packages|sim|test|examples|docs|deploy|scripts|(${PACKAGES})/src)/[\\w./-]+$`,
);

/**
 * The folders that the npm package omits. This is a quick approximation: scripts/packing.mjs checks
 * the links in the real package, which takes much longer.
 */
const NOT_PACKED = /^(test|scripts|(packages\/\w+|sim)\/src)\b/;

const FILE = /^[\w./-]+(\.(tsx?|mjs|css|html)|\/)$/;

describe.each(pages)('%s', (page) => {
  const text = read(page);
  const prose = text.replaceAll(/^```.*?^```/gms, '');
  const matches = prose.replaceAll(/`[^`\n]*`/g, '').matchAll(/\]\((?!\w+:)([^)\s]+)\)/g);
  const links = [...matches].map(([, link]) => link);
  test('links', () => {
    expect(links.filter((link) => !isThere(page, link))).toEqual([]);
    if (NOT_PACKED.test(page)) return;
    const outside = links.filter((link) => NOT_PACKED.test(path.join(page, '..', link)));
    expect(outside, 'The package lacks these files, so name them without a link').toEqual([]);
  });
  test('scripts', () => {
    // `dev` is a script of the project that `init` writes.
    const named = text.matchAll(/\bnpm run (?:--silent )?(?!dev\b)([a-z][\w:]*)/g);
    expect([...named].map(([, name]) => name).filter((name) => !(name in scripts))).toEqual([]);
  });
  test('installs no unpublished name', () => {
    expect(text).not.toMatch(
      /\b(npm|pnpm|yarn) (install|add|i) ([^\n`]* )?@?seedraft(?![-\w]|@file:)/,
    );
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

describe('messages, comments and deployment files', () => {
  const code = everything
    .filter((entry) => /\.(tsx?|m?js|ya?ml|sh|snap)$|^deploy\/.*[^/]$/.test(entry))
    .map(read)
    .join('\n');

  test('name pages that exist', () => {
    const named = code.match(/\b(docs|deploy|packages|sim|test)\/[\w/-]*\.md\b/g);
    expect([...new Set(named)].filter((page) => !isThere('README.md', page))).toEqual([]);
  });

  test.each([
    ['in quotes', /[Ss]ee '(?<title>[^\n]+?)' in (?<page>docs\/[\w/-]+\.md)/g],
    ['in brackets', /\((?<page>docs\/[\w/-]+\.md), (?<title>[A-Z][\w ]+)\)/g],
  ])('name sections that exist, %s', (_, pattern) => {
    const named = [...code.matchAll(pattern)].map(({ groups }) => groups);
    expect(named).not.toEqual([]);
    expect(named.filter(({ page, title }) => !read(page).includes(`# ${title}\n`))).toEqual([]);
  });
});

test('the samples of a page are run, wherever the page is moved', () => {
  const withSamples = pages.filter((page) =>
    (page.startsWith('docs/') ? /^```sh/m : /^```(text output|\w+ \S+\.\w+$)/m).test(read(page)),
  );
  const run = [
    README,
    ...RUNNABLE,
    ...RECIPES,
    ...TEMPLATE_RECIPES,
    SECURITY,
    POINT_IN_TIME,
    TROUBLESHOOTING,
    ...SOAKED,
  ];
  expect(new Set(run)).toEqual(new Set(withSamples));
  expect(pages.filter((page) => page.startsWith('docs/') && !MANUAL.includes(page))).toEqual([]);
});

test('the first page of each folder of the manual links to all that the folder holds', () => {
  const unlisted = MANUAL.filter((page) => {
    if (page === 'README.md') return false;
    const folder = path.dirname(page.replace(/\/README\.md$/, ''));
    return !read(`${folder}/README.md`).includes(`](${path.relative(folder, page)}`);
  });
  expect(unlisted).toEqual([]);
});

// Released versions print or ship these links, so a heading stays even if its text has moved.
test.each([
  [
    'docs/operating/operations.md',
    `tables export-and-import-rows free-disk-space try-a-migration-on-a-backup
    convert-a-backup-to-tables backups scheduled-backups-to-s3 monitoring problems limits
    slow-and-greedy-clients storage-limits`,
  ],
  [
    'docs/operating/disaster-recovery.md',
    `never-restore-a-members-directory-from-a-copy diverged-members after-the-loss-of-all-disks
    a-handler-that-ends-or-blocks-its-member clients-and-other-clusters`,
  ],
  ['docs/fuzzing/testing.md', 'json-output'],
  ['docs/upgrades.md', 'from-050 from-040 from-030 from-020'],
])('old links to %s still work', (page, headings) => {
  expect(headingsOf(page)).toEqual(expect.arrayContaining(headings.split(/\s+/)));
});

test('a link to a heading that is not there is noticed', () => {
  expect(isThere('README.md', 'DESIGN.md#storage')).toBe(true);
  expect(isThere('README.md', 'DESIGN.md#stor')).toBe(false);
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
