/** Finds and unpacks the fixtures, of which README.md describes the contents. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

const FOLDER = fileURLToPath(new URL('fixtures', import.meta.url));

/** As text, 0.10.0 would sort before 0.9.0. */
export const compareVersions = (one, other) => one.localeCompare(other, 'en', { numeric: true });

export const archiveOf = (writer) => path.join(FOLDER, `${writer}.tar.gz`);

/** The releases that have fixtures, oldest first. */
export const RECORDED_RELEASES = readdirSync(FOLDER)
  .flatMap((file) => /^\d+\.\d+\.\d+(?=\.tar\.gz$)/.exec(file) ?? [])
  .sort(compareVersions);

/** The names of the fixtures that a release or commit has written. */
export function fixturesOf(writer) {
  const files = execFileSync('tar', ['-tzf', archiveOf(writer)], { encoding: 'utf8' });
  return files.match(/^[^/]+(?=\/recorded\.json$)/gm);
}

let opened = null;
const close = () => opened && rmSync(opened.folder, { recursive: true, force: true });
process.once('exit', close);

/** The latest archive stays unpacked, since dozens of tests in a row take a copy from it. */
function folderOf(writer) {
  if (opened?.writer !== writer) {
    close();
    opened = { writer, folder: mkdtempSync(path.join(tmpdir(), 'seedraft-fixtures-')) };
    execFileSync('tar', ['-xzf', archiveOf(writer), '-C', opened.folder]);
  }
  return opened.folder;
}

/** Unpacks a fixture into `parent`. Returns what was recorded, and `file` to name its files. */
export function unpack(writer, name, parent) {
  const file = (...names) => path.join(parent, name, ...names);
  cpSync(path.join(folderOf(writer), name), file(), { recursive: true, preserveTimestamps: true });
  return { ...JSON.parse(readFileSync(file('recorded.json'), 'utf8')), file };
}
