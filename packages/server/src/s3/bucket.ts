/**
 * The operations on a bucket that backups need. Each retries network failures for a while, and then
 * throws S3Failure with an explanation. Memory is limited, whatever the size of an object: two
 * parts when writing, one piece when reading.
 */
import { Download } from './download.ts';
import type { Encryption } from './encryption.ts';
import { S3Failure } from './failure.ts';
import { type ListedObject, listing } from './listing.ts';
import { urlOf } from './location.ts';
import { partSizes } from './parts.ts';
import { loadSdk, openClient, type S3Connection } from './sdk.ts';
import { LIMITS, type Limits, Transfer } from './transfer.ts';
import { put, upload } from './upload.ts';

export type { ListedObject };

type Metadata = Readonly<Record<string, string>>;

// Not named `Bucket`: TypeScript 7.1 then also rewrites the `Bucket:` keys below to its alias of
// the class.
export class S3Bucket {
  readonly name: string;
  /** The endpoint, as messages name it. */
  readonly where: string;
  readonly #connection: S3Connection;
  readonly #encryption: Encryption;
  readonly #limits: Limits;

  private constructor(
    name: string,
    connection: S3Connection,
    encryption: Encryption,
    limits: Limits,
  ) {
    this.name = name;
    this.where = connection.where;
    this.#connection = connection;
    this.#encryption = encryption;
    this.#limits = limits;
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
    return new S3Bucket(name, await openClient(await loadSdk(), endpoint), encryption, LIMITS);
  }

  /** The same bucket with other limits. Both share their connections, and are closed together. */
  with(limits: Partial<Limits>): S3Bucket {
    const all = { ...this.#limits, ...limits };
    return new S3Bucket(this.name, this.#connection, this.#encryption, all);
  }

  /** Aborts all operations. */
  close(): void {
    for (const transfer of this.#connection.transfers) transfer.end();
    this.#connection.client.destroy();
  }

  /** Give `after` only within one folder, since not all stores sort folders by their bytes. */
  list(prefix: string, signal?: AbortSignal, after = ''): AsyncGenerator<ListedObject, void> {
    const query = { Bucket: this.name, Prefix: prefix, ...(after !== '' && { StartAfter: after }) };
    return this.#stream(prefix, signal, (transfer) => listing(transfer, query));
  }

  /** Lists each subfolder as one key, which ends in a slash. */
  listFolder(prefix: string, signal?: AbortSignal): AsyncGenerator<ListedObject, void> {
    const query = { Bucket: this.name, Prefix: prefix, Delimiter: '/' };
    return this.#stream(prefix, signal, (transfer) => listing(transfer, query));
  }

  /** The object's metadata, or null if it does not exist. */
  async metadata(key: string, signal?: AbortSignal): Promise<Metadata | null> {
    const { client, sdk } = this.#connection;
    const object = { Bucket: this.name, Key: key };
    const head = await this.#run(key, signal, (transfer) =>
      transfer.request((options) => client.send(new sdk.HeadObjectCommand(object), options)),
    ).catch(nullIfMissing);
    return head && (head.Metadata ?? {});
  }

  /** The bytes of the object in order. Throws if the object is replaced before its end. */
  read(key: string, signal?: AbortSignal): AsyncGenerator<Uint8Array, void> {
    const object = { Bucket: this.name, Key: key };
    return this.#stream(key, signal, (transfer) => new Download(transfer, object).pieces());
  }

  async remove(key: string, signal?: AbortSignal): Promise<void> {
    const { client, sdk } = this.#connection;
    const object = { Bucket: this.name, Key: key };
    // Some stores answer a repeated deletion with 404.
    await this.#run(key, signal, (transfer) =>
      transfer.request((options) => client.send(new sdk.DeleteObjectCommand(object), options)),
    ).catch(nullIfMissing);
  }

  /**
   * Uploads an object, and resolves with its size. If `bytes` throws, the error is passed on and no
   * object is created. `expectedBytes` is an estimate, which decides the size of the parts; if it
   * is too large for an object, nothing is read or sent.
   */
  async write(
    key: string,
    metadata: Metadata,
    bytes: AsyncIterable<Uint8Array>,
    signal?: AbortSignal,
    expectedBytes = 0,
  ): Promise<number> {
    const sizes = partSizes(expectedBytes);
    const object = { Bucket: this.name, Key: key, Metadata: metadata, ...this.#encryption };
    return await this.#run(key, signal, (transfer) => upload(transfer, object, bytes, sizes));
  }

  /** Uploads an object with one request. */
  put(
    key: string,
    bytes: Uint8Array,
    signal?: AbortSignal,
    metadata: Metadata = {},
  ): Promise<void> {
    const object = { Bucket: this.name, Key: key, Metadata: metadata, ...this.#encryption };
    return this.#run(key, signal, (transfer) => put(transfer, object, bytes));
  }

  async #run<T>(
    key: string,
    signal: AbortSignal | undefined,
    action: (transfer: Transfer) => Promise<T>,
  ): Promise<T> {
    const transfer = new Transfer(this.#connection, this.#limits, urlOf(this.name, key), signal);
    return await action(transfer).finally(transfer.end);
  }

  async *#stream<T>(
    key: string,
    signal: AbortSignal | undefined,
    items: (transfer: Transfer) => AsyncGenerator<T, void>,
  ): AsyncGenerator<T, void> {
    const transfer = new Transfer(this.#connection, this.#limits, urlOf(this.name, key), signal);
    try {
      yield* items(transfer);
    } finally {
      transfer.end();
    }
  }
}

function nullIfMissing(error: unknown): null {
  if (error instanceof S3Failure && error.code === 'S3_NO_OBJECT') return null;
  throw error;
}
