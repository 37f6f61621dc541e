/**
 * Downloads an object, and resumes after a broken connection. The ETag ensures that all bytes
 * belong to one version of the object. Without an ETag, the earlier bytes are downloaded again and
 * compared.
 */
import { createHash, type Hash } from 'node:crypto';
import type { Readable } from 'node:stream';
import type { GetObjectCommandOutput } from '@aws-sdk/client-s3';
import { GarbledAnswer } from './answer.ts';
import { S3Failure } from './failure.ts';
import { PROGRESS_BYTES } from './http.ts';
import type { Transfer } from './transfer.ts';

export interface ObjectName {
  readonly Bucket: string;
  readonly Key: string;
}

export class Download {
  readonly #transfer: Transfer;
  readonly #object: ObjectName;
  /** How many bytes the reader has been given. */
  #offset = 0;
  /** The object's ETag or, if the store gave no strong ETag, a hash of the bytes read so far. */
  #version: string | Hash = '';
  #size: number | undefined;

  constructor(transfer: Transfer, object: ObjectName) {
    this.#transfer = transfer;
    this.#object = object;
  }

  async *pieces(): AsyncGenerator<Uint8Array, void> {
    for (let progress = 0; ;) {
      const from = this.#offset;
      try {
        return yield* this.#rest();
      } catch (error) {
        if (this.#transfer.status === 412) throw this.#replaced();
        if (this.#offset >= progress + PROGRESS_BYTES) {
          progress = this.#offset;
          this.#transfer.progressed();
        } else if (this.#offset > from) this.#transfer.hurry();
        await this.#transfer.backOff(error);
      }
    }
  }

  async *#rest(): AsyncGenerator<Uint8Array, void> {
    const transfer = this.#transfer;
    const { client, sdk } = transfer.connection;
    const tag = this.#offset > 0 && typeof this.#version === 'string' ? this.#version : '';
    const range = tag === '' ? {} : { Range: `bytes=${this.#offset}-`, IfMatch: tag };
    const command = new sdk.GetObjectCommand({ ...this.#object, ...range });
    const output = await transfer.attempt((options) => client.send(command, options), 1, true);
    const body = output.Body as Readable;
    try {
      const start = this.#startOf(output);
      const version = this.#version;
      for await (const piece of this.#skipRepeated(body, this.#offset - start)) {
        transfer.throwIfEnded();
        if (typeof version !== 'string') version.update(piece);
        this.#offset += piece.length;
        yield piece;
      }
    } finally {
      body.destroy();
    }
    if (this.#offset === this.#size) return;
    const { bodyError } = transfer;

    // Without Content-Length, a truncated response looks complete, so ask for the object's size.
    const head = new sdk.HeadObjectCommand(this.#object);
    this.#size ??= (await transfer.request((options) => client.send(head, options))).ContentLength;
    const isWhole = this.#size === undefined ? !bodyError : this.#offset === this.#size;
    if (!isWhole) throw bodyError ?? new GarbledAnswer('the response is cut short');
  }

  /** The position of the answer's first byte, which is 0 at a store that ignores Range. */
  #startOf({ ETag = '', ContentRange, ContentLength }: GetObjectCommandOutput): number {
    const range = /^bytes (\d+)-\d+\/(\d+|\*)$/.exec(ContentRange ?? '');
    const start = Number(range?.[1] ?? 0);
    const isPartial = ContentRange !== undefined || this.#transfer.status === 206;
    if ((isPartial && range === null) || start > this.#offset)
      throw new GarbledAnswer('the response has a different byte range than was requested');
    const size = range === null ? ContentLength : Number(range[2]) || undefined;

    if (this.#offset === 0) {
      this.#version = ETag === '' || ETag.startsWith('W/') ? createHash('sha256') : ETag;
      this.#size = size;
    } else if (typeof this.#version === 'string' && ETag !== this.#version) {
      throw ETag === '' ? new GarbledAnswer('the response has no ETag') : this.#replaced();
    } else if ((size ?? this.#size) !== (this.#size ?? size)) throw this.#replaced();
    return start;
  }

  async *#skipRepeated(body: Readable, count: number): AsyncGenerator<Uint8Array, void> {
    const version = this.#version;
    const repeated = typeof version === 'string' ? null : createHash('sha256');
    let left = count;
    for await (const piece of body as AsyncIterable<Uint8Array>) {
      const skipped = Math.min(left, piece.length);
      left -= skipped;
      repeated?.update(piece.subarray(0, skipped));
      if (repeated && skipped > 0 && left === 0) {
        if (
          !repeated
            .copy()
            .digest()
            .equals((version as Hash).copy().digest())
        )
          throw this.#replaced();
      }
      if (skipped < piece.length) yield piece.subarray(skipped);
    }
    if (left > 0) throw this.#transfer.bodyError ?? new GarbledAnswer('the response is cut short');
  }

  #replaced(): S3Failure {
    const { url } = this.#transfer;
    return new S3Failure('S3_FAILED', `${url} was replaced while it was read: try again`);
  }
}
