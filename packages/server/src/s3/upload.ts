/** Uploads an object with one request or in parts. It appears completely or not at all. */
import { createHash, getFips } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import zlib from 'node:zlib';
import type { CompletedPart, CreateMultipartUploadCommandInput } from '@aws-sdk/client-s3';
import { GarbledAnswer } from './answer.ts';
import { Download, type ObjectName } from './download.ts';
import type { Encryption } from './encryption.ts';
import { S3Failure } from './failure.ts';
import { inParts, type PartSizes } from './parts.ts';
import { Transfer } from './transfer.ts';

type NewObject = ObjectName & Encryption & Pick<CreateMultipartUploadCommandInput, 'Metadata'>;

/** Hashing blocks the member's event loop, so it is done in slices of this size. */
const HASHED_BYTES = 1 << 20;
/** If an upload cannot be aborted in this time, its parts stay until a lifecycle rule ends it. */
const ABORT_MS = 3000;

/**
 * Scales the idle timeout by the body's size, since an upload shows no progress while several MiB
 * drain from network buffers. The first attempt allows for 1 Mbit/s, and retries for less.
 */
const slownessOfBody = ({ length }: Uint8Array): number => 1 + Math.min(length / 2 ** 20, 5);
/** Scales the timeout for completing an upload, since some stores first copy all its parts. */
const slownessOfCompletion = (bytes: number): number => 1 + Math.min(bytes / 2 ** 28, 100);

export async function put(transfer: Transfer, object: NewObject, Body: Uint8Array): Promise<void> {
  const { client, sdk } = transfer.connection;
  const input = { ...object, Body, ...(await digestsOf(Body)).checksum };
  await transfer.request(
    (options) => client.send(new sdk.PutObjectCommand(input), options),
    slownessOfBody(Body),
  );
}

/** Resolves with the size. If `bytes` throws, the error is passed on. */
export async function upload(
  transfer: Transfer,
  object: NewObject,
  bytes: AsyncIterable<Uint8Array>,
  sizeOf: PartSizes,
): Promise<number> {
  const parts = inParts(bytes, sizeOf);
  try {
    const first = (await parts.next()).value as Uint8Array;
    if (first.length === sizeOf(1))
      return await new UploadInParts(transfer, object, sizeOf).run(first, parts);
    await put(transfer, object, first);
    return first.length;
  } finally {
    // This tells the source that no more bytes are needed.
    await parts.return();
  }
}

// Not named `MultipartUpload`: TypeScript 7.1 would then also rewrite the object key of that name
// below to its alias of the class.
class UploadInParts {
  readonly #transfer: Transfer;
  readonly #object: NewObject;
  readonly #name: ObjectName;
  readonly #sizeOf: PartSizes;
  readonly #sent: CompletedPart[] = [];
  readonly #hashes: string[] = [];
  #id = '';

  constructor(transfer: Transfer, object: NewObject, sizeOf: PartSizes) {
    this.#transfer = transfer;
    this.#object = object;
    this.#name = { Bucket: object.Bucket, Key: object.Key };
    this.#sizeOf = sizeOf;
  }

  async run(first: Uint8Array, rest: AsyncGenerator<Uint8Array, void>): Promise<number> {
    this.#id = await this.#create();
    try {
      let size = 0;
      // One part is sent while the next one is collected.
      for (let part: Uint8Array | undefined = first; part !== undefined;) {
        const sending = this.#send(part);
        sending.catch(() => {});
        size += part.length;
        const next: IteratorResult<Uint8Array, void> = await rest.next();
        await sending;
        part = next.done ? undefined : next.value;
      }
      await this.#complete(size);
      return size;
    } catch (error) {
      await this.#abort();
      throw error;
    }
  }

