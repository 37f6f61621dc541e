/** Lists the pages of the manual, and says which test runs the samples of each. */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { OUTPUT_BLOCK, TOP } from './run-page.ts';

export const read = (file: string): string => readFileSync(path.join(TOP, file), 'utf8');

/** readme.bookkeeping.test.ts runs this page, as a part of `npm run check`. */
export const README = 'README.md';

export const MANUAL = [
  README,
  ...readdirSync(path.join(TOP, 'docs'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => `docs/${name}`),
];

export const EXAMPLES = readdirSync(path.join(TOP, 'examples'), { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map(({ name }) => `examples/${name}/README.md`);

/** Each of these pages continues in the folder that the page before it has left. */
export const SHORT_PATH = [
  'docs/getting-started.md',
  'docs/applications/state-machines.md',
  'docs/applications/first-deployment.md',
  'docs/applications/real-service.md',
  'docs/applications/continuous-integration.md',
];

/** These pages need several hosts and certificates, so recipes.system.test.ts runs them. */
export const RECIPES = [
  'docs/operating/deployment.md',
  'docs/operating/operations.md',
  'docs/operating/backups.md',
  'docs/operating/tables.md',
  'docs/operating/disaster-recovery.md',
  'docs/upgrades.md',
];

/** The same test starts a member with the settings of this page. */
export const SECURITY = 'docs/operating/security.md';

/** These recipes edit the web template, so the template's own test runs them. */
export const TEMPLATE_RECIPES = ['roles', 'uploads', 'password-reset'].map(
  (name) => `docs/recipes/${name}.md`,
);

/** The tests in test/server/archive run these pages, since they need an object store. */
export const POINT_IN_TIME = 'docs/operating/point-in-time.md';
export const TROUBLESHOOTING = 'docs/operating/troubleshooting.md';

/**
 * These pages install packages that the repository lacks, so only the `replica-bugs` soak runs
 * them.
 */
export const GUIDE_TO_LIBRARIES = 'docs/services/libraries.md';
export const YJS_EXAMPLE = 'examples/yjs/README.md';
export const SOAKED = [GUIDE_TO_LIBRARIES, YJS_EXAMPLE];

/** pages.system.test.ts runs these. Examples without output start servers, in test/examples. */
export const RUNNABLE = [
  ...MANUAL.filter(
    (page) =>
      ![README, ...RECIPES, ...TEMPLATE_RECIPES, SECURITY, POINT_IN_TIME, TROUBLESHOOTING].includes(
        page,
      ) && /^```sh/m.test(read(page)),
  ),
  ...EXAMPLES.filter((page) => read(page).match(OUTPUT_BLOCK)),
].filter((page) => !SOAKED.includes(page));
