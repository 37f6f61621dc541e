/**
 * The operations on a bucket that backups need, with an explanation for each failure. Memory is
 * limited, whatever the size of an object: two parts when writing, one piece when reading. An
 * object appears completely or not at all, and unfinished uploads are aborted.
 */
import { createHash, getFips } from 'node:crypto';
import { addAbortSignal, type Readable } from 'node:stream';
import type { CompletedPart, S3Client } from '@aws-sdk/client-s3';
import type { Encryption } from './encryption.ts';
import { S3Failure, s3Failure } from './failure.ts';
import { urlOf } from './location.ts';
import { loadSdk, openClient, type S3Connection, type Sdk } from './sdk.ts';

/**
 * An upload has at most 10,000 parts, so 78 GiB. All parts but the last must have the same size
 * (R2) of at least 5 MiB (S3).
 */
const PART_BYTES = 8 << 20;
const MAX_PARTS = 10_000;

export interface ListedObject {
  readonly key: string;
  readonly bytes: number;
  /** The modification time in ms since 1970, by the store's clock. */
  readonly modified: number;
  /** Changes when the object is written again; '' if the store provides none. */
  readonly tag: string;
  /** Whether its storage class forbids reading it, and it is not known to be restored. */
  readonly isCold: boolean;
}

const COLD_CLASSES = ['GLACIER', 'DEEP_ARCHIVE'];

/** After this many pages without an entry, a listing is considered endless. */
const MAX_EMPTY_PAGES = 50;

// Not named `Bucket`: TypeScript 7.1 then also rewrites the `Bucket:` keys below to its alias of
// the class.
export class S3Bucket {
  readonly name: string;
  /** The endpoint, as messages name it. */
  readonly where: string;
  readonly #sdk: Sdk;
  readonly #client: S3Client;
  readonly #encryption: Encryption;

  private constructor(
    name: string,
    { client, where }: S3Connection,
    sdk: Sdk,
    encryption: Encryption,
  ) {
    this.name = name;
    this.where = where;
    this.#sdk = sdk;
    this.#client = client;
    this.#encryption = encryption;
  }

  /**
   * Creates a client without sending a request. An empty `endpoint` means the one in the AWS
   * settings. Throws UsageError if the endpoint is invalid or the SDK is not installed.
   */
  static async open(
    name: string,
    endpoint: string,
    encryption: Encryption = {},
  ): Promise<S3Bucket> {
    const sdk = await loadSdk();
    return new S3Bucket(name, await openClient(sdk, endpoint), sdk, encryption);
  }

  close(): void {
    this.#client.destroy();
  }

  /** Give `after` only within one folder, since not all stores sort folders by their bytes. */
  list(prefix: string, signal?: AbortSignal, after = ''): AsyncGenerator<ListedObject, void> {
    return this.#list(prefix, after === '' ? {} : { StartAfter: after }, signal);
  }

  /** Lists each subfolder as one key, which ends in a slash. */
  listFolder(prefix: string, signal?: AbortSignal): AsyncGenerator<ListedObject, void> {
    return this.#list(prefix, { Delimiter: '/' }, signal);
  }

