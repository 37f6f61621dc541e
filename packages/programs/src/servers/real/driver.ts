/** Starts the driver of one server (native/driver), and talks to it synchronously. */
import { spawnSync } from 'node:child_process';
import { closeSync, constants, openSync, readSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import process from 'node:process';
import { freeBytesOf } from '../../../../store/src/level/index.ts';
import { type Frame, framesOf, ServerError, type ServerLink } from '../frames.ts';
import type { Native } from './native.ts';

export interface DriverOptions {
  readonly native: Native;
  /** The library to preload. Default: the one with turns. */
  readonly library?: string;
  /** The file from which `reset` restores the data folder. Default: an empty folder. */
  readonly template?: string;
  readonly logMarker?: string;
  readonly command: readonly string[];
}

const IN_MEMORY = '/dev/shm';
/** Containers often have only 64 MiB there, which the servers of two workers would fill. */
const MIN_FREE_BYTES = 1024 ** 3;

/** The ids of `failed` frames: `enum failure` in driver.h. */
const NOT_STARTED = 1;
const NOT_LOADED = 2;
const STUCK = 3;

function parentFolder(): string {
  try {
    return freeBytesOf(IN_MEMORY) >= MIN_FREE_BYTES ? IN_MEMORY : tmpdir();
  } catch {
    return tmpdir();
  }
}

export class Driver implements ServerLink {
  /** False if the system forbids switching off address randomization. */
  readonly hasFixedAddresses: boolean;
  isClosed = false;
  readonly #executable: string;
  readonly #requests: number;
  readonly #replies: number;
  readonly #buffer = Buffer.allocUnsafe(64 * 1024);

  /** Starts the native driver, and throws ServerError if that fails. */
  constructor({ native, library = native.library, template, logMarker, command }: DriverOptions) {
    const words = [parentFolder(), library, template ?? '/dev/null', logMarker ?? '', ...command];
    const { status, stdout, stderr, error } = spawnSync(native.driver, words, { encoding: 'utf8' });
    if (status !== 0) {
      throw new ServerError(
        `${native.driver} cannot start: ${error?.message ?? stderr}. Remove ${path.dirname(native.driver)}, or choose a cache folder on a file system that allows executables: export XDG_CACHE_HOME=$PWD/.cache`,
      );
    }

    const folder = path.dirname(stdout.slice(2));
    const { O_RDONLY, O_WRONLY, O_NOFOLLOW } = constants;
    this.hasFixedAddresses = stdout.startsWith('1');
    this.#executable = command[0]!;
    this.#requests = openSync(path.join(folder, 'requests'), O_WRONLY | O_NOFOLLOW);
    this.#replies = openSync(path.join(folder, 'replies'), O_RDONLY | O_NOFOLLOW);
  }

  /** Sends a request and returns the reply. A failure closes the driver and throws ServerError. */
  exchange(request: Buffer): Buffer {
    try {
      const reply = this.#ask(request);
      const frames = framesOf(reply);
      const failure = frames.find(({ type }) => type === 'failed');
      if (failure === undefined) return reply;
      throw new ServerError(this.#describe(failure, frames));
    } catch (error) {
      this.close();
      if (error instanceof ServerError) throw error;
      throw new ServerError(
        `the helper process that runs ${this.#executable} was killed. Run the command again`,
      );
    }
  }

  /** The driver then kills its server, and removes its files. */
  [Symbol.dispose](): void {
    this.close();
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    closeSync(this.#requests);
    closeSync(this.#replies);
  }

  #ask(request: Buffer): Buffer {
    if (this.isClosed) throw new Error('closed');
    for (let sent = 0; sent < request.length;) sent += writeSync(this.#requests, request, sent);

    let received = 0;
    while (received < 4) received += this.#read(this.#buffer, received);
    const reply = Buffer.allocUnsafe(this.#buffer.readUInt32LE(0));
    let filled = this.#buffer.copy(reply, 0, 4, received);
    while (filled < reply.length) filled += this.#read(reply, filled);
    return reply;
  }

  #read(into: Buffer, at: number): number {
    const length = readSync(this.#replies, into, at, into.length - at, null);
    if (length === 0) throw new Error('ended');
    return length;
  }

  #describe({ id, bytes }: Frame, frames: readonly Frame[]): string {
    const executable = this.#executable;
    const output = outputOf(frames);
    const printed = output === '' ? '' : `. It printed:\n${output}`;
    if (id === NOT_STARTED) {
      const asNobody =
        process.getuid?.() === 0
          ? '. When seedraft runs as root, the server runs as the user nobody: install the server in a folder that everyone can read, such as /opt'
          : '';
      return `${executable} cannot be started: ${bytes}${asNobody}`;
    }
    if (id === NOT_LOADED) {
      return `${executable} did not load seedraft's library. Use a build that is linked dynamically with glibc, such as Debian's or conda-forge's${printed}`;
    }
    if (id === STUCK) {
      return `${executable} ran for a minute of real time without waiting. Statements take no virtual time, so no timeout ends them: look for an endless query or script`;
    }
    return `the helper process that runs ${executable} failed: ${bytes}`;
  }
}

export function outputOf(frames: readonly Frame[]): string {
  const parts = frames.filter(({ type }) => type === 'output').map(({ bytes }) => bytes);
  return String(Buffer.concat(parts)).trimEnd();
}
