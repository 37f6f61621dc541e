/** CI configuration that runs the tests and the fuzzer: a GitHub workflow or a GitLab job. */
import type { Layout } from './layout.ts';

const FUZZ = 'seedraft fuzz --for 2m';

export function githubWorkflow({ folder, lockfileFolder, manager, node }: Layout): string {
  const { name, runs, installs } = manager;
  const hasLockfile = manager.folder !== null;
  const cache = hasLockfile ? `, cache: ${name}` : '';
  const lockfile =
    hasLockfile && lockfileFolder !== '.'
      ? `, cache-dependency-path: ${lockfileFolder}/${manager.lockfile}`
      : '';
  const defaults =
    folder === '.' ? '' : `    defaults:\n      run: { working-directory: ${folder} }\n`;
  // corepack works with or without a version in package.json; pnpm's action refuses a second one.
  const enable =
    name === 'npm' ? '' : '      - run: corepack enable\n        working-directory: .\n';
  const inLockfileFolder =
    lockfileFolder === folder ? '' : `\n        working-directory: ${lockfileFolder}`;

  return `name: seedraft
on:
  push:
  pull_request:
  schedule:
    - cron: '17 3 * * *'
jobs:
  fuzz:
    runs-on: ubuntu-latest
${defaults}    steps:
      - uses: actions/checkout@v6
${enable}      - uses: actions/setup-node@v6
        with: { node-version: ${node}${cache}${lockfile} }
      - run: ${installs}${inLockfileFolder}
      - run: ${runs} vitest run
      # The same seeds on every change, and new ones every night.
      - run: ${runs} ${FUZZ}
      - if: github.event_name == 'schedule'
        run: ${runs} seedraft fuzz --root random --for 1h
      - if: failure()
        uses: actions/upload-artifact@v7
        with: { name: runs, path: ${folder === '.' ? '' : `${folder}/`}runs }
`;
}

export function gitlabJob({ folder, lockfileFolder, manager, node }: Layout): string {
  const { name, runs, installs } = manager;
  const up = (from: string): string => (from === '.' ? '' : `cd "$CI_PROJECT_DIR/${from}" && `);
  return `seedraft:
  image: node:${node}
  script:
${name === 'npm' ? '' : '    - corepack enable\n'}    - ${up(lockfileFolder)}${installs}
    - cd "$CI_PROJECT_DIR/${folder === '.' ? '' : folder}"
    - ${runs} vitest run
    - ${runs} ${FUZZ}
  artifacts:
    when: on_failure
    paths: [${folder === '.' ? '' : `${folder}/`}runs]
`;
}
