/**
 * Backups in an object store. Each object is read back and verified completely before it counts,
 * because stores differ in the checksums of multipart uploads.
 */
import { createWriteStream } from 'node:fs';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { isDeepStrictEqual } from 'node:util';
import { hash64, hexOf } from '../../../codec/src/index.ts';
import type { Configuration } from '../../../core/src/index.ts';
import { type BackupOrigin, headerOfSnapshot } from '../../../replica/src/index.ts';
import { type BackupAbout, BackupCheck, type CheckedBackup } from '../../../store/src/index.ts';
import { encodeBackup } from '../../../store/src/level/index.ts';
import { originalName } from '../cluster-name.ts';
import type { ListedObject, S3Bucket } from './bucket.ts';
import { S3Failure } from './failure.ts';
import { archiveOfKey, type BackupName, folderOf, nameOf, readName, urlOf } from './location.ts';

export interface StoredBackup extends ListedObject {
  readonly name: BackupName;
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

/**
 * The lineage for backups from a copied data directory. A copy shares its member incarnations with
 * the original, so the directory's id is added to tell their backups apart.
 */
export function lineageOfCopy(incarnation: string, directoryId: string): readonly string[] {
  return [`${incarnation.slice(0, LINEAGE_DIGITS)}+${hexOf(hash64(directoryId).lo)}`];
}

export const isByCopy = ({ members }: BackupOrigin): boolean => members[0]?.includes('+') === true;

function firstIn(text = ''): Pick<BackupOrigin, 'first'> {
  if (text === 'this') return { first: null };
  const [, modified, term] = /^(\d{1,16})-(\d{1,16})$/.exec(text) ?? [];
  return term === undefined ? {} : { first: { modified: Number(modified), term: Number(term) } };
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

  /**
   * Whether the store has a backup or an archive of this cluster, from before or after a recovery.
   */
  async traceOf(clusterId: string, signal?: AbortSignal): Promise<'backup' | 'archive' | null> {
    const original = originalName(clusterId);
    const isOwnFolder = (folder: string): boolean => {
      const id = readName(folder + nameOf({ takenAt: 0, index: 0 }))?.clusterId;
      return (
        id !== undefined && originalName(id) === original && folder === folderOf(this.prefix, id)
      );
    };
    let hasArchive = false;
    for await (const { key } of this.objects(this.prefix + encodeURIComponent(original), signal)) {
      const [name, archive] = [readName(key), archiveOfKey(key)];
      if (name && isOwnFolder(key.slice(0, -nameOf(name).length))) return 'backup';
      hasArchive ||= archive !== null && isOwnFolder(archive.folder);
    }
    return hasArchive ? 'archive' : null;
  }

  /** The index of the backup's last entry; NaN if the store does not keep metadata. */
  async lastIndex(key: string): Promise<number> {
    return Number((await this.bucket.metadata(key))?.['seedraft-entry']);
  }

  /** The members that made the backup; empty if the store does not keep metadata. */
  async madeBy(key: string, signal?: AbortSignal): Promise<readonly string[]> {
    return (await this.bucket.metadata(key, signal))?.['seedraft-members']?.split(',') ?? [];
  }

  /** The history of a backup, or ''. */
  async historyOf(key: string, signal?: AbortSignal): Promise<string> {
    return (await this.originOf(key, signal)).history;
  }

  /**
   * Reads a backup's origin from its metadata. Without metadata, reads the history from its
   * content.
   */
  async originOf(key: string, signal?: AbortSignal): Promise<BackupOrigin> {
    const metadata = await this.bucket.metadata(key, signal);
    const members = metadata?.['seedraft-members']?.split(',');
    const index = Number(metadata?.['seedraft-entry']);
    const term = Number(metadata?.['seedraft-term']);
    if (metadata === null) return { members: [], history: '', index, term, isMissing: true };
    if (members !== undefined) {
      const history = metadata['seedraft-history'] ?? '';
      return {
        members,
        history,
        index,
        term,
        ...firstIn(metadata['seedraft-first']),
      };
    }
    const check = new BackupCheck(key);
    try {
      for await (const piece of this.bucket.read(key, signal)) {
        if (check.push(piece) !== null || check.firstChunk !== null) break;
      }
    } catch (error) {
      if (!(error instanceof S3Failure) || !['S3_COLD', 'S3_NO_OBJECT'].includes(error.code))
        throw error;
    }
    return {
      members: [],
      history: check.firstChunk ? historyIn(check.firstChunk) : '',
      index,
      term,
    };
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
      readonly first?: BackupOrigin['first'];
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
      ...(options.first !== undefined && {
        'seedraft-first': options.first
          ? `${options.first.modified}-${options.first.term}`
          : 'this',
      }),
    };
    const encoded = encodeBackup(about, all());
    const bytes = await this.bucket.write(key, metadata, encoded, signal, expectedBytes);

    let isValid = false;
    try {
      const checked = await this.check(key, signal);
      isValid = true;
      if (checked.bytes !== bytes || !isDeepStrictEqual(checked.about, about)) {
        throw new S3Failure(
          'BACKUP_DAMAGED',
          `${this.url(key)} differs from the backup that was uploaded, when it is read back`,
        );
      }
    } catch (error) {
      // A valid backup under a key that the operator chose may be that of another job.
      const isOwn = !isValid || options.key === null;
      // The damage is the error to report, even if these credentials may not delete.
      if (isOwn && isInvalidBackup(error)) await this.bucket.remove(key, signal).catch(() => {});
      throw error;
    }
    return { key, bytes };
  }

  /** Reads the whole object. Throws S3Failure unless every byte is right. */
  async check(
    key: string,
    signal?: AbortSignal,
    onChunk?: (bytes: Uint8Array) => void,
  ): Promise<CheckedBackup> {
    const check = new BackupCheck(this.url(key), onChunk);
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
