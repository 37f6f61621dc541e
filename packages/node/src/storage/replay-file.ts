/**
 * The file of what a replay must repeat (replica/src/guards/replay-check.ts). It is written before
 * the answers of a turn leave, without a sync: it survives the process, and a power loss only
 * leaves the last entries unchecked. A record that is damaged, or of another incarnation or
 * cluster, is ignored.
 *
 * A record has 20 bytes: the index as a double, negative for a state; the subject; the hash; and a
 * CRC32C of the cluster, the incarnation and these.
 */
import { closeSync, openSync, readFileSync, renameSync, writeFileSync, writeSync } from 'node:fs';
import path from 'node:path';
import { crc32c } from '#codec';
import type { Index } from '#core';
import type { ReplayLog, ReplayRecord } from '#replica';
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

  take(): readonly ReplayRecord[] {
    this.close();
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
      // As above.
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
