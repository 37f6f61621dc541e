/** The functions of `fs` that have a synchronous form and one with a callback. */
import realFs from 'node:fs';
import {
  appendFile,
  close,
  copyFile,
  fdatasync,
  fsync,
  ftruncate,
  open,
  read,
  readFile,
  readv,
  truncate,
  write,
  writeFile,
  writev,
} from './contents.ts';
import { cp } from './cp.ts';
import { opendir } from './dir.ts';
import { glob } from './glob.ts';
import {
  access,
  chmod,
  chown,
  fchmod,
  fchown,
  fstat,
  futimes,
  lchown,
  lstat,
  lutimes,
  stat,
  statfs,
  utimes,
} from './metadata.ts';
import {
  link,
  mkdir,
  mkdtemp,
  readdir,
  readlink,
  realpath,
  rename,
  rm,
  rmdir,
  symlink,
  unlink,
} from './names.ts';
import type { Call } from './steps.ts';

const ALL: Readonly<Record<string, Call>> = {
  access,
  appendFile,
  chmod,
  chown,
  close,
  copyFile,
  cp,
  fchmod,
  fchown,
  fdatasync,
  fstat,
  fsync,
  ftruncate,
  futimes,
  glob,
  lchown,
  link,
  lstat,
  lutimes,
  mkdir,
  mkdtemp,
  open,
  opendir,
  read,
  readFile,
  readdir,
  readlink,
  readv,
  realpath,
  rename,
  rm,
  rmdir,
  stat,
  statfs,
  symlink,
  truncate,
  unlink,
  utimes,
  write,
  writeFile,
  writev,
};

/** Those that this version of Node has, with the names of their synchronous forms. */
export const CALLS: readonly (readonly [string, string, Call])[] = Object.entries(ALL)
  .filter(([name]) => name in realFs)
  .map(([name, call]) => [name, `${name}Sync`, call]);
