/** A project whose programs read stand-ins for credentials, and that saves no file with secrets. */
import { Project, type SavedProject } from '../../../programs/src/index.ts';
import {
  contentsOf,
  holdsCredential,
  isEnvFile,
  isOfPackage,
  learnFile,
  masked,
  mayChangeSize,
  type SecretFiles,
  withStandIns,
} from '../../../support/src/index.ts';
import { digest } from '../corpus/identity.ts';

const isCode = (file: string): boolean => /\.(sql|[cm]?[jt]sx?)$/.test(file);

export class GuardedProject extends Project {
  /** The files that programs know as `.env`, although the project has them under another name. */
  readonly envFiles = new Set<string>();
  /** For each file that was read, what programs get, and whether its kind holds secrets. */
  readonly #seen = new Map<string, { readonly bytes: Buffer; readonly isSecret: boolean }>();
  readonly #unreported: string[] = [];
  readonly #listed = new Set<string>();

  override stat(path: string): ReturnType<Project['stat']> {
    const entry = super.stat(path);
    if (entry?.target !== undefined && isEnvFile(path)) {
      // Programs may have read the target under its own name before.
      if (!this.envFiles.has(entry.target)) this.#seen.delete(entry.target);
      this.envFiles.add(entry.target);
    }
    const real = entry?.kind === 'file' ? this.realPath(path)! : '';
    const bytes = mayChangeSize(real) ? contentsOf(real) : null;
    if (bytes === null) return entry;
    return { ...entry!, size: entry!.size + withStandIns(bytes).length - bytes.length };
  }

  override read(path: string): Buffer {
    return this.#seen.getOrInsertComputed(path, () => {
      const [real, file] = [super.read(path), this.realPath(path)!];
      const isOfKind = learnFile(file, real, isEnvFile(path) || this.envFiles.has(path));
      const bytes = isOfPackage(file) ? real : withStandIns(real);
      this.#unreported.push(path);
      return { bytes, isSecret: isOfKind || bytes !== real };
    }).bytes;
  }

  override list(path: string): readonly string[] {
    const names = super.list(path);
    this.#listed.add(path);
    return names;
  }

  /**
   * Hashes the files that were read since the last call, and the names of the code in the folders
   * that were listed. The hash of a file of settings would let others guess a secret in it.
   */
  takeHashes(): [path: string, hash: string][] {
    const shown = (path: string): string => path.replace(/^\/project\//, '');
    // Reports and results of shards appear as folders at the top.
    const codeIn = (folder: string): string =>
      super
        .list(folder)
        .filter((name) => isCode(name) || (folder !== '/project' && !name.includes('.')))
        .join('/');
    const contentsFor = (path: string): Buffer | string =>
      this.#holdsSecret(path) ? masked(String(this.read(path))) : this.read(path);
    const files = this.#unreported
      .splice(0)
      .filter((path) => isCode(path) || !this.#holdsSecret(path));
    const folders = [...this.#listed];
    this.#listed.clear();
    return [
      ...files.map((path): [string, string] => [shown(path), digest(contentsFor(path))]),
      ...folders.map((path): [string, string] => [`${shown(path)}/`, digest(codeIn(path))]),
    ];
  }

  #holdsSecret(path: string): boolean {
    const bytes = this.read(path);
    if (this.#seen.get(path)!.isSecret) return true;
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
      secretFiles: new Map([...secret].map((path) => [this.realPath(path)!, super.read(path)])),
    };
  }
}
