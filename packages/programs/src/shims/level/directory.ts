/**
 * The directory of a LevelDB on a machine's files: its lock, its checks when it is opened, and its
 * errors. The messages are those of LevelDB 1.20.
 */
import { posix } from 'node:path';
import { type LevelFiles, SimulatedLevel } from '../../../../../sim/src/index.ts';
import {
  CURRENT_FILE,
  readLog,
  readTable,
  readWhole,
  tableName,
  Version,
} from '../../../../store/src/index.ts';
import type { SimulatedFileSystem } from '../../kernel/file-system.ts';
import { type Code, codeOf, fileError } from '../../kernel/files/errors.ts';
import { refusal } from '../../loader/refusal.ts';
import type { ThreadHost } from '../thread-host.ts';
import { BINARY_KEYS } from './values.ts';

export interface OpenOptions {
  readonly createIfMissing?: boolean;
  readonly errorIfExists?: boolean;
  readonly multithreading?: boolean;
  readonly writeBufferSize?: number;
  /**
   * By default the simulator syncs the directory whenever LevelDB creates a file, since LevelDB
   * relies on the file system to make the name durable, as ext4 does. This option turns that off.
   */
  readonly leavesNamesUnsynced?: boolean;
}

const WRITE_BUFFER_BYTES = 4 << 20;
const MIN_WRITE_BUFFER_BYTES = 64 << 10;

const LOG = /^\d+\.log$/;
const TABLE = /^\d+\.ldb$/;
const OWN_FILE = /^(CURRENT|LOCK|LOG(\.old)?|MANIFEST-\d+|\d+\.(log|ldb|sst|dbtmp))$/;

const REASONS: Partial<Record<Code, string>> = {
  EIO: 'Input/output error',
  EISDIR: 'Is a directory',
  EMFILE: 'Too many open files',
  ENOENT: 'No such file or directory',
  ENOSPC: 'No space left on device',
  ENOTDIR: 'Not a directory',
};

export function levelError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

const corruption = (reason: string): Error =>
  levelError('LEVEL_CORRUPTION', `Corruption: ${reason}`);

/** Runs system calls, and turns their failure into LevelDB's error for this path. */
function at<T>(path: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    const code = codeOf(error);
    throw levelError('LEVEL_IO_ERROR', `IO error: ${path}: ${REASONS[code] ?? code}`);
  }
}

/** Runs a system call whose result LevelDB ignores. */
function attempt(run: () => void): void {
  try {
    run();
  } catch (error) {
    codeOf(error);
  }
}

export class Directory {
  /** The database's path as the program gave it, for error messages. */
  readonly location: string;
  readonly path: string;
  readonly #host: ThreadHost;
  /** The name and version of the package that opened the database, for error messages. */
  readonly #user: string;

  constructor(host: ThreadHost, user: string, location: string) {
    this.#host = host;
    this.#user = user;
    this.location = location;
    this.path = posix.resolve(host.state.cwd, location);
  }

