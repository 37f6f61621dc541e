/**
 * Backups in an object store. Each object is read back and verified completely before it counts,
 * because stores differ in the checksums of multipart uploads.
 *
 * Only backups of this cluster are deleted: they are in the cluster's folder, have a valid name,
 * and were made by members of this cluster, or by members that share a backup with them. The
 * cluster's name alone proves nothing, since two clusters may have the same one.
 */
import { createWriteStream } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Configuration } from 'seedraft/core';
import { type BackupAbout, BackupCheck, type CheckedBackup } from 'seedraft/store';
import { encodeBackup } from 'seedraft/store/level';
import { originalName } from '../cluster-name.ts';
import type { ListedObject, S3Bucket } from './bucket.ts';
import { S3Failure } from './failure.ts';
import { type BackupName, folderOf, nameOf, readName, urlOf } from './location.ts';

export interface StoredBackup extends ListedObject {
  readonly name: BackupName;
}

export interface Retention {
  readonly clusterId: string;
  readonly lineage: readonly string[];
  /**
   * How many to keep, at least 1. A limit by age would delete everything once uploads stop working.
   */
  readonly keep: number;
}

/** Only this many digits of each incarnation are stored, since metadata is limited in size. */
const LINEAGE_DIGITS = 16;
const LINEAGE_MEMBERS = 40;

/** The members that made a backup, in a form that fits into an object's metadata. */
export function lineageOf(configuration: Configuration, own = ''): readonly string[] {
  const incarnations = [own, ...configuration.members.map(({ incarnation }) => incarnation)];
  const known = incarnations.filter((one) => one !== '').map((one) => one.slice(0, LINEAGE_DIGITS));
  return [...new Set(known)].slice(0, LINEAGE_MEMBERS);
}

export class S3Backups {
  readonly bucket: S3Bucket;
  readonly prefix: string;
  /** The ETags of verified objects by key, so that they are not read again after every backup. */
  readonly #whole = new Map<string, string>();

  constructor(bucket: S3Bucket, prefix: string) {
    this.bucket = bucket;
    this.prefix = prefix;
  }

  url(key: string): string {
    return urlOf(this.bucket.name, key);
  }

  /**
   * The backups of one cluster, or of all without an id, in any order. Objects with other names are
   * ignored.
   */
  async list(clusterId?: string, signal?: AbortSignal): Promise<StoredBackup[]> {
    const within = clusterId === undefined ? this.prefix : folderOf(this.prefix, clusterId);
    const found: StoredBackup[] = [];
    for await (const object of this.bucket.list(within, signal)) {
      const name = readName(object.key);
      if (name === null) continue;
      // Objects in deeper folders belong to other prefixes.
      const isOf = (id: string): boolean =>
        object.key === within + nameOf(name) && id === name.clusterId;
      if (clusterId === undefined || isOf(clusterId)) found.push({ ...object, name });
    }
    return found;
  }

  /** Whether a cluster of this name has a backup, from before or after a recovery. */
  async hasBackupOf(clusterId: string, signal?: AbortSignal): Promise<boolean> {
    const original = originalName(clusterId);
    const start = this.prefix + encodeURIComponent(original);
    for await (const { key } of this.bucket.list(start, signal)) {
      const name = readName(key);
      if (name === null || originalName(name.clusterId) !== original) continue;
      if (key === folderOf(this.prefix, name.clusterId) + nameOf(name)) return true;
    }
    return false;
  }

  /** The index of the backup's last entry; NaN if the store does not keep metadata. */
  async lastIndex(key: string): Promise<number> {
    return Number((await this.bucket.metadata(key))?.['seedraft-entry']);
  }

  /** The members that made the backup; empty if the store does not keep metadata. */
  async madeBy(key: string, signal?: AbortSignal): Promise<readonly string[]> {
    const metadata = await this.bucket.metadata(key, signal);
    return metadata?.['seedraft-members']?.split(',') ?? [];
  }

  /**
   * Writes a backup and reads it back. If `key` is null, it goes to the cluster's folder, named by
   * time and log index. A damaged object is deleted. One that cannot be read back stays, and is
   * verified at the next search for the newest backup.
   */
  async write(
    about: BackupAbout,
    chunks: AsyncIterable<Uint8Array>,
    options: {
      readonly key: string | null;
      readonly lineage: readonly string[];
      readonly signal?: AbortSignal;
    },
  ): Promise<{ readonly key: string; readonly bytes: number }> {
    const { lineage, signal } = options;
    const key = options.key ?? folderOf(this.prefix, about.clusterId) + nameOf(about);
    const metadata = {
      'seedraft-cluster': encodeURIComponent(about.clusterId),
      'seedraft-entry': `${about.index}`,
      'seedraft-term': `${about.term}`,
      'seedraft-members': lineage.join(','),
    };
    const bytes = await this.bucket.write(key, metadata, encodeBackup(about, chunks), signal);

    try {
      const checked = await this.check(key, signal);
      if (checked.bytes !== bytes || !isDeepStrictEqual(checked.about, about)) {
        throw new S3Failure('BACKUP_DAMAGED', `${this.url(key)} is not what was written`);
      }
    } catch (error) {
      // The damage is the error to report, even if these credentials may not delete.
      if (isInvalidBackup(error)) await this.bucket.remove(key, signal).catch(() => {});
      throw error;
    }
    return { key, bytes };
  }

