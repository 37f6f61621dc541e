/**
 * `seedraft init`: writes an example project. Writes all files or none, and never overwrites one,
 * though a template may add to `package.json` and `.gitignore`.
 */
import {
  closeSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { Option } from 'commander';
import {
  commandLine,
  EXIT,
  replaceFile,
  UsageError,
  writeProblem,
} from '../../../../support/src/index.ts';
import {
  columns,
  detectLayout,
  type Layout,
  type Template,
  templates,
  webIgnoreFile,
  webManifest,
  webTemplates,
} from '../../../../testbed/src/index.ts';
import type { CliCommand } from '../command.ts';
import { out } from '../output.ts';

export function addInit(program: CliCommand): void {
  program
    .command('init')
    .description(
      'Creates machine.ts, seedraft.config.ts, seedraft.test.ts (.mts in a CommonJS project), ' +
        'scenarios/leader-crashes.yaml, and a GitHub or GitLab workflow. If any of them exists, ' +
        'nothing is written. Also makes git ignore runs/, and in a new .gitignore also .env.',
    )
    .addOption(
      new Option(
        '--template <name>',
        'web writes an application with a React page, a login, sample rows and tests, and adds its scripts and packages to package.json',
      )
        .choices(['machine', 'web'])
        .default('machine'),
    )
    .examples(
      ['init', 'writes the files and prints the next steps'],
      ['init --template web', 'a web application, which npm run dev starts'],
    )
    .runs(({ template }: { readonly template: string }) =>
      (template === 'web' ? initWeb : initMachine)(detectLayout()),
    );
}

const namesOf = (all: readonly Template[]): string[] => all.map(({ file }) => file);

function initWeb(layout: Layout): number {
  const all = webTemplates(layout);
  const { text, start } = webManifest(layout);
  const ignored = webIgnoreFile(layout);
  const extended = [
    { file: 'package.json', about: 'extended with the scripts and packages that it lacked', text },
    ...(ignored === null
      ? []
      : [{ file: '.gitignore', about: 'extended with .env and the built files', text: ignored }]),
  ];
  writeAll(all, () => replaceAll(extended));
  const next: [string, string][] = [
    [start, 'installs the packages, and starts the member, the login and the page'],
    [`${layout.manager.runs} vitest run`, 'runs the tests'],
    [commandLine('fuzz'), 'searches for bugs, under crashes and network faults'],
  ];
  report([...all, ...extended], next);
  out(`\nThe guide: ${layout.installation}/docs/applications/web-application.md`);
  return EXIT.pass;
}

function initMachine(layout: Layout): number {
  const all = templates(layout);
  writeAll(all);

  const { name, runs, adds } = layout.manager;
  const machine = all[0]!.file;
  const next: [string, string][] = [
    [commandLine('fuzz'), `finds the bug; fix it in ${machine}`],
    [commandLine('cluster', 'up', '--machine', machine), 'serves it with three members'],
    [`${runs} vitest run`, `needs: ${adds} vitest fast-check`],
  ];
  if (!layout.hasZod) next.unshift([`${name} add zod`, `${machine} imports it`]);
  report(all, next);
  return EXIT.pass;
}

function writeAll(all: readonly Template[], finish = (): void => {}): void {
  assertCreatable(namesOf(all));
  const written = new CreatedFiles();
  try {
    for (const { file, text } of all) written.add(file, text);
    finish();
  } catch (error) {
    written.rollBack();
    throw error;
  }
}

/** Replaces all files or none. Throws UsageError. */
function replaceAll(all: readonly Template[]): void {
  const replaced = new Map<string, Buffer>();
  for (const { file, text } of all) {
    try {
      const before = readFileSync(file);
      replaceFile(file, text);
      replaced.set(file, before);
    } catch (error) {
      for (const [earlier, before] of replaced) writeFileSync(earlier, before);
      throw new UsageError(`${file} ${writeProblem(error)}. Nothing was written.`);
    }
  }
}

function report(all: readonly Template[], next: [string, string][]): void {
  out(
    [
      'Written:',
      ...columns(all.map(({ file, about }) => [file, about])),
      '',
      'Next:',
      ...columns(next),
    ].join('\n'),
  );
}

/**
 * Checks that no file exists, and that their folders exist or can be created. Throws UsageError.
 */
function assertCreatable(files: readonly string[]): void {
  for (const file of files) {
    const blocker = foldersOf(file).find((folder) => exists(folder) && !isFolder(folder));
    if (blocker === undefined) continue;
    throw new UsageError(
      `${blocker} is not a folder, so ${file} cannot be created; nothing was written. Move it away first.`,
    );
  }
  const taken = files.filter(exists);
  if (taken.length > 0) {
    const verb = taken.length === 1 ? 'exists' : 'exist';
    throw new UsageError(
      `${taken.join(', ')} ${verb} already; nothing was written. Run init in another folder, or move them away first.`,
    );
  }
}

/** Like `existsSync`, but also true for a broken link. */
const exists = (file: string): boolean => lstatSync(file, { throwIfNoEntry: false }) !== undefined;

const isFolder = (file: string): boolean =>
  statSync(file, { throwIfNoEntry: false })?.isDirectory() === true;

/** Lists the parent folders of a file, outermost first: `.github`, then `.github/workflows`. */
function foldersOf(file: string): string[] {
  const parts = path.dirname(file).split('/');
  return parts[0] === '.' ? [] : parts.map((_, at) => parts.slice(0, at + 1).join('/'));
}

/** The files created by this run, which are removed if a later one fails. */
class CreatedFiles {
  readonly #files: string[] = [];
  readonly #folders: string[] = [];

  add(file: string, text: string): void {
    try {
      for (const folder of foldersOf(file)) {
        if (exists(folder)) continue;
        mkdirSync(folder);
        this.#folders.push(folder);
      }
      const descriptor = openSync(file, 'wx');
      this.#files.push(file);
      try {
        writeFileSync(descriptor, text);
      } finally {
        closeSync(descriptor);
      }
    } catch (error) {
      throw new UsageError(`${file} ${writeProblem(error)}. Nothing was written.`);
    }
  }

  rollBack(): void {
    for (const file of this.#files) rmSync(file, { force: true });
    for (const folder of this.#folders.reverse()) {
      // Keeps files that somebody else created meanwhile.
      if (readdirSync(folder).length === 0) rmdirSync(folder);
    }
  }
}
