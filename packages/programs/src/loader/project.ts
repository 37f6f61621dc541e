/**
 * The user's project, as simulated machines see it. A file is read on first use and then kept, so
 * that all runs of a campaign see the same contents, and a run folder can store what was read.
 */
import { lstatSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Image, ImageEntry } from '../kernel/image.ts';
import { machinePathOf, realPathOf } from './paths.ts';
import { notSimulated } from './refusal.ts';

const MAX_FILE_MEBIBYTES = 64;

/** What programs have read of a project, as JSON. Contents are in base64. */
export interface SavedProject {
  readonly entries: Readonly<Record<string, ImageEntry | null>>;
  readonly folders: Readonly<Record<string, readonly string[]>>;
  readonly files: Readonly<Record<string, string>>;
}

export interface ProjectOptions {
  /** The real path of the project's root. */
  readonly root: string;
  /** Paths that listings omit, since they change from run to run. */
  readonly hidden?: readonly string[];
  /** Takes precedence over the real files. */
  readonly saved?: SavedProject | undefined;
}

export class Project implements Image {
  readonly #root: string;
  readonly #hidden: readonly string[];
  readonly #entries: Map<string, ImageEntry | null>;
  readonly #folders: Map<string, readonly string[]>;
  readonly #files = new Map<string, Buffer>();

  constructor({ root, hidden = [], saved }: ProjectOptions) {
    this.#root = root;
    this.#hidden = hidden;
    this.#entries = new Map(Object.entries(saved?.entries ?? {}));
    this.#folders = new Map(Object.entries(saved?.folders ?? {}));
    for (const [path, text] of Object.entries(saved?.files ?? {})) {
      this.#files.set(path, Buffer.from(text, 'base64'));
    }
  }

  stat(path: string): ImageEntry | null {
    const known = this.#entries.get(path);
    if (known !== undefined) return known;
    const real = realPathOf(this.#root, path);
    if (real === null) return null;
    const entry = this.#entryAt(real);
    this.#entries.set(path, entry);
    return entry;
  }

  #entryAt(real: string): ImageEntry | null {
    try {
      const stats = lstatSync(real, { throwIfNoEntry: false });
      if (stats?.isDirectory()) return { kind: 'folder', size: 4096, mode: 0o755 };
      // Permissions depend on the umask of whoever checked the project out.
      const mode = ((stats?.mode ?? 0) & 0o100) === 0 ? 0o644 : 0o755;
      if (stats?.isFile()) return { kind: 'file', size: stats.size, mode };
      if (!stats?.isSymbolicLink()) return null;
      const target = machinePathOf(this.#root, realpathSync(real));
      return { kind: 'link', size: target.length, mode: 0o777, target };
    } catch {
      // A broken link, a name below a file, or a folder without permission.
      return null;
    }
  }

  list(path: string): readonly string[] {
    const isShown = (name: string): boolean =>
      name !== '.git' && !this.#hidden.includes(`${path}/${name}`);
    const names =
      this.#folders.get(path) ??
      this.#readReal(path, (real) => readdirSync(real).filter(isShown).sort());
    this.#folders.set(path, names);
    return names;
  }

  read(path: string): Buffer {
    if ((this.stat(path)?.size ?? 0) > MAX_FILE_MEBIBYTES * 1024 ** 2) {
      throw notSimulated(
        `reads ${path}, a project file of more than ${MAX_FILE_MEBIBYTES} MiB,`,
        'Give it a smaller file.',
      );
    }
    const bytes = this.#files.get(path) ?? this.#readReal(path, (real) => readFileSync(real));
    this.#files.set(path, bytes);
    return bytes;
  }

  #readReal<T>(path: string, read: (real: string) => T): T {
    try {
      return read(realPathOf(this.#root, path)!);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      throw notSimulated(
        `reads ${path}, whose original gives ${code},`,
        'Run seedraft in the project, with permission to read its files.',
      );
    }
  }

  realPath(path: string): string | null {
    return realPathOf(this.#root, path);
  }

  /** Loads a package of the project into the simulator itself. Returns null if it is missing. */
  tool(from: string, name: string): object | null {
    try {
      return createRequire(realPathOf(this.#root, from) ?? `${this.#root}/`)(name) as object;
    } catch {
      return null;
    }
  }

  save(): SavedProject {
    const files = [...this.#files].map(([path, bytes]) => [path, bytes.toString('base64')]);
    return {
      entries: Object.fromEntries(this.#entries),
      folders: Object.fromEntries(this.#folders),
      files: Object.fromEntries(files),
    };
  }

  /**
   * Returns the path of a saved file that is now different or missing, or null if none is. Another
   * platform may have other line endings, and lacks the packages for Linux.
   */
  changedSince({ files }: SavedProject): string | null {
    const isSame = ([path, text]: readonly [string, string]): boolean =>
      this.stat(path)?.kind === 'file'
        ? withLf(this.read(path)) === withLf(Buffer.from(text, 'base64'))
        : IN_PACKAGE_FOR_LINUX.test(path);
    return Object.entries(files).find((file) => !isSame(file))?.[0] ?? null;
  }
}

const BYTE_ORDER_MARK = /^\xef\xbb\xbf/;
const IN_PACKAGE_FOR_LINUX = /\/node_modules\/(@[^/]+\/)?[^/]*\blinux(musl)?-x64\b/;

/** Like git, this takes a file with a zero byte for binary. */
function withLf(bytes: Buffer): string {
  const text = bytes.toString('latin1');
  return bytes.includes(0) ? text : text.replace(BYTE_ORDER_MARK, '').replaceAll('\r\n', '\n');
}
