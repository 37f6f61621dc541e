/** Copies the working tree with its build, for tools that change the code under test. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../mutants/root.ts';

/**
 * This folder is symlinked instead of copied. That is safe because its packages do not import
 * `seedraft`, and so cannot load the original code.
 */
const DEV_TOOLS = '.config/dev-tools';
const LEFT_OUT = [DEV_TOOLS, '.config', '.git', 'node_modules', 'runs', 'coverage', '.seedraft'];

const cp = (...args: string[]): boolean => spawnSync('cp', args, { cwd: ROOT }).status === 0;

export function copyRepository(copy: string): void {
  mkdirSync(path.join(copy, '.config'), { recursive: true });
  const configs = readdirSync(path.join(ROOT, '.config')).map((name) => `.config/${name}`);
  const isWanted = (name: string): boolean => !LEFT_OUT.includes(name);
  // Links to the packages would not do: those that import `seedraft` must find the copy. Hard links
  // are quick, but only possible within one file system.
  const isCopied =
    cp('-a', ...readdirSync(ROOT).filter(isWanted), copy) &&
    cp('-a', ...configs.filter(isWanted), path.join(copy, '.config')) &&
    (cp('-al', 'node_modules', copy) || cp('-a', 'node_modules', copy));
  if (!isCopied) throw new Error(`cannot copy the repository to ${copy}. Is the disk full?`);
  symlinkSync(path.join(ROOT, DEV_TOOLS), path.join(copy, DEV_TOOLS));
  // Tests build the released versions from the history.
  symlinkSync(path.join(ROOT, '.git'), path.join(copy, '.git'));
}
