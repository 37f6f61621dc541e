import type { Entry, Index } from '../../../core/src/index.ts';
import type { Row } from '../../../replica/src/index.ts';

/**
 * Events of a store, each reported when it becomes true. The driver calls the method of the replica
 * with the same name.
 */
export interface StoreEvents {
  /**
   * The group with persist `seq` and everything before it are on the disk. The member has not been
   * told yet.
   */
  durable(seq: number): void;
  persisted(seq: number): void;
  persistFailed(seq: number, code: string): void;
  snapshotWritten(id: string, offset: number): void;
  snapshotSealed(id: string): void;
  snapshotRead(id: string, offset: number, bytes: Uint8Array): void;
  snapshotFailed(id: string, code: string): void;
  /**
   * `entries` begins with `from`; empty: it is not on the disk any more, or cannot be read. Needed
   * only by drivers that call `readEntries`.
   */
  entriesRead?(from: Index, entries: readonly Entry[]): void;
  /** Needed only for a state on disk, like the next two. */
  rowsRead?(token: number, rows: readonly Row[], isLast: boolean): void;
  rowsWritten?(token: number): void;
  rowsFailed?(token: number, code: string): void;
  /** @internal The verifier asks for a step of the digest's check, and waits for `done`. */
  rowsCheckDue?(done: (isOver: boolean) => void): void;
  /** @internal A point read has returned another row than a scan. */
  rowsMisread?(): void;
  bootstrapWritten(): void;
  bootstrapFailed(code: string): void;
}
