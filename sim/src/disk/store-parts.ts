/** Copies, rolls back or deletes single stores of a disk of bytes between two boots. */
import {
  parseKey,
  scanLevelDirectory,
  TAIL_MARKER_FILE,
} from '../../../packages/store/src/index.ts';
import type { StorePart } from '../plan/observer.ts';
import type { DiskHost } from './disk.ts';
import type { SimulatedFiles } from './files.ts';
import { SimulatedLevel } from './leveldb.ts';
import type { SimulatedRows } from './rows.ts';

const isTailMarker = (name: string): boolean => name === TAIL_MARKER_FILE;
const isLog = (name: string): boolean => name !== TAIL_MARKER_FILE;

export class StoreParts {
  readonly #host: DiskHost;
  readonly #files: SimulatedFiles;
  readonly #rows: SimulatedRows | null;
  readonly #writeBuffer: number;
  readonly #copies = new Map<StorePart, () => boolean>();

  constructor(
    host: DiskHost,
    files: SimulatedFiles,
    rows: SimulatedRows | null,
    writeBuffer: number,
  ) {
    this.#host = host;
    this.#files = files;
    this.#rows = rows;
    this.#writeBuffer = writeBuffer;
  }

  /** Copies a store. Returns false if the disk does not have it. */
  copy(part: StorePart): boolean {
    if (part === 'log' || part === 'tail-marker') {
      const rollBack = this.#files.copy(part === 'log' ? isLog : isTailMarker);
      this.#copies.set(part, () => {
        rollBack();
        return true;
      });
      return true;
    }
    const rollBack = this.#rows?.copyPart(part);
    if (rollBack) this.#copies.set(part, rollBack);
    return !!rollBack;
  }

  rollBack(part: StorePart): boolean {
    const isRolledBack = this.#copies.get(part)?.() ?? false;
    if (isRolledBack) this.forgetCopies();
    return isRolledBack;
  }

  /** Drops all copies. After a rollback they may contain writes that the disk no longer has. */
  forgetCopies(): void {
    this.#copies.clear();
  }

  /** Deletes a store. Returns false if the disk does not have it. */
  lose(part: StorePart): boolean {
    if (part === 'log') return this.#files.removeAll(isLog);
    if (part === 'tail-marker') return this.#files.removeAll(isTailMarker);
    if (part === 'snapshot') return this.#loseSnapshots();
    if (part !== 'log-file') return this.#rows?.lose(part) ?? false;

    const names = this.#files.list().filter(isLog);
    const lost = names[this.#host.draw('disk/file') % names.length];
    return this.#files.removeAll((name) => name === lost);
  }

  /** Deletes the chunks of snapshots, which are records in the log's database. */
  #loseSnapshots(): boolean {
    const { records, defects } = scanLevelDirectory(this.#files);
    const kept = records.filter(({ key }) => parseKey(key)?.kind !== 'chunk');
    if (defects.length > 0 || kept.length === records.length) return false;
    const puts = kept.map(({ key, value }) => ({ key, value }));
    this.#files.removeAll(isLog);
    SimulatedLevel.create(this.#files, this.#writeBuffer, puts);
    this.#files.syncNames();
    return true;
  }
}
