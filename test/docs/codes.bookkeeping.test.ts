/**
 * Proves that every error code and alert in the manual can occur, and that tests trigger all those
 * about backups, restores and the archive.
 */
import { readdirSync } from 'node:fs';
import path from 'node:path';
import { expect, test } from 'vitest';
import { asserted, documented, fired, raised } from './codes.ts';
import { MANUAL, read } from './manual.ts';
import { TOP } from './run-page.ts';

/** Upper-case words in the manual that are not seedraft's error codes. */
const VARIABLES = /^(SEEDRAFT|AWS|DISTRAFT|VITE)_/;
const OTHERS = new Set(
  `EXIT EMPTY_CONFIGURATION ADMIN_PASSWORD DB_PASSWORD JWT_SECRET ENDPOINTS PORT COLUMNS HTTPS_PROXY XDG_CACHE_HOME PATH NODE_OPTIONS LANG ENTRY
  PUBLIC ERR_JWKS_TIMEOUT ERR_JWKS_INVALID ERR_JOSE_GENERIC
  INTERNAL_SERVER_ERROR SERIALIZABLE NOTHING_TO_CHECK`.split(/\s+/),
);

const REDIS_COMMANDS = documented(
  read('docs/key-value/redis.md')
    .match(/^\| [a-z]+ \| `.*/gm)!
    .join(),
).codes;

const OF_BACKUPS = /backup|archive|restor|\bs3/i;

const filesIn = (folder: string): string[] =>
  readdirSync(path.join(TOP, folder), { recursive: true, encoding: 'utf8' }).map(
    (name) => `${folder}/${name}`,
  );

const pages = MANUAL.map((page) => documented(read(page)));
const words = [...new Set(pages.flatMap(({ codes }) => codes))];
const codes = words.filter(
  (word) => !VARIABLES.test(word) && !OTHERS.has(word) && !REDIS_COMMANDS.includes(word),
);
const alerts = [...new Set(pages.flatMap((page) => page.alerts))];

/** Parsing is slow, so a file is skipped unless it mentions a code that is still missing. */
function search(files: string[], wanted: string[], find: (text: string) => string[]): Set<string> {
  const found = new Set<string>();
  for (const text of files.map(read)) {
    const missing = wanted.filter((code) => !found.has(code));
    if (missing.some((code) => text.includes(code))) for (const code of find(text)) found.add(code);
  }
  return found;
}

const sources = ['sim', ...readdirSync(path.join(TOP, 'packages')).map((one) => `packages/${one}`)]
  .filter((folder) => !folder.includes('.'))
  .flatMap((folder) => filesIn(`${folder}/src`))
  .filter((file) => /\.tsx?$/.test(file));

test('every error code in the manual is raised in the source, and every alert has a rule', () => {
  const found = search(sources, codes, raised);
  expect(codes).toEqual(expect.arrayContaining(['ARCHIVE_GAP', 'TIMEOUT']));
  expect(codes.filter((code) => !found.has(code))).toEqual([]);
  const rules = read('deploy/prometheus-rules.yaml');
  expect(alerts.filter((alert) => !rules.includes(`- alert: ${alert}\n`))).toEqual([]);
});

test('every word on the list of non-codes still occurs in the manual', () => {
  expect([...OTHERS].filter((word) => !words.includes(word))).toEqual([]);
});

test('a test provokes every code and alert of backups, restores and the archive', () => {
  const inTheirSources = search(
    sources.filter((file) => OF_BACKUPS.test(file)),
    codes,
    raised,
  );
  const theirs = codes.filter((code) => OF_BACKUPS.test(code) || inTheirSources.has(code));
  const theirAlerts = alerts.filter((alert) => OF_BACKUPS.test(alert));
  expect([...theirs, ...theirAlerts]).toEqual(
    expect.arrayContaining(['BACKUP_FAILED', 'REPLAY_DIFFERS', 'SeedraftNoBackup']),
  );

  const tests = filesIn('test').filter((file) => /(?<!bookkeeping|smoke)\.test\.ts$/.test(file));
  const seen = search(tests, theirs, asserted);
  const firing = fired(read('test/deploy/prometheus-rules.system.test.ts'));
  expect([
    ...theirs.filter((code) => !seen.has(code)),
    ...theirAlerts.filter((alert) => !firing.includes(alert)),
  ]).toEqual([]);
});

test('a code that is only declared, compared or mentioned counts as neither raised nor provoked', () => {
  expect(documented('`A_CODE`, `SeedraftDown`, `SeedraftError`, `name` and B_CODE')).toEqual({
    codes: ['A_CODE'],
    alerts: ['SeedraftDown'],
  });
  const source = `
    type Code = 'IN_TYPE' | 'RAISED';
    const PROBLEMS = { IN_TABLE: {}, 'IN_KEY': {} }, LIST = ['IN_LIST', 'RAISED'];
    // 'IN_COMMENT'
    if (code === 'IS_COMPARED' || codes.has('IS_SOUGHT')) problems.clear('IS_CLEARED');
    problems.raise('RAISED', 'See IN_SENTENCE.');
    const probes = { IS_POLLED: () => null };
    throw new Error(\`IN_MESSAGE: \${reason}\`);`;
  expect(raised(source)).toEqual(['RAISED', 'IS_POLLED', 'IN_MESSAGE']);
  const tests = `
    expect(code).toBe('OUTSIDE');
    test.skip('', () => expect(code).toBe('SKIPPED'));
    test.each(['IN_TABLE'])('IN_TITLE', async () => {
      // expect(code).toBe('IN_COMMENT');
      expect(report('AS_INPUT')).not.toContain('DENIED');
      expect(problems).toMatchObject([{ code: 'SEEN' }]);
      await refuses('restore', /IS_REFUSED: /);
      for (const [given, wanted] of [['IS_GIVEN', /IS_WANTED/]]) expect(run(given)).toMatch(wanted);
      expect(runPromtool(series, [['SeedraftQuiet', '1m'], ['SeedraftFires', '2m', 'down']]));
    });
    test.each([['NAMES_CASE', /IN_CASE/]])('%s', (_, wanted) => expect(run()).toMatch(wanted));`;
  expect([...asserted(tests), ...fired(tests)]).toEqual([
    'SEEN',
    'IS_REFUSED',
    'IS_WANTED',
    'IN_CASE',
    'SeedraftFires',
  ]);
});
