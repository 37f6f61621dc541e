/**
 * `seedraft init`: writes an example project that tests a state machine. Writes all files or none,
 * and never overwrites one.
 */
import {
  closeSync,
  lstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  rmdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import path from 'node:path';
import { EXIT, UsageError } from '../../support/exit-codes.ts';
import { commandLine } from '../../support/shell.ts';
import { writeProblem } from '../../support/write-problem.ts';
import { layoutHere } from '../../testbed/init/layout.ts';
import { type Template, templates } from '../../testbed/init/templates.ts';
import { columns } from '../../testbed/reporters/table.ts';
import type { CliCommand } from '../command.ts';
import { out } from '../output.ts';

export function addInit(program: CliCommand): void {
  program
    .command('init')
    .description(
      'Writes seedraft.config.ts, scenarios/leader-crashes.yaml and seedraft.test.ts into the working directory, and a workflow for GitHub or GitLab into the repository. In a CommonJS project .mts takes the place of .ts. Nothing is overwritten: if one of them exists, none is written.',
    )
    .examples(['init', 'writes the files and prints the next steps'])
    .runs(() => init());
}

const namesOf = (all: readonly Template[]): string[] => all.map(({ file }) => file);

function init(): number {
  const layout = layoutHere();
  const all = templates(layout);
  assertRoom(namesOf(all));
  const written = new Written();
  try {
    for (const { file, text } of all) written.add(file, text);
  } catch (error) {
    written.takeBack();
    throw error;
  }
  const { runs, adds } = layout.manager;
  out(
    [
      'Written:',
      ...columns(all.map(({ file, about }) => [file, about])),
      '',
      'Next:',
      `  ${commandLine('fuzz', '--for', '20s')}`,
      `  ${runs} vitest run          (${adds} vitest fast-check, if they are not there)`,
      `  then put your own state machine, workload and model into ${all[0]?.file}`,
    ].join('\n'),
  );
  return EXIT.pass;
}

/**
 * Checks that no file exists, and that their folders exist or can be created. Throws UsageError.
 */
function assertRoom(files: readonly string[]): void {
  for (const file of files) {
    const inTheWay = foldersOf(file).find((folder) => isThere(folder) && !isFolder(folder));
    if (inTheWay === undefined) continue;
    throw new UsageError(
      `${inTheWay} is no folder, so ${file} has no place; nothing was written. Move it away first.`,
    );
  }
  const taken = files.filter(isThere);
  if (taken.length > 0) {
    const command = taken.length === 1 ? 'exists' : 'exist';
    throw new UsageError(
      `${taken.join(', ')} ${command} already; nothing was written. Run init in another folder, or move them away first.`,
    );
  }
}

/** Also true for a broken link. */
const isThere = (file: string): boolean => lstatSync(file, { throwIfNoEntry: false }) !== undefined;

const isFolder = (file: string): boolean =>
  statSync(file, { throwIfNoEntry: false })?.isDirectory() === true;

/** `.github/workflows/seedraft.yml`: `.github`, then `.github/workflows`. */
function foldersOf(file: string): string[] {
  const parts = path.dirname(file).split('/');
  return parts[0] === '.' ? [] : parts.map((_, at) => parts.slice(0, at + 1).join('/'));
}

/** The files created by this run, which are removed if a later one fails. */
class Written {
  readonly #files: string[] = [];
  readonly #folders: string[] = [];

  add(file: string, text: string): void {
    try {
      for (const folder of foldersOf(file)) {
        if (isThere(folder)) continue;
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

  takeBack(): void {
    for (const file of this.#files) rmSync(file, { force: true });
    for (const folder of this.#folders.reverse()) {
      // Keeps files that somebody else created meanwhile.
      if (readdirSync(folder).length === 0) rmdirSync(folder);
    }
  }
}
