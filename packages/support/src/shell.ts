/**
 * Creates command lines that people can copy: words are quoted where needed, paths are short, and
 * the program works from the current directory.
 */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { TOP } from './installation.ts';
import { foldersUp, packageManager } from './package-manager.ts';
import { shellWord } from './shell-word.ts';

export { shellWord };

/** The text as part of a file name, safe on all systems. */
export function safeName(text: string): string {
  return text.replaceAll(/[^A-Za-z0-9._-]+/g, '-').slice(0, 80);
}

/** Slashes work on every platform and in every shell, so paths are printed and stored with them. */
export const withSlashes = (file: string): string => file.replaceAll(path.sep, '/');

/** Relative to the working directory if inside it, otherwise absolute. */
export function shownPath(file: string, cwd: string = process.cwd()): string {
  const relative = path.relative(cwd, path.resolve(cwd, file));
  if (relative === '') return '.';
  const isBelow = relative !== '..' && !relative.startsWith(`..${path.sep}`);
  if (!isBelow || path.isAbsolute(relative)) return withSlashes(path.resolve(cwd, file));
  return withSlashes(relative.startsWith('-') ? `./${relative}` : relative);
}

/**
 * The command that starts this program: `npx seedraft` or its equivalent, if that finds this
 * installation. Otherwise node with a path, since npx would query a registry.
 */
function program(): string {
  const bin = fileURLToPath(new URL('../../seedraft/bin/seedraft.js', import.meta.url));
  const { runs } = packageManager();
  // A bundle, or a member on a simulated machine, has no installation to inspect.
  if (!existsSync(bin)) return `${runs} seedraft`;
  const modules = foldersUp()
    .map((folder) => path.join(folder, 'node_modules'))
    .find((folder) => existsSync(path.join(folder, '.bin', 'seedraft')));
  if (modules === undefined ? isWithoutModules(bin) : isLinked(modules, bin))
    return `${runs} seedraft`;
  return isGlobal(bin) ? 'seedraft' : `node ${shellWord(withSlashes(bin))}`;
}

/** True for Yarn's Plug'n'Play, and for the cache of npx. */
const isWithoutModules = (bin: string): boolean =>
  process.versions.pnp !== undefined || bin.includes(`${path.sep}_npx${path.sep}`);

/** Whether `.bin/seedraft` is this program. npm creates a link; pnpm and Windows use a script. */
function isLinked(modules: string, bin: string): boolean {
  const linked = path.join(modules, '.bin', 'seedraft');
  const installed = path.join(modules, 'seedraft');
  return (
    realpathSync(linked) === realpathSync(bin) ||
    (existsSync(installed) && realpathSync(installed) === realpathSync(TOP)) ||
    readFileSync(linked, 'utf8').includes(bin)
  );
}

/**
 * Whether the shell finds the program by its name. Package managers add folders of the project to
 * the PATH of programs that they start.
 */
function isGlobal(bin: string): boolean {
  const folders = (process.env.PATH ?? '').split(path.delimiter);
  return folders
    .filter((folder) => !folder.includes('node_modules'))
    .map((folder) => path.join(folder, 'seedraft'))
    .some((file) => existsSync(file) && realpathSync(file) === realpathSync(bin));
}

let known: { readonly cwd: string; readonly program: string } | undefined;

/** For example `npx seedraft replay runs/calm-seed-1`. */
export function commandLine(...words: readonly string[]): string {
  const cwd = process.cwd();
  if (known?.cwd !== cwd) known = { cwd, program: program() };
  return [known.program, ...words.map(shellWord)].join(' ');
}

/**
 * Rewrites commands in a message to the form that works in this project. Members and clients write
 * them as `npx seedraft status`, in backticks.
 */
export const withLocalCommands = (text: string): string =>
  text.replaceAll('`npx seedraft ', () => `\`${commandLine()} `);
