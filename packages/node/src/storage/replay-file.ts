/**
 * Stores the hashes with which a member notices that its state machine has changed.
 *
 * After a restart, a member without tables runs the commands since its last snapshot again. If the
 * machine's code has changed meanwhile, a command that was already answered could get another
 * result. So `ReplayCheck` (replica/src/guards/replay-check.ts) calls `add` with a hash of each
 * result, and now and then of the state. At the next start it calls `take`, and stops the member if
 * the replay gives another hash.
 *
 * The driver calls `flush` in each turn, before the answers of that turn are sent. A sync would
 * slow every command, so there is none. The records survive a killed process, but a power loss may
 * lose the newest ones, whose entries are then replayed without the check.
 *
 * A record has 20 bytes, all little-endian:
 * - 8 bytes: the log index as a double, negated if the hash is of the state and not of a result.
 * - 4 bytes: the subject, which is the entry's checksum, or for a state the machine's version.
 * - 4 bytes: the hash.
 * - 4 bytes: a CRC32C of the cluster's id, the incarnation and the first 16 bytes.
 *
 * A record with a wrong CRC32C is ignored, whether it is damaged or comes from another cluster or
 * incarnation.
 */
import {
  closeSync,
  existsSync,
  openSync,
  readFileSync,
  renameSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import path from 'node:path';
import { crc32c } from '../../../codec/src/index.ts';
import type { Index } from '../../../core/src/index.ts';
import type { ReplayLog, ReplayRecord } from '../../../replica/src/index.ts';
import type { Identity } from './storage.ts';

export const REPLAY_FILE = 'replay-hashes';
const RECORD_BYTES = 20;
const CHECKED_BYTES = 16;

export class ReplayFile implements ReplayLog {
  readonly #file: string;
  readonly #seed: number;
  #descriptor: number | null = null;
  #unwritten: ReplayRecord[] = [];
  /** The records up to this index are deleted, since a snapshot holds their entries. */
  #trimmed: Index;

  constructor(directory: string, { clusterId, incarnation }: Identity, snapshotIndex: Index) {
    this.#file = path.join(directory, REPLAY_FILE);
    this.#seed = crc32c(Buffer.from(`${clusterId} ${incarnation}`));
    this.#trimmed = snapshotIndex;
  }

  /**
   * Returns the records after the snapshot, and rewrites the file with only those. Only the first
   * record creates the file, which therefore shows that a user's machine has run in this directory.
   */
  take(): readonly ReplayRecord[] {
    this.close();
    if (!existsSync(this.#file)) return [];
    const records = this.#read().filter(({ index }) => index > this.#trimmed);
    try {
      // This also cuts off a torn record, after which all later ones would be misaligned.
      writeFileSync(`${this.#file}.new`, this.#encode(records), { mode: 0o600 });
      renameSync(`${this.#file}.new`, this.#file);
    } catch {
      // A full or missing disk is reported elsewhere.
    }
    return records;
  }

  add(record: ReplayRecord): void {
    this.#unwritten.push(record);
  }

  /** Writes the new records, and deletes those that the snapshot makes needless. */
  flush(snapshotIndex: Index): void {
    if (this.#unwritten.length > 0) this.#append(this.#encode(this.#unwritten.splice(0)));
    if (snapshotIndex <= this.#trimmed) return;
    this.#trimmed = snapshotIndex;
    this.take();
  }

  close(): void {
    if (this.#descriptor !== null) closeSync(this.#descriptor);
    this.#descriptor = null;
  }

  #append(bytes: Buffer): void {
    try {
      this.#descriptor ??= openSync(this.#file, 'a', 0o600);
      writeSync(this.#descriptor, bytes);
    } catch {
      // A full or missing disk is reported elsewhere.
    }
  }

  #encode(records: readonly ReplayRecord[]): Buffer {
    const bytes = Buffer.allocUnsafe(records.length * RECORD_BYTES);
    records.forEach(({ kind, index, subject, hash }, n) => {
      const at = n * RECORD_BYTES;
      bytes.writeDoubleLE(kind === 'state' ? -index : index, at);
      bytes.writeUInt32LE(subject, at + 8);
      bytes.writeUInt32LE(hash, at + 12);
      bytes.writeUInt32LE(this.#checksum(bytes, at), at + CHECKED_BYTES);
    });
    return bytes;
  }

  #read(): ReplayRecord[] {
    let bytes: Buffer;
    try {
      bytes = readFileSync(this.#file);
    } catch {
      // There is no file yet.
      return [];
    }

    const records: ReplayRecord[] = [];
    for (let at = 0; at + RECORD_BYTES <= bytes.length;) {
      // A full disk can leave part of a record before later ones.
      if (bytes.readUInt32LE(at + CHECKED_BYTES) !== this.#checksum(bytes, at)) {
        at += 1;
        continue;
      }
      const index = bytes.readDoubleLE(at);
      const [subject, hash] = [bytes.readUInt32LE(at + 8), bytes.readUInt32LE(at + 12)];
      records.push({ kind: index < 0 ? 'state' : 'result', index: Math.abs(index), subject, hash });
      at += RECORD_BYTES;
    }
    return records;
  }

  #checksum(bytes: Buffer, at: number): number {
    return crc32c(bytes.subarray(at, at + CHECKED_BYTES), this.#seed);
  }
}
