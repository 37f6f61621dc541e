/** Creates and fills a PostgreSQL database with the server's own tools, initdb and psql. */
import { posix } from 'node:path';
import type { ServerDefinition } from '../../define.ts';
import { realPathOf } from '../../loader/paths.ts';
import { fileFrame, folderFrame, frame, framesOf, ServerError } from '../frames.ts';
import { POSTGRES, SUPERUSER } from '../kinds/postgres.ts';
import { Driver, outputOf } from './driver.ts';
import { type Installation, toolOf } from './installation.ts';
import type { Native } from './native.ts';
import type { SetupSession } from './setup-session.ts';

export interface SqlFile {
  /** As the user knows it. */
  readonly name: string;
  /** Paths on the machines. */
  readonly path: string;
  readonly cwd: string;
  /** Its contents, and those of the files that it reads. */
  readonly inputs: ReadonlyMap<string, Uint8Array>;
}

/** The project in psql's folder, with room for the folders above it. */
const PROJECT_COPY = '/_'.repeat(16);
const copyOf = (path: string): string => realPathOf(PROJECT_COPY, path)!.slice(1);

/** Small WAL segments make a reset fast. */
const INITDB = [
  '-D',
  '.',
  '-U',
  SUPERUSER,
  '--no-sync',
  '--wal-segsize=1',
  '--no-locale',
  '-E',
  'UTF8',
  '-A',
  'trust',
];
/** Any password is accepted, so that a service's own connection string works. */
const ACCESS = 'host all all all trust\nhost replication all all trust\n';

/** Returns the template of a new database. */
export function initdb(native: Native, installation: Installation): Buffer {
  const command = [toolOf(installation, 'initdb'), ...INITDB];
  using driver = new Driver({ native, library: native.frozen, command });
  const frames = framesOf(driver.exchange(frame('execute')));
  if (frames.at(-1)?.id !== 0) throw new ServerError(`${command[0]} failed:\n${outputOf(frames)}`);
  const access = fileFrame('pg_hba.conf', Buffer.from(ACCESS));
  return driver.exchange(Buffer.concat([access, frame('save')]));
}

const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;

/** Runs psql against the server of a session. */
export class Psql {
  readonly #driver: Driver;
  readonly #session: SetupSession;
  readonly #user: string;
  readonly #database: string;

  constructor(
    native: Native,
    installation: Installation,
    session: SetupSession,
    { user = SUPERUSER, database = user }: ServerDefinition,
  ) {
    const options = ['--no-psqlrc', '--quiet', '--output=/dev/null', '--set=ON_ERROR_STOP=1'];
    this.#driver = new Driver({ native, command: [toolOf(installation, 'psql'), ...options] });
    this.#session = session;
    this.#user = user;
    this.#database = database;
  }

  createUserAndDatabase(): void {
    const [user, database] = [this.#user, this.#database];
    const statements = [
      ...(user === SUPERUSER ? [] : [`CREATE ROLE ${quoted(user)} SUPERUSER LOGIN`]),
      ...(database === SUPERUSER
        ? []
        : [`CREATE DATABASE ${quoted(database)} OWNER ${quoted(user)}`]),
    ];
    for (const statement of statements) {
      const problem = this.#run(SUPERUSER, SUPERUSER, [], `--command=${statement}`);
      if (problem !== null) throw new ServerError(`${statement} failed: ${problem}`);
    }
  }

  runFile({ name, path, cwd, inputs }: SqlFile): void {
    const folders = new Set<string>();
    for (const start of [
      copyOf(cwd),
      ...[...inputs.keys()].map((one) => posix.dirname(copyOf(one))),
    ]) {
      for (let at = start; at !== '.'; at = posix.dirname(at)) folders.add(at);
    }
    const frames = [
      ...[...folders].sort().map(folderFrame),
      ...[...inputs].map(([one, contents]) => fileFrame(copyOf(one), contents)),
    ];
    // psql names the file and the line in its errors.
    const file = posix.relative(`/${copyOf(cwd)}`, `/${copyOf(path)}`);
    const problem = this.#run(
      this.#user,
      this.#database,
      frames,
      `--command=\\cd '${copyOf(cwd).replaceAll("'", "''")}'`,
      `--file=${file}`,
    );
    if (problem !== null) throw new ServerError(`the setup ${name} failed:\n${problem}`);
  }

  #run(
    user: string,
    database: string,
    files: readonly Buffer[],
    ...actions: string[]
  ): string | null {
    const value = (text: string): string => `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
    const target = `hostaddr=127.0.0.1 port=${POSTGRES.port} user=${value(user)} dbname=${value(database)} sslmode=disable gssencmode=disable client_encoding=UTF8`;
    return this.#session.runClient(this.#driver, files, [`--dbname=${target}`, ...actions]);
  }

  [Symbol.dispose](): void {
    this.#driver.close();
  }
}
