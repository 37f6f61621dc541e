/** CI configuration that runs the fuzzer and the tests: a GitHub workflow or a GitLab job. */
import type { Layout } from './layout.ts';

const FUZZ = 'seedraft fuzz --for 2m';

/**
 * Timeouts of the CI steps, in minutes. The job's timeout is their sum, so that results are still
 * uploaded after a step has hung.
 */
const LIMITS = { install: 10, fuzz: 10, tests: 15, nightly: 70, upload: 15 };
const { install, fuzz, tests, nightly, upload } = LIMITS;

/** Node comes without corepack. An image's own Yarn is in its way, hence `--force`. */
const ENABLE_COREPACK = 'npm install --global --force corepack && corepack enable';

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
    timeout-minutes: ${install + fuzz + tests + nightly + upload}
${defaults}    steps:
      - uses: actions/checkout@v6
${enable}      - uses: actions/setup-node@v6
        with: { node-version: ${node}${cache}${lockfile} }
      - id: install
        run: ${installs}${inLockfileFolder}
        timeout-minutes: ${install}
      # The same seeds on every change, and new ones every night. A failed step skips no other.
      - run: ${runs} ${FUZZ}
        timeout-minutes: ${fuzz}
      - if: \${{ !cancelled() && steps.install.outcome == 'success' }}
        run: ${runs} vitest run
        timeout-minutes: ${tests}
      - if: \${{ !cancelled() && steps.install.outcome == 'success' && github.event_name == 'schedule' }}
        run: ${runs} seedraft fuzz --root random --for 1h
        timeout-minutes: ${nightly}
      - if: always()
        uses: actions/upload-artifact@v7
        with: { name: runs, path: ${folder === '.' ? '' : `${folder}/`}runs, if-no-files-found: ignore }
`;
}

export function gitlabJob({ folder, lockfileFolder, manager, node }: Layout): string {
  const { name, runs, installs } = manager;
  const up = (from: string): string => (from === '.' ? '' : `cd "$CI_PROJECT_DIR/${from}" && `);
  return `seedraft:
  image: node:${node}
  # GitLab uploads nothing after this limit, so each command has a shorter one.
  timeout: ${install + fuzz + tests + upload}m
  script:
${name === 'npm' ? '' : `    - ${ENABLE_COREPACK}\n`}    - ${up(lockfileFolder)}${installs}
    - cd "$CI_PROJECT_DIR/${folder === '.' ? '' : folder}"
    - timeout -k 1m ${fuzz}m ${runs} ${FUZZ} || failed=$?
    - timeout -k 1m ${tests}m ${runs} vitest run || failed=\${failed:-$?}
    - exit \${failed:-0}
  artifacts:
    when: always
    paths: [${folder === '.' ? '' : `${folder}/`}runs]
`;
}
