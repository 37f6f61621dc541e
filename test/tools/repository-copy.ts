/** Copies the working tree with its build, for tools that change the code under test. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '../mutants/root.ts';

const LEFT_OUT = ['.git', 'node_modules', 'runs', 'coverage', '.seedraft'];

const cp = (...args: string[]): boolean => spawnSync('cp', args, { cwd: ROOT }).status === 0;

export function copyRepository(copy: string): void {
  mkdirSync(copy, { recursive: true });
  const names = readdirSync(ROOT).filter((name) => !LEFT_OUT.includes(name));
  // Links to the packages would not do: those that import `seedraft` must find the copy. Hard links
  // are quick, but only possible within one file system.
  const isCopied =
    cp('-a', ...names, copy) && (cp('-al', 'node_modules', copy) || cp('-a', 'node_modules', copy));
  if (!isCopied) throw new Error(`cannot copy the repository to ${copy}. Is the disk full?`);
  // Tests build the released versions from the history.
  symlinkSync(path.join(ROOT, '.git'), path.join(copy, '.git'));
}

/** Makes the changes to the modules in a copy's `dist/tsc` take effect. */
export async function linkCopy(copy: string): Promise<void> {
  const linker = pathToFileURL(path.join(ROOT, 'scripts/link/link.mjs')).href;
  await ((await import(linker)) as { link(root: string): Promise<void> }).link(copy);
}
