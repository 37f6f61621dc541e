/** A project that notices which of the files that programs read hold secrets, and saves none. */
import { Project, type SavedProject } from '../../../programs/src/index.ts';
import {
  holdsCredential,
  isEnvFile,
  isOfPackage,
  learnFile,
  type SecretFiles,
} from '../../../support/src/index.ts';
import { digest } from '../corpus/identity.ts';

export class GuardedProject extends Project {
  /** The files that programs know as `.env`, although the project has them under another name. */
  readonly envFiles = new Set<string>();
  /** For each file that was read, whether its kind holds secrets. */
  readonly #isSecret = new Map<string, boolean>();
  readonly #unreported: string[] = [];

  override stat(path: string): ReturnType<Project['stat']> {
    const entry = super.stat(path);
    if (entry?.target !== undefined && isEnvFile(path)) {
      // Programs may have read the target under its own name before.
      if (!this.envFiles.has(entry.target)) this.#isSecret.delete(entry.target);
      this.envFiles.add(entry.target);
    }
    return entry;
  }

  override read(path: string): Buffer {
    const bytes = super.read(path);
    if (!this.#isSecret.has(path)) {
      const isEnv = isEnvFile(path) || this.envFiles.has(path);
      this.#isSecret.set(path, learnFile(this.realPath(path)!, bytes, isEnv));
      this.#unreported.push(path);
    }
    return bytes;
  }

  /** Hashes the files that were read since the last call. A hash would let others guess a secret. */
  takeHashes(): [path: string, hash: string][] {
    return this.#unreported
      .splice(0)
      .filter((path) => !this.#holdsSecret(path))
      .map((path) => [path.replace(/^\/project\//, ''), digest(this.read(path))]);
  }

  #holdsSecret(path: string): boolean {
    const bytes = this.read(path);
    if (this.#isSecret.get(path)) return true;
    return !isOfPackage(this.realPath(path)!) && holdsCredential(bytes);
  }

  /** Divides what was read into the part that a run folder may keep, and the files with secrets. */
  divide(): { readonly saved: SavedProject; readonly secretFiles: SecretFiles } {
    const { entries, folders, files } = this.save();
    const secret = new Set(Object.keys(files).filter((path) => this.#holdsSecret(path)));
    const others = <T>(all: Readonly<Record<string, T>>): Record<string, T> =>
      Object.fromEntries(Object.entries(all).filter(([path]) => !secret.has(path)));
    return {
      // An entry has the size of its file, which tells the length of a password.
      saved: { entries: others(entries), folders, files: others(files) },
      secretFiles: new Map([...secret].map((path) => [this.realPath(path)!, this.read(path)])),
    };
  }
}