  async *#list(
    prefix: string,
    options: { readonly StartAfter?: string; readonly Delimiter?: string },
    signal: AbortSignal | undefined,
  ): AsyncGenerator<ListedObject, void> {
    const what = { Bucket: this.name, Prefix: prefix, ...options };
    const after = options.StartAfter ?? '';
    const tokens = new Set<string>();
    let emptyPages = 0;
    for (let token = ''; ; ) {
      const page = { ...what, ...(token !== '' && { ContinuationToken: token }) };
      const command = new this.#sdk.ListObjectsV2Command(page);
      const { Contents, CommonPrefixes, IsTruncated, NextContinuationToken } =
        await this.#explainErrors(prefix, () => this.#client.send(command, abortedBy(signal)));
      for (const { Key, Size, LastModified, ETag, StorageClass, RestoreStatus } of Contents ?? []) {
        // A store that ignores StartAfter is slow, but not wrong.
        if (Key === undefined || Key <= after) continue;
        const modified = LastModified?.getTime() ?? 0;
        const isCold =
          COLD_CLASSES.includes(StorageClass ?? '') &&
          RestoreStatus?.RestoreExpiryDate === undefined;
        yield { key: Key, bytes: Size ?? 0, modified, tag: ETag ?? '', isCold };
      }
      for (const { Prefix: key } of CommonPrefixes ?? [])
        if (key !== undefined) yield { key, bytes: 0, modified: 0, tag: '', isCold: false };

      token = NextContinuationToken ?? '';
      if (IsTruncated === false || token === '') return;
      emptyPages = Contents?.length || CommonPrefixes?.length ? 0 : emptyPages + 1;
      if (tokens.has(token) || emptyPages > MAX_EMPTY_PAGES) {
        const message = `${this.where} lists ${urlOf(this.name, prefix)} without an end: it says that there is more, and repeats itself`;
        throw new S3Failure('S3_FAILED', message);
      }
      tokens.add(token);
    }
  }

  /** The object's metadata, or null if it does not exist. */
  async metadata(
    key: string,
    signal?: AbortSignal,
  ): Promise<Readonly<Record<string, string>> | null> {
    const command = new this.#sdk.HeadObjectCommand({ Bucket: this.name, Key: key });
    try {
      const head = await this.#explainErrors(key, () =>
        this.#client.send(command, abortedBy(signal)),
      );
      return head.Metadata ?? {};
    } catch (error) {
      if (error instanceof S3Failure && error.code === 'S3_NO_OBJECT') return null;
      throw error;
    }
  }

  /** The bytes of the object in order; throws if the transfer stops. */
  async *read(key: string, signal?: AbortSignal): AsyncGenerator<Uint8Array, void> {
    const command = new this.#sdk.GetObjectCommand({ Bucket: this.name, Key: key });
    const { Body } = await this.#explainErrors(key, () =>
      this.#client.send(command, abortedBy(signal)),
    );
    const body = Body as Readable;
    if (signal !== undefined) addAbortSignal(signal, body);
    try {
      for await (const piece of body) yield piece as Uint8Array;
    } catch (error) {
      throw s3Failure(error, urlOf(this.name, key), this.where);
    } finally {
      body.destroy();
    }
  }

  async remove(key: string, signal?: AbortSignal): Promise<void> {
    const command = new this.#sdk.DeleteObjectCommand({ Bucket: this.name, Key: key });
    await this.#explainErrors(key, () => this.#client.send(command, abortedBy(signal)));
  }

  /**
   * Uploads an object, and resolves with its size. If `bytes` throws, the error is passed on and no
   * object is created.
   */
  async write(
    key: string,
    metadata: Readonly<Record<string, string>>,
    bytes: AsyncIterable<Uint8Array>,
    signal?: AbortSignal,
    _expectedBytes = 0,
  ): Promise<number> {
    const parts = inParts(bytes);
    try {
      const { value: first } = await parts.next();
      // There is always a first part.
      const part = first as Uint8Array;
      if (part.length === PART_BYTES) {
        return await this.#writeParts(key, metadata, part, parts, signal);
      }
      await this.put(key, part, signal, metadata);
      return part.length;
    } finally {
      // Tells the source that no more bytes are needed.
      await parts.return();
    }
  }

  /** Uploads an object with one request. */
  async put(
    key: string,
    bytes: Uint8Array,
    signal?: AbortSignal,
    metadata: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    const object = { Bucket: this.name, Key: key, Metadata: { ...metadata } };
    const command = new this.#sdk.PutObjectCommand({
      ...object,
      ...this.#encryption,
      ...body(bytes),
    });
    await this.#explainErrors(key, () => this.#client.send(command, abortedBy(signal)));
  }

  async #writeParts(
    key: string,
    metadata: Readonly<Record<string, string>>,
    first: Uint8Array,
    rest: AsyncGenerator<Uint8Array, void>,
    signal: AbortSignal | undefined,
  ): Promise<number> {
    const sdk = this.#sdk;
    const options = abortedBy(signal);
    const object = { Bucket: this.name, Key: key };
    const begin = new sdk.CreateMultipartUploadCommand({
      ...object,
      Metadata: { ...metadata },
      ...this.#encryption,
    });
    const { UploadId } = await this.#explainErrors(key, () => this.#client.send(begin, options));
    const upload = { ...object, UploadId };

    try {
      const done: CompletedPart[] = [];
      let size = 0;
      // One part is sent while the next one is collected.
      for (let part: Uint8Array | undefined = first; part !== undefined; ) {
        const PartNumber = done.length + 1;
        if (PartNumber > MAX_PARTS) {
          const max = `${(MAX_PARTS * PART_BYTES) / 2 ** 30} GiB`;
          throw new S3Failure('S3_FAILED', `a backup of more than ${max} does not fit: use a file`);
        }
        const send = new sdk.UploadPartCommand({ ...upload, PartNumber, ...body(part) });
        const sending = this.#explainErrors(key, () => this.#client.send(send, options));
        sending.catch(() => {});
        size += part.length;
        const next: IteratorResult<Uint8Array, void> = await rest.next();
        done.push({ PartNumber, ETag: (await sending).ETag });
        part = next.done ? undefined : next.value;
      }

      const end = { ...upload, MultipartUpload: { Parts: done } };
      await this.#explainErrors(key, () =>
        this.#client.send(new sdk.CompleteMultipartUploadCommand(end), options),
      );
      return size;
    } catch (error) {
      const abort = new sdk.AbortMultipartUploadCommand(upload);
      // If the store cannot be reached, it keeps the parts until a lifecycle rule removes them.
      await this.#client.send(abort).catch(() => {});
      throw error;
    }
  }

  async #explainErrors<T>(key: string, action: () => Promise<T>): Promise<T> {
    try {
      return await action();
    } catch (error) {
      throw s3Failure(error, urlOf(this.name, key), this.where);
    }
  }
}

const abortedBy = (signal: AbortSignal | undefined) =>
  signal === undefined ? {} : { abortSignal: signal };

/**
 * A request body with its checksum in a header, which buckets with Object Lock require. Every store
 * supports MD5, but Node in FIPS mode does not.
 */
function body(bytes: Uint8Array) {
  if (getFips() === 1) return { Body: bytes, ChecksumAlgorithm: 'CRC32' as const };
  return { Body: bytes, ContentMD5: createHash('md5').update(bytes).digest('base64') };
}

/**
 * Parts of equal size; the last one may be shorter. There is always a first one, possibly empty.
 */
async function* inParts(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  let part = new Uint8Array(PART_BYTES);
  let filled = 0;
  let isFirst = true;
  for await (const piece of bytes) {
    for (let from = 0; from < piece.length; ) {
      const count = Math.min(piece.length - from, PART_BYTES - filled);
      part.set(piece.subarray(from, from + count), filled);
      filled += count;
      from += count;
      if (filled < PART_BYTES) continue;
      yield part;
      isFirst = false;
      part = new Uint8Array(PART_BYTES);
      filled = 0;
    }
  }
  if (filled > 0 || isFirst) yield part.subarray(0, filled);
}
