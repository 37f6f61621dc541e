const code = ['packages', 'sim', 'test'];
/** The JavaScript files are services under test, which are written as carelessly as real ones. */
const typed = ['--type-aware', '--ignore-pattern=*.js', ...code];

/** The checks that run no test, each with its name and its command. */
export const STATIC_CHECKS = [
  ['format and lint', 'biome', 'check', '--error-on-warnings', '.'],
  ['types', 'node', 'scripts/build.mjs'],
  ['typed rules', 'oxlint', '-c', '.config/oxlint.json', ...typed],
  ['boundaries', 'depcruise', '-c', '.config/dependency-cruiser.mjs', 'packages', 'sim'],
  ['dead code', 'knip', '-c', '.config/knip.json', '-t', '.config/tsconfig.knip.json'],
];