  get #system(): SimulatedFileSystem {
    return this.#host.files;
  }

  /** Returns the open database, and the function that unlocks it. */
  open(options: OpenOptions): readonly [SimulatedLevel, () => void] {
    this.#create();
    const unlock = this.#lock();
    try {
      return [this.#recover(options), unlock];
    } catch (error) {
      unlock();
      throw error;
    }
  }

  #create(): void {
    const { paths } = this.#system;
    if (paths.find(this.path) === null) attempt(() => paths.mkdir(this.path, 0o755));
  }

  #lock(): () => void {
    const { paths } = this.#system;
    const name = `${this.location}/LOCK`;
    const unlock = this.#system.lock(at(name, () => paths.realpath(`${this.path}/`)));
    if (unlock !== null) return unlock;
    throw levelError('LEVEL_LOCKED', `IO error: lock ${name}: already held by process`);
  }

  #recover(options: OpenOptions): SimulatedLevel {
    const { createIfMissing = true, errorIfExists, writeBufferSize = WRITE_BUFFER_BYTES } = options;
    const files = this.#files(options);
    const size = Math.max(MIN_WRITE_BUFFER_BYTES, writeBufferSize >>> 0);
    const exists = files.has(CURRENT_FILE);

    let level: SimulatedLevel | null = null;
    if (exists && !errorIfExists) {
      this.#verify(files);
      level = SimulatedLevel.open(files, size, BINARY_KEYS);
    } else if (!exists && createIfMissing) {
      // If CURRENT is missing, LevelDB creates a new database but replays the old log files.
      const logs = files.list().filter((name) => LOG.test(name) && files.size(name) > 0);
      level =
        logs.length === 0
          ? SimulatedLevel.create(files, size, [], BINARY_KEYS)
          : SimulatedLevel.salvage(files, size, logs, BINARY_KEYS);
    }

    for (const name of ['LOCK', 'LOG']) if (!files.has(name)) files.create(name);
    if (level !== null) return level;
    const why = exists
      ? 'exists (error_if_exists is true)'
      : 'does not exist (create_if_missing is false)';
    throw new Error(`Invalid argument: ${this.location}: ${why}`);
  }

  #verify(files: LevelFiles): void {
    const current = BINARY_KEYS.decode(readWhole(files, CURRENT_FILE).bytes);
    if (!current.endsWith('\n')) throw corruption('CURRENT file does not end with newline');
    const { records, damages } = readLog(readWhole(files, current.slice(0, -1)).bytes);
    if (damages.length > 0) throw corruption('checksum mismatch');
    if (records.length === 0) throw corruption('no meta-nextfile entry in descriptor');

    const version = new Version();
    for (const { bytes } of records) version.apply(bytes);
    const missing = [...version.tables.keys()].map(tableName).filter((name) => !files.has(name));
    if (missing.length === 0) return;
    throw corruption(`${missing.length} missing files; e.g.: ${this.location}/${missing[0]}`);
  }

  /** Returns the error to throw for an unreadable table file. */
  errorOf(defect: string): Error {
    if (!isCompression(defect)) return corruption(defect);
    return refusal(
      `reads the compressed tables of ${this.location} with ${this.#user}`,
      'Let the program fill its database, or write these files with { compression: false }.',
    );
  }

  /** Deletes LevelDB's files, and then the directory if it is empty. */
  destroy(): void {
    const { paths } = this.#system;
    if (paths.find(this.path)?.kind !== 'folder') return;
    const files = this.#files();
    if (files.list().length === 0) return;
    this.#lock()();
    for (const name of files.list()) if (OWN_FILE.test(name)) files.remove(name);
    attempt(() => paths.rmdir(this.path));
  }

  /** Keeps all that can be read of the logs and tables, and moves the old files to `lost`. */
  repair(): void {
    const { paths } = this.#system;
    this.#create();
    const unlock = this.#system.lock(at(this.location, () => paths.realpath(`${this.path}/`)));
    if (unlock === null) {
      const action = `repairs the open database ${this.location} with ${this.#user}`;
      throw refusal(action, 'Close it first.');
    }
    unlock();

    const files = this.#files();
    const sources = files.list().filter((name) => LOG.test(name) || TABLE.test(name));
    for (const name of sources.filter((source) => TABLE.test(source))) {
      const { defects } = readTable(readWhole(files, name).bytes, false, BINARY_KEYS.decode);
      const defect = defects.find(({ reason }) => isCompression(reason));
      if (defect !== undefined) throw this.errorOf(defect.reason);
    }

    const archive = (name: string): void => {
      attempt(() => paths.mkdir(`${this.path}/lost`, 0o755));
      files.rename(name, `lost/${name}`);
    };
    SimulatedLevel.salvage({ ...files, remove: archive }, WRITE_BUFFER_BYTES, sources, BINARY_KEYS);
  }

  /** Returns file operations that throw their failures as LevelDB errors. */
  #files({ leavesNamesUnsynced = false }: OpenOptions = {}): LevelFiles {
    const files = this.#system.folder(this.path);
    const named =
      <Rest extends unknown[], T>(call: (name: string, ...rest: Rest) => T) =>
      (name: string, ...rest: Rest): T =>
        at(`${this.location}/${name}`, () => call(name, ...rest));

    let hasNewName = false;
    const syncNames = (): void => {
      hasNewName = false;
      files.syncNames();
    };
    return {
      ...files,
      syncNames,
      size: named(files.size),
      append: named(files.append),
      rename: named(files.rename),
      remove: named(files.remove),
      create: named((name) => {
        hasNewName ||= !leavesNamesUnsynced;
        files.create(name);
      }),
      fsync: named((name) => {
        files.fsync(name);
        if (hasNewName) syncNames();
      }),
      read: named((name, offset: number, length: number) => {
        const bytes = files.read(name, offset, length);
        if (bytes === null) throw fileError('EIO', 'read');
        return bytes;
      }),
    };
  }
}

/** The simulated LevelDB never compresses, so a compressed table came with the project's files. */
export function isCompression(defect: string): boolean {
  return defect.endsWith('is compressed');
}
