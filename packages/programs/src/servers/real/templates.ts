/**
 * Makes the files with which a server begins every run. Each step of its setup turns one cached
 * template into the next, so it runs again only when it or an earlier step has changed.
 */
import { createHash } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { ProgramDefinition, ServerDefinition } from '../../define.ts';
import type { Image } from '../../kernel/image.ts';
import { keyOf } from '../../loader/cache-folder.ts';
import type { PackageSettings } from '../../loader/packages.ts';
import { resolvePath } from '../../loader/paths.ts';
import { frame, ServerError, type ServerLink } from '../frames.ts';
import { KINDS } from '../kinds/index.ts';
import { cached, lookUp, store } from './cache.ts';
import { Driver } from './driver.ts';
import type { Installation } from './installation.ts';
import type { Native } from './native.ts';
import { initdb, Psql, type SqlFile } from './postgres-setup.ts';
import { SetupSession } from './setup-session.ts';
import { withIncludes } from './sql-includes.ts';

export interface InstalledServer {
  readonly definition: ServerDefinition;
  readonly installation: Installation;
  readonly native: Native;
}

export interface SetupProject {
  readonly image: Image;
  readonly configFolder: string;
  readonly packages: PackageSettings;
  /** Runs a program from `image` against the server, and then stops the server. */
  run(program: ProgramDefinition, image: Image, server: ServerLink): Promise<void>;
}

/** What a program has asked of the project. */
type Reads = readonly (readonly [call: keyof Image, path: string])[];

const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex');
const nameOf = (...parts: readonly unknown[]): string => `template-${keyOf(...parts)}`;
/** Migration tools keep the scripts that undo a step beside those that do it. */
const IS_FORWARD_SQL = /(?<!(^|[./_-])(down|undo))\.sql$/i;

export function startDriver(
  { definition, installation, native }: InstalledServer,
  template: string,
): Driver {
  const { logMarker, command } = KINDS[definition.kind];
  const words = [installation.executable, ...command(definition, installation.major)];
  return new Driver({ native, template, logMarker, command: words });
}

/** Returns the path of the template. Throws ServerError. */
export async function templateOf(
  installed: InstalledServer,
  project: SetupProject,
): Promise<string> {
  const { definition, installation, native } = installed;
  const { kind, setup, user, database } = definition;
  const settings = { ...definition.settings, ...KINDS[kind].withoutReplica };
  const server = { ...installed, definition: { ...definition, settings } };

  const empty = cached(nameOf(native.key, installation.key), (file) =>
    writeFileSync(file, kind === 'postgres' ? initdb(native, installation) : ''),
  );
  const command = KINDS[kind].command(server.definition, installation.major);
  let template = afterSession(server, empty, [command, user, database], (psql) =>
    psql.createUserAndDatabase(),
  );

  for (const step of setup) {
    if (typeof step !== 'string') {
      template = await afterProgram(server, template, step, project);
      continue;
    }
    const files = sqlFilesOf(step, project);
    template = afterSession(
      server,
      template,
      files.map(({ path, cwd, inputs }) => [
        path,
        cwd,
        [...inputs].map(([at, bytes]) => [at, sha256(bytes)]),
      ]),
      (psql) => {
        for (const file of files) psql.runFile(file);
      },
    );
  }
  return template;
}

/** Starts the server, lets psql work if it is PostgreSQL, and stops it. */
function afterSession(
  server: InstalledServer,
  template: string,
  key: unknown,
  work: (psql: Psql) => void,
): string {
  const { definition, installation, native } = server;
  return cached(nameOf(path.basename(template), key), (file) => {
    using driver = startDriver(server, template);
    const session = new SetupSession(KINDS[definition.kind], driver);
    using psql =
      definition.kind === 'postgres' ? new Psql(native, installation, session, definition) : null;
    if (psql !== null) work(psql);
    session.stop();
    writeFileSync(file, driver.exchange(frame('save')));
  });
}

function sqlFilesOf(name: string, { image, configFolder }: SetupProject): readonly SqlFile[] {
  const below = (file: string, shown: string): readonly SqlFile[] => {
    const { kind, target = file } = image.stat(file) ?? {};
    if (
      kind === 'folder' ||
      (kind === 'link' && shown === name && image.stat(target)?.kind === 'folder')
    ) {
      const names = image.list(target).toSorted(new Intl.Collator('en', { numeric: true }).compare);
      return names.flatMap((one) => below(`${target}/${one}`, `${shown}/${one}`));
    }
    const isWanted =
      image.stat(target)?.kind === 'file' && (shown === name || IS_FORWARD_SQL.test(shown));
    if (!isWanted) return [];
    const inputs = withIncludes(image, file, configFolder);
    return [{ name: shown, path: file, cwd: configFolder, inputs }];
  };

  const files = below(resolvePath(configFolder, name), name);
  if (files.length > 0) return files;
  throw new ServerError(
    `the setup ${name} is neither a file nor a folder with .sql files. Paths are relative to the config`,
  );
}

/**
 * A program's inputs are known only once it has run. So the cache also keeps the list of what it
 * read last time, and the template is named by the present state of these files.
 */
async function afterProgram(
  server: InstalledServer,
  template: string,
  program: ProgramDefinition,
  { image, packages, run }: SetupProject,
): Promise<string> {
  const key = keyOf(path.basename(template), program, packages);
  const nameFor = (reads: Reads): string =>
    nameOf(
      key,
      reads,
      reads.map((one) => stateOf(image, one)),
    );
  const list = lookUp(`reads-${key}`);
  const known = list && lookUp(nameFor(JSON.parse(readFileSync(list, 'utf8')) as Reads));
  if (known !== null) return known;

  const noted = new Map<string, Reads[number]>();
  const noting =
    <T>(call: keyof Image, answer: (file: string) => T) =>
    (file: string): T => {
      noted.set(`${call} ${file}`, [call, file]);
      return answer(file);
    };
  const watched: Image = {
    stat: noting('stat', (file) => image.stat(file)),
    list: noting('list', (file) => image.list(file)),
    read: noting('read', (file) => image.read(file)),
  };

  using driver = startDriver(server, template);
  await run(program, watched, driver);
  const reads = [...noted.values()];
  if (list !== null) rmSync(list, { force: true });
  store(`reads-${key}`, (file) => writeFileSync(file, JSON.stringify(reads)));
  return cached(nameFor(reads), (file) => writeFileSync(file, driver.exchange(frame('save'))));
}

function stateOf(image: Image, [call, file]: Reads[number]): unknown {
  const entry = image.stat(file);
  if (call === 'read' && entry?.kind === 'file') return sha256(image.read(file));
  return call === 'list' && entry?.kind === 'folder' ? image.list(file) : entry;
}
