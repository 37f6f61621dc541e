/** Finds an installed server, and its version. */
import { spawnSync } from 'node:child_process';
import { existsSync, realpathSync, statSync } from 'node:fs';
import path from 'node:path';
import { env } from 'node:process';
import { keyOf } from '../../loader/cache-folder.ts';
import { ServerError } from '../frames.ts';
import type { ServerKind } from '../kinds/kind.ts';

export interface Installation {
  readonly executable: string;
  /** Such as `PostgreSQL 15.18` or `Valkey 9.1.0`. */
  readonly version: string;
  readonly major: number;
  /** Changes when the executable is replaced. */
  readonly key: string;
}

function remedy({ packages }: ServerKind): string {
  return `Install it (apt-get install ${packages.debian}, or micromamba install -c conda-forge ${packages.conda}), or name its folder in the option bin`;
}

/** Looks in the folder `bin`, or else in PATH and the usual places. Throws ServerError. */
export function findInstallation(kind: ServerKind, bin: string | undefined): Installation {
  const inPath = (env.PATH ?? '').split(path.delimiter).filter((one) => path.isAbsolute(one));
  const folders = bin === undefined ? [...inPath, ...kind.usualFolders()] : [bin];
  const executable = folders
    .flatMap((folder) => kind.executables.map((name) => path.join(folder, name)))
    .find((file) => existsSync(file));
  if (executable === undefined) {
    const where = bin === undefined ? 'in PATH' : `in ${bin}`;
    const names = kind.executables.join(' or ');
    throw new ServerError(
      `${kind.name} is needed, and there is no ${names} ${where}. ${remedy(kind)}`,
    );
  }

  const { stdout } = spawnSync(executable, ['--version'], { encoding: 'utf8', timeout: 60_000 });
  const { product, version } = kind.versionPattern.exec(stdout ?? '')?.groups ?? {};
  if (version === undefined) {
    throw new ServerError(
      `\`${executable} --version\` did not print a version of ${kind.name}. ${remedy(kind)}`,
    );
  }
  const major = Number.parseInt(version, 10);
  if (major < kind.oldestMajor) {
    throw new ServerError(
      `${executable} is ${product} ${version}, and ${kind.name} ${kind.oldestMajor} or newer is needed. ${remedy(kind)}`,
    );
  }

  const { size, mtimeMs } = statSync(executable);
  const key = keyOf(executable, stdout, size, mtimeMs);
  return { executable, version: `${product} ${version}`, major, key };
}

/** The path of a tool that comes with the server. Throws ServerError if it is missing. */
export function toolOf({ executable }: Installation, name: string): string {
  const tool = path.join(path.dirname(realpathSync(executable)), name);
  if (existsSync(tool)) return tool;
  throw new ServerError(
    `${tool} is missing. Install PostgreSQL with its tools: apt-get install postgresql`,
  );
}
