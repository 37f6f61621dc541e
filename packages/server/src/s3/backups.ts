/**
 * Backups in an object store. Each object is read back and verified completely before it counts,
 * because stores differ in the checksums of multipart uploads.
 *
 * Only backups of this cluster are deleted: they are in the cluster's folder, have a valid name,
 * and belong to its history. One from below feature level 5 must be made by members of this
 * cluster, or by members that share a backup with them. The cluster's name alone proves nothing,
 * since two clusters may have the same one.
 */
import { createWriteStream } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Configuration } from 'seedraft/core';
import { type History, headerOfSnapshot } from 'seedraft/replica';
import { type BackupAbout, BackupCheck, type CheckedBackup } from 'seedraft/store';
import { encodeBackup } from 'seedraft/store/level';
import { originalName } from '../cluster-name.ts';
import type { ListedObject, S3Bucket } from './bucket.ts';
import { S3Failure } from './failure.ts';
import { archiveOfKey, type BackupName, folderOf, nameOf, readName, urlOf } from './location.ts';

export interface StoredBackup extends ListedObject {
  readonly name: BackupName;
}

export interface Retention {
  readonly clusterId: string;
  readonly lineage: readonly string[];
  readonly history?: History | undefined;
  /** The keys of the backups that the archive of the log needs. */
  readonly spared?: ReadonlySet<string>;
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

/** Who made a backup. Both are empty if the store does not keep metadata. */
interface Origin {
  readonly members: readonly string[];
  readonly history: string;
}

export function isOwn(origin: Origin, lineage: ReadonlySet<string>, history?: History): boolean {
  // A copy of a cluster has its members, so after a fork they prove nothing.
  if (history && (origin.history !== '' || history.parent !== ''))
    return origin.history === history.id;
  return origin.members.some((one) => lineage.has(one));
}

/** The id of the history in the first chunk of a state, or ''. */
function historyIn(chunk: Uint8Array): string {
  try {
    return headerOfSnapshot(chunk)[2]?.history.id ?? '';
  } catch {
    return '';
  }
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
    for await (const object of this.objects(within, signal)) {
      const name = readName(object.key);
      if (name === null) continue;
      // Objects in deeper folders belong to other prefixes.
      const isOf = (id: string): boolean =>
        object.key === within + nameOf(name) && id === name.clusterId;
      if (clusterId === undefined || isOf(clusterId)) found.push({ ...object, name });
    }
    return found;
  }

  /**
   * Lists objects in any order, without reading through an archive's segments, which may be
   * 100,000. At least one key of each archive is among them.
   */
  async *objects(prefix: string, signal?: AbortSignal): AsyncGenerator<ListedObject, void> {
    const found: ListedObject[] = [];
    for await (const object of this.bucket.list(prefix, signal)) {
      if (archiveOfKey(object.key) !== null) return yield* this.#objectsByFolder(prefix, signal);
      found.push(object);
    }
    yield* found;
  }

  async *#objectsByFolder(
    prefix: string,
    signal?: AbortSignal,
  ): AsyncGenerator<ListedObject, void> {
    for await (const object of this.bucket.listFolder(prefix, signal)) {
      const { key } = object;
      if (key.endsWith('/') && key !== prefix && archiveOfKey(key) === null)
        yield* this.#objectsByFolder(key, signal);
      else yield object;
    }
  }

  /** Whether a cluster of this name has a backup, from before or after a recovery. */
  async hasBackupOf(clusterId: string, signal?: AbortSignal): Promise<boolean> {
    const original = originalName(clusterId);
    const start = this.prefix + encodeURIComponent(original);
    for await (const { key } of this.objects(start, signal)) {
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
    return (await this.originOf(key, signal)).members;
  }

  async originOf(key: string, signal?: AbortSignal): Promise<Origin> {
    const metadata = await this.bucket.metadata(key, signal);
    return {
      members: metadata?.['seedraft-members']?.split(',') ?? [],
      history: metadata?.['seedraft-history'] ?? '',
    };
  }

  /** The history of a backup, or ''. An object that was copied without its metadata is read. */
  async historyOf(key: string, signal?: AbortSignal): Promise<string> {
    const metadata = await this.bucket.metadata(key, signal);
    if (metadata === null || 'seedraft-members' in metadata)
      return metadata?.['seedraft-history'] ?? '';
    const check = new BackupCheck(key);
    for await (const piece of this.bucket.read(key, signal)) {
      if (check.push(piece) !== null || check.firstChunk !== null) break;
    }
    return check.firstChunk === null ? '' : historyIn(check.firstChunk);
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
      /** An estimate of the size, such as `stateBytes` of the member's status. */
      readonly expectedBytes?: number;
    },
  ): Promise<{ readonly key: string; readonly bytes: number }> {
    const { lineage, signal, expectedBytes } = options;
    const key = options.key ?? folderOf(this.prefix, about.clusterId) + nameOf(about);
    const rest = chunks[Symbol.asyncIterator]();
    const first = await rest.next();
    const history = first.done ? '' : historyIn(first.value);
    async function* all(): AsyncGenerator<Uint8Array, void> {
      try {
        for (let chunk = first; !chunk.done; chunk = await rest.next()) yield chunk.value;
      } finally {
        await rest.return?.();
      }
    }
    const metadata = {
      'seedraft-cluster': encodeURIComponent(about.clusterId),
      'seedraft-entry': `${about.index}`,
      'seedraft-term': `${about.term}`,
      'seedraft-members': lineage.join(','),
      ...(history !== '' && { 'seedraft-history': history }),
    };
    const encoded = encodeBackup(about, all());
    const bytes = await this.bucket.write(key, metadata, encoded, signal, expectedBytes);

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
    { clusterId, lineage, history, spared, keep }: Retention,
    latest: string,
    signal?: AbortSignal,
  ): Promise<{
    readonly deleted: readonly string[];
    readonly damaged: readonly string[];
    readonly foreign: readonly string[];
  }> {
    const all = await this.list(clusterId, signal);
    if (all.length <= keep) return { deleted: [], damaged: [], foreign: [] };

    const { own, foreign } = await this.#partition(all, lineage, history, signal);
    const kept = new Set([latest]);
    const damaged: string[] = [];
    for (const backup of own) {
      if (kept.size === keep || own.length <= keep) break;
      if (kept.has(backup.key)) this.#whole.set(backup.key, backup.tag);
      else if (await this.isComplete(backup, signal)) kept.add(backup.key);
      else damaged.push(backup.key);
    }

    for (const key of this.#whole.keys())
      if (!kept.has(key) && !spared?.has(key)) this.#whole.delete(key);
    if (kept.size < keep) return { deleted: [], damaged, foreign };
    const deleted = own.map(({ key }) => key).filter((key) => !kept.has(key) && !spared?.has(key));
    for (const key of deleted) await this.bucket.remove(key, signal);
    return { deleted, damaged, foreign };
  }

  /** Separates the backups of this cluster, newest first, from foreign ones. */
  async #partition(
    all: readonly StoredBackup[],
    lineage: readonly string[],
    history: History | undefined,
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
      const origin = await this.originOf(backup.key, signal);
      if (isOwn(origin, known, history)) {
        own.push(backup);
        // Members change over time, so the members of each backup identify older ones.
        for (const one of origin.members) known.add(one);
      } else foreign.push(backup.key);
    }
    return { own, foreign };
  }

  /** Whether the object is a complete backup. Throws if it cannot be read. */
  async isComplete({ key, tag }: StoredBackup, signal: AbortSignal | undefined): Promise<boolean> {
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
