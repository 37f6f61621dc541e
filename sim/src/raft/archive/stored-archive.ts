/** The backups and segments of one history at one moment, as a restore finds them. */
import {
  ArchiveCatalog,
  decodeSegment,
  encodeSegment,
  formatSegmentName,
  parseSegmentName,
  type Segment,
  type SegmentName,
} from '../../../../packages/replica/src/index.ts';
import type { Micros } from '../../time/clock.ts';
import type { CopiedState } from '../backup.ts';

export interface StoredBackup extends CopiedState {
  readonly index: number;
  /** When the backup was taken: by the leader's clock (`takenAt`), and in simulated time. */
  readonly takenAt: number;
  readonly copiedAt: Micros;
  /**
   * The id of the history (the line of committed entries, which a restore forks) that the backup
   * belongs to. It is '' below feature level 5, where clusters have no such id.
   */
  readonly history: string;
}

export class StoredArchive {
  readonly history: string;
  readonly names: readonly SegmentName[];
  readonly catalog: ArchiveCatalog<StoredBackup>;
  readonly #objects: ReadonlyMap<string, Uint8Array>;

  constructor(
    history: string,
    backups: readonly StoredBackup[],
    objects: ReadonlyMap<string, Uint8Array>,
  ) {
    this.history = history;
    this.names = [...objects.keys()].sort().map((name) => parseSegmentName(name)!);
    this.catalog = new ArchiveCatalog(backups, this.names);
    this.#objects = objects;
  }

  read(name: SegmentName): Segment {
    return decodeSegment(this.history, name, this.#objects.get(formatSegmentName(name))!);
  }

  /** Returns a copy into which somebody has written this segment. */
  with(segment: Segment): StoredArchive {
    const objects = new Map(this.#objects).set(
      formatSegmentName(segment.name),
      encodeSegment(segment),
    );
    return new StoredArchive(this.history, this.catalog.backups, objects);
  }
}
