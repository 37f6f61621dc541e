/**
 * Keeps `serve` from creating a cluster at a relative path. From another working directory, the
 * same settings would name an empty directory, and create a second cluster of the same name.
 */
import { homedir } from 'node:os';
import path from 'node:path';
import type { Start } from '../../../node/src/index.ts';
import { shellWord } from '../../../support/src/index.ts';

const HOME = /^(~|\$HOME|\$\{HOME\}|%USERPROFILE%)(?=[\\/]|$)/;
const UNEXPANDED = /^[~$%]/;

/** A member that the directory holds already still starts, and a new one may join. */
export function onlyInAbsolute(directory: string, start: Start): Start {
  if (start.how !== 'bootstrap' || path.isAbsolute(directory)) return start;
  const meant = directory.replace(HOME, () => homedir());
  const cause = UNEXPANDED.test(directory)
    ? 'is a relative path, since ~ and variables are not expanded in settings'
    : 'is a relative path';
  const example = UNEXPANDED.test(meant) ? '/var/lib/seedraft' : path.resolve(meant);
  const sentence =
    `the data directory ${directory} holds no member, and ${cause}. A cluster is not created there, because a start from another working directory would create a second one. ` +
    `If this member has run before, give --data the absolute path of its directory. For a new cluster, give --data ${shellWord(example)}`;
  return {
    ...start,
    guard: async () => ({ outcome: 'refused', code: 'DIRECTORY_EMPTY', sentence }),
  };
}
