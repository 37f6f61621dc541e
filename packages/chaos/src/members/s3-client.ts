/**
 * Members load this in place of the AWS SDK, which may not be installed. It has what backups of one
 * part need, and reaches bucket.ts over the simulated network.
 */
import { hostname } from 'node:os';
import { Readable } from 'node:stream';
import type { StoredObject } from './bucket.ts';
import { call } from './json-calls.ts';
import { BUCKET } from './ports.ts';

const ENDPOINT = `${BUCKET.host}:${BUCKET.port}`;

interface Input extends Pick<StoredObject, 'Key' | 'Metadata'> {
  readonly Prefix: string;
  readonly Body: Uint8Array;
}

interface Command {
  readonly run: () => Promise<unknown>;
}

function command(run: (input: Input) => Promise<unknown>): new (input: Input) => Command {
  return class {
    readonly run: Command['run'];
    constructor(input: Input) {
      this.run = () => run(input);
    }
  };
}

export const ListBucketsCommand = command(async () => ({}));

export const ListObjectsV2Command = command(async ({ Prefix }) => {
  const all = await call<StoredObject[]>(ENDPOINT, 'list', Prefix);
  const Contents = all.map((one) => ({ ...one, LastModified: new Date(one.modified) }));
  return { Contents, IsTruncated: false };
});

async function get({ Key }: Input): Promise<unknown> {
  const object = await call<StoredObject | null>(ENDPOINT, 'get', Key);
  if (object === null) throw Object.assign(new Error(Key), { name: 'NoSuchKey' });
  const Body = Readable.from([Buffer.from(object.base64, 'base64')]);
  return { Metadata: object.Metadata, ContentLength: object.Size, Body };
}

export const GetObjectCommand = command(get);
export const HeadObjectCommand = command(get);

export const PutObjectCommand = command(({ Key, Metadata, Body }) => {
  const base64 = Buffer.from(Body).toString('base64');
  return call(ENDPOINT, 'put', { Key, Metadata, base64, Size: Body.length, writer: hostname() });
});

export const DeleteObjectCommand = command(({ Key }) => call(ENDPOINT, 'delete', Key));

interface Settings {
  readonly requestHandler?: { readonly handle?: (request: URL) => Promise<void> };
}

export class S3Client {
  readonly config = { region: async (): Promise<string> => 'simulated' };
  readonly #settings: Settings;

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  async send(sent: Command, options?: { readonly abortSignal?: AbortSignal }): Promise<unknown> {
    // A member learns the endpoint through a handler of its own.
    if (sent instanceof ListBucketsCommand)
      await this.#settings.requestHandler?.handle?.(new URL(`http://${ENDPOINT}`));
    options?.abortSignal?.throwIfAborted();
    const output = await sent.run();
    options?.abortSignal?.throwIfAborted();
    return output;
  }

  destroy(): void {}
}