  #create(): Promise<string> {
    const { client, sdk } = this.#transfer.connection;
    // S3 refuses the checksums of parts unless their algorithm is declared here.
    const input = { ...this.#object, ...(isFips() && { ChecksumAlgorithm: 'CRC32' as const }) };
    return this.#transfer.request(async (options) => {
      const { UploadId } = await client.send(new sdk.CreateMultipartUploadCommand(input), options);
      if (!UploadId) throw new GarbledAnswer('the response has no UploadId');
      return UploadId;
    });
  }

  async #send(Body: Uint8Array): Promise<void> {
    const { client, sdk } = this.#transfer.connection;
    const PartNumber = this.#sent.length + 1;
    const { checksum, sha256 } = await digestsOf(Body);
    const input = { ...this.#name, UploadId: this.#id, PartNumber, Body, ...checksum };
    const ETag = await this.#transfer.request(async (options) => {
      const command = new sdk.UploadPartCommand(input);
      // Supply the SHA-256 in a header. Otherwise the SDK would hash the whole part in one go to
      // sign the request, and block the event loop.
      command.middlewareStack.add(
        (next) => (call) => {
          (call.request as { headers: Record<string, string> }).headers[PAYLOAD_HASH] = sha256;
          return next(call);
        },
        { step: 'build' },
      );
      const output = await client.send(command, options);
      if (!output.ETag) throw new GarbledAnswer('the response has no ETag');
      return output.ETag;
    }, slownessOfBody(Body));
    this.#sent.push({ PartNumber, ETag, ...('ChecksumCRC32' in checksum && checksum) });
    this.#hashes.push(sha256);
  }

  async #complete(size: number): Promise<void> {
    const { client, sdk } = this.#transfer.connection;
    const input = { ...this.#name, UploadId: this.#id, MultipartUpload: { Parts: this.#sent } };
    let attempts = 0;
    try {
      await this.#transfer.request(async (options) => {
        attempts += 1;
        const output = await client.send(new sdk.CompleteMultipartUploadCommand(input), options);
        if (!(output.ETag ?? output.Key ?? output.Location))
          throw new GarbledAnswer('the response names no object');
      }, slownessOfCompletion(size));
    } catch (error) {
      // An earlier attempt may have succeeded and lost its response. The store then rejects the
      // retry as an unknown upload, so check whether the object is there.
      const { status = 0 } = this.#transfer;
      const isRefusedRepetition = attempts > 1 && [400, 404].includes(status);
      if (!isRefusedRepetition || !(await this.#isStored())) throw error;
    }
  }

  /**
   * Whether the upload has succeeded. Compares the content, since an older object may have the same
   * key, size and metadata.
   */
  async #isStored(): Promise<boolean> {
    this.#transfer.progressed();
    const pieces = new Download(this.#transfer, this.#name).pieces();
    let count = 0;
    try {
      for await (const part of inParts(pieces, this.#sizeOf))
        if ((await digestsOf(part)).sha256 !== this.#hashes[count++]) return false;
    } catch (error) {
      if (error instanceof S3Failure && error.code === 'S3_NO_OBJECT') return false;
      throw error;
    }
    return count === this.#hashes.length;
  }

  async #abort(): Promise<void> {
    const { connection, limits, url } = this.#transfer;
    // Cancel any part that is still being uploaded.
    this.#transfer.end();
    const last = new Transfer(connection, limits, url, AbortSignal.timeout(ABORT_MS));
    const input = { ...this.#name, UploadId: this.#id };
    const { client, sdk } = connection;
    await last
      .request((options) => client.send(new sdk.AbortMultipartUploadCommand(input), options))
      .catch(() => {});
    last.end();
  }
}

const PAYLOAD_HASH = 'x-amz-content-sha256';

const isFips = (): boolean => getFips() === 1;

interface Digests {
  /**
   * Buckets with Object Lock require a checksum. MD5 works everywhere except in Node's FIPS mode.
   */
  readonly checksum: { readonly ContentMD5: string } | { readonly ChecksumCRC32: string };
  readonly sha256: string;
}

async function digestsOf(bytes: Uint8Array): Promise<Digests> {
  const md5 = isFips() ? null : createHash('md5');
  const sha256 = createHash('sha256');
  const crc32 = Buffer.alloc(4);
  for (let from = 0; from < bytes.length; from += HASHED_BYTES) {
    if (from > 0) await nextTurn();
    const slice = bytes.subarray(from, from + HASHED_BYTES);
    sha256.update(slice);
    if (md5) md5.update(slice);
    else crc32.writeUInt32BE(zlib.crc32(slice, crc32.readUInt32BE()));
  }
  const checksum = md5
    ? { ContentMD5: md5.digest('base64') }
    : { ChecksumCRC32: crc32.toString('base64') };
  return { checksum, sha256: sha256.digest('hex') };
}
