const code = ['packages', 'sim', 'test'];
/** The JavaScript files are services under test, which are written as carelessly as real ones. */
const typed = ['--type-aware', '--ignore-pattern=*.js', ...code];

/** The checks that run no test, each with its name and its command. */
export const STATIC_CHECKS = [
  ['format and lint', 'biome', 'check', '--error-on-warnings', '.'],
  ['format of comments', 'node', 'test/tools/comments.mjs'],
  ['types', 'node', 'test/tools/build.mjs'],
  ['typed rules', 'oxlint', '-c', '.config/oxlint.json', ...typed],
  ['purity', 'eslint', '-c', '.config/eslint.config.js', ...code],
  ['boundaries', 'depcruise', '-c', '.config/dependency-cruiser.mjs', 'packages', 'sim'],
  ['dead code', 'knip', '-c', '.config/knip.json', '-t', '.config/tsconfig.knip.json'],
];
