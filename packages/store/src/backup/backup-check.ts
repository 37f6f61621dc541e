/**
 * Verifies a backup while its bytes arrive, from a file or over the network. The backup counts as
 * valid only after its last record has confirmed all others. One record is held at a time, so that
 * a backup of any size needs little memory.
 */
import { allocate } from '../../../codec/src/index.ts';
import { ChunkIndex } from '../format/chunk.ts';
import {
  BACKUP_LENGTH_BYTES,
  BACKUP_MAGIC,
  type BackupAbout,
  type BackupRecord,
  MAX_BACKUP_RECORD_BYTES,
  openBackupRecord,
} from './backup.ts';

/** Position of a record, without the length that precedes it. */
export interface BackupPlace {
  readonly ordinal: number;
  readonly offset: number;
  readonly length: number;
}

export interface CheckedBackup {
  readonly about: BackupAbout;
  /** Position, number and CRC32C of the bytes of the state. */
  readonly chunks: ChunkIndex;
  /** Positions of all records: the header, one for each chunk, and the end. */
  readonly places: readonly BackupPlace[];
  readonly bytes: number;
}

export interface BackupError {
  readonly code: 'NOT_A_BACKUP' | 'FORMAT_NEWER' | 'BACKUP_DAMAGED';
  /** The message, which names the backup and the remedy. */
  readonly sentence: string;
}

export class BackupCheck {
  /** The first bytes of the state, once they have arrived. */
  firstChunk: Uint8Array | null = null;
  readonly #name: string;
  readonly #onChunk: (bytes: Uint8Array) => void;
  readonly #chunks = new ChunkIndex();
  readonly #places: BackupPlace[] = [];
  #expects: 'magic' | 'length' | 'record' | 'nothing' = 'magic';
  /** Bytes that have arrived and are not checked yet. */
  #parts: Uint8Array[] = [];
  #held = 0;
  #wanted = BACKUP_MAGIC.length;
  /** Offset of the frame that is being checked. */
  #offset = 0;
  #bytes = 0;
  #about: BackupAbout | null = null;
  #error: BackupError | null = null;

  /** `onChunk` is given the bytes of the state as they pass their checksums. */
  constructor(name: string, onChunk: (bytes: Uint8Array) => void = () => {}) {
    this.#onChunk = onChunk;
    this.#name = name;
  }

  /**
   * Checks the next bytes without keeping them. Returns the first error, which is final, or null.
   */
  push(bytes: Uint8Array): BackupError | null {
    this.#bytes += bytes.length;
    if (bytes.length > 0) this.#parts.push(bytes);
    this.#held += bytes.length;
    while (this.#error === null && this.#held >= this.#wanted) {
      this.#error = this.#take(this.#next());
    }
    return this.#error;
  }

  /** Called after the last bytes. */
  end(): CheckedBackup | BackupError {
    if (this.#error !== null) return this.#error;
    if (this.#expects === 'magic') return this.#notABackup();
    if (this.#expects !== 'nothing') return this.#damaged('it ends before its last record');
    const [chunks, places, bytes] = [this.#chunks, this.#places, this.#bytes];
    return { about: this.#about!, chunks, places, bytes };
  }

  /** Takes exactly as many bytes as are needed for the next step. */
  #next(): Uint8Array {
    const [first] = this.#parts;
    const all = this.#parts.length === 1 ? first! : concat(this.#parts, this.#held);
    const rest = all.subarray(this.#wanted);
    this.#parts = rest.length === 0 ? [] : [rest];
    this.#held = rest.length;
    return all.subarray(0, this.#wanted);
  }

  #take(bytes: Uint8Array): BackupError | null {
    switch (this.#expects) {
      case 'magic':
        if (String.fromCharCode(...bytes) !== BACKUP_MAGIC) return this.#notABackup();
        this.#offset = bytes.length;
        return this.#expect('length', BACKUP_LENGTH_BYTES);
      case 'length': {
        const length = new DataView(bytes.buffer, bytes.byteOffset).getUint32(0, true);
        if (length > MAX_BACKUP_RECORD_BYTES)
          return this.#damaged('the length of a record is impossible');
        return this.#expect('record', length);
      }
      case 'record':
        return this.#open(bytes);
      case 'nothing':
        return this.#damaged('there are bytes after its last record');
    }
  }

  #expect(what: 'length' | 'record' | 'nothing', wanted: number): null {
    this.#expects = what;
    this.#wanted = wanted;
    return null;
  }

  #open(bytes: Uint8Array): BackupError | null {
    const ordinal = this.#places.length;
    const opened = openBackupRecord(ordinal, bytes);
    if (opened.status === 'newer') {
      const sentence = `${this.#name} was written in format ${opened.version}, which this version of seedraft cannot read: use the version that wrote it`;
      return { code: 'FORMAT_NEWER', sentence };
    }
    if (opened.status === 'damaged') return this.#damaged(`the record ${opened.reason}`);

    const error = this.#admit(opened.record);
    if (error !== null) return this.#damaged(error);

    const offset = this.#offset + BACKUP_LENGTH_BYTES;
    this.#places.push({ ordinal, offset, length: bytes.length });
    this.#offset = offset + bytes.length;
    const isLast = opened.record.kind === 'end';
    return isLast ? this.#expect('nothing', 1) : this.#expect('length', BACKUP_LENGTH_BYTES);
  }

  /** Checks that the record may follow those before it. Returns the reason if not, or null. */
  #admit(record: BackupRecord): string | null {
    const chunks = this.#chunks;
    if (record.kind === 'header') {
      if (this.#about !== null) return 'it has two headers';
      this.#about = record.about;
      return null;
    }
    if (this.#about === null) return 'its first record is not a header';
    if (record.kind === 'end') {
      const isWhole = record.size === chunks.size && record.checksum === chunks.checksum;
      return isWhole ? null : 'its checksum differs';
    }
    if (record.offset !== chunks.size) return 'a part is missing or out of order';
    this.firstChunk ??= record.bytes;
    chunks.append(record.bytes);
    this.#onChunk(record.bytes);
    return null;
  }

  #notABackup(): BackupError {
    return { code: 'NOT_A_BACKUP', sentence: `${this.#name} is not a backup of seedraft` };
  }

  #damaged(what: string): BackupError {
    const sentence = `${this.#name}, offset ${this.#offset}: ${what}. Use another backup`;
    return { code: 'BACKUP_DAMAGED', sentence };
  }
}

function concat(parts: readonly Uint8Array[], length: number): Uint8Array {
  const all = allocate(length);
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}