  /** Reads the whole object. Throws S3Failure unless every byte is right. */
  async check(key: string, signal?: AbortSignal): Promise<CheckedBackup> {
    const check = new BackupCheck(this.url(key));
    for await (const _ of this.#readChecked(key, check, signal));
    return whole(check);
  }

  /** Downloads the object to a file, and verifies it; throws like `check`. */
  async download(key: string, file: string, signal?: AbortSignal): Promise<void> {
    const check = new BackupCheck(this.url(key));
    const bytes = Readable.from(this.#readChecked(key, check, signal));
    await pipeline(bytes, createWriteStream(file, { flags: 'wx', mode: 0o600 }));
    whole(check);
  }

  async *#readChecked(
    key: string,
    check: BackupCheck,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<Uint8Array, void> {
    for await (const piece of this.bucket.read(key, signal)) {
      const error = check.push(piece);
      if (error !== null) throw new S3Failure(error.code, error.sentence);
      yield piece;
    }
  }

  /**
   * Deletes all backups of this cluster except the `keep` newest complete ones. `latest` has just
   * been verified, and is kept whatever its time says. The others are verified before anything is
   * deleted in their favour, and nothing is deleted while fewer than `keep` are complete. Backups
   * of another cluster with the same name stay, and are returned as `foreign`.
   */
  async retain(
    { clusterId, lineage, keep }: Retention,
    latest: string,
    signal?: AbortSignal,
  ): Promise<{
    readonly deleted: readonly string[];
    readonly damaged: readonly string[];
    readonly foreign: readonly string[];
  }> {
    const all = await this.list(clusterId, signal);
    if (all.length <= keep) return { deleted: [], damaged: [], foreign: [] };

    const { own, foreign } = await this.#partition(all, lineage, signal);
    const kept = new Set([latest]);
    const damaged: string[] = [];
    for (const backup of own) {
      if (kept.size === keep || own.length <= keep) break;
      if (kept.has(backup.key)) this.#whole.set(backup.key, backup.tag);
      else if (await this.#isComplete(backup, signal)) kept.add(backup.key);
      else damaged.push(backup.key);
    }

    for (const key of this.#whole.keys()) if (!kept.has(key)) this.#whole.delete(key);
    if (kept.size < keep) return { deleted: [], damaged, foreign };
    const deleted = own.map(({ key }) => key).filter((key) => !kept.has(key));
    for (const key of deleted) await this.bucket.remove(key, signal);
    return { deleted, damaged, foreign };
  }

  /** Separates the backups of this cluster, newest first, from foreign ones. */
  async #partition(
    all: readonly StoredBackup[],
    lineage: readonly string[],
    signal: AbortSignal | undefined,
  ): Promise<{ readonly own: readonly StoredBackup[]; readonly foreign: readonly string[] }> {
    // Sorted by log index, since clocks may be wrong.
    const sorted = all.toSorted(
      (a, b) => b.name.index - a.name.index || b.name.takenAt - a.name.takenAt,
    );
    const known = new Set(lineage);
    const own: StoredBackup[] = [];
    const foreign: string[] = [];
    for (const backup of sorted) {
      const members = await this.madeBy(backup.key, signal);
      if (members.some((one) => known.has(one))) {
        own.push(backup);
        // Members change over time, so the members of each backup identify older ones.
        for (const one of members) known.add(one);
      } else foreign.push(backup.key);
    }
    return { own, foreign };
  }

  /** Whether the object is a complete backup. Throws if it cannot be read. */
  async #isComplete({ key, tag }: StoredBackup, signal: AbortSignal | undefined): Promise<boolean> {
    if (tag !== '' && this.#whole.get(key) === tag) return true;
    try {
      await this.check(key, signal);
    } catch (error) {
      if (!isInvalidBackup(error)) throw error;
      return false;
    }
    this.#whole.set(key, tag);
    return true;
  }
}

/** Whether the error says that the object is not a valid backup, so that a retry would not help. */
export function isInvalidBackup(error: unknown): error is S3Failure {
  return (
    error instanceof S3Failure &&
    ['NOT_A_BACKUP', 'FORMAT_NEWER', 'BACKUP_DAMAGED'].includes(error.code)
  );
}

function whole(check: BackupCheck): CheckedBackup {
  const checked = check.end();
  if ('code' in checked) throw new S3Failure(checked.code, checked.sentence);
  return checked;
}
