/**
 * An in-memory S3 server on loopback, with what backups need, and as strict as AWS wherever a bug
 * of ours would show. It recomputes signatures with the SDK's signer, checks bodies against their
 * signed hashes, and checks the numbers, tags and minimum size of parts. It can be stopped, and can
 * hold, refuse or count requests.
 */
import { createHash, createHmac, type Hash, type Hmac, randomBytes } from 'node:crypto';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { crc32 } from 'node:zlib';
import { SignatureV4 } from '@smithy/signature-v4';
import { freePort } from '../node/free-ports.ts';
import { until } from '../tools/until.ts';

export const CREDENTIALS = { accessKeyId: 'AKIATESTTESTTESTTEST', secretAccessKey: 'kept-secret' };
const REGION = 'eu-test-1';
const MIN_PART_BYTES = 5 << 20;

export interface StoredObject {
  readonly bytes: Buffer;
  readonly metadata: Readonly<Record<string, string>>;
  readonly modified: Date;
  readonly storageClass?: string;
  /** Whether an object in cold storage, such as Glacier, has been made readable again. */
  readonly isRestored?: boolean;
}

interface Upload {
  readonly path: string;
  readonly metadata: Readonly<Record<string, string>>;
  /** The algorithm of the parts' checksums, if it was declared. */
  readonly algorithm: unknown;
  readonly parts: Map<
    number,
    { readonly bytes: Buffer; readonly tag: string; readonly crc: unknown }
  >;
}

export interface Asked {
  readonly method: string;
  /** `bucket/key` */
  readonly path: string;
  readonly query: URLSearchParams;
  /** The region that the request was signed for. */
  readonly region: string;
}

interface Request extends Asked {
  readonly headers: IncomingMessage['headers'];
  readonly body: Buffer;
}

interface Answer {
  readonly status: number;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Buffer;
}

class Refusal extends Error {
  readonly status: number;
  readonly code: string;
  constructor(status: number, code: string) {
    super(code);
    this.status = status;
    this.code = code;
  }
}

/** What the signer wants of a hash. */
class Sha256 {
  readonly #hash: Hash | Hmac;
  constructor(secret?: string | ArrayBuffer | ArrayBufferView) {
    this.#hash =
      secret === undefined ? createHash('sha256') : createHmac('sha256', secret as string);
  }
  update(data: Uint8Array): void {
    this.#hash.update(data);
  }
  async digest(): Promise<Uint8Array> {
    return this.#hash.digest();
  }
  reset(): void {}
}

/**
 * How lists end at stores that are not AWS: with an empty token, with the same one again and again,
 * or never, though nothing more comes. SeaweedFS sorts `by folder`, so that `a/b` comes before
 * `a-b`.
 */
export type ListQuirk = 'empty token' | 'repeats' | 'endless' | 'by folder' | null;

/** Deviations of S3-compatible stores that this server can imitate. */
export const FLAWS = [
  'no token',
  'no IsTruncated',
  'ignores start-after',
  'compares start-after by bytes',
  'repeats a key',
  'ignores Range',
  'ignores If-Match',
  'no ETag',
] as const;

export class S3Server {
  /** By `bucket/key`. */
  readonly objects = new Map<string, StoredObject>();
  readonly uploads = new Map<string, Upload>();
  readonly asked: Asked[] = [];
  readonly #buckets: ReadonlySet<string>;
  /** Hashing all objects again would make the listing of a large archive take seconds. */
  readonly #listedTags = new WeakMap<StoredObject, string>();
  readonly #sockets = new Set<Socket>();
  #server: Server | null = null;
  #port = 0;
  listQuirk: ListQuirk = null;
  flaws: ReadonlySet<(typeof FLAWS)[number]> = new Set();
  /** A listing begins with this many pages that have a continuation token but no keys. */
  emptyPages = 0;
  /** Few, so that clients must paginate. */
  pageKeys = 2;
  /** The store's own clock, which dates the objects. */
  now: () => number = () => Date.now();
  /** If false, the metadata of written objects is lost. */
  keepsMetadata = true;
  /** Imitates object lock: an object younger than this cannot be overwritten or deleted. */
  lockMs = 0;
  readonly refusedByLock = { overwrites: 0, deletions: 0 };
  /** A policy refuses objects without these headers. */
  wantedHeaders: Readonly<Record<string, string>> = {};
  /**
   * Called before each request is executed. Resolves with an error code to refuse it, or with
   * nothing.
   */
  meanwhile: (asked: Asked) => Promise<string | undefined> | string | undefined = () => undefined;

  constructor(...buckets: readonly string[]) {
    this.#buckets = new Set(buckets);
  }

  get endpoint(): string {
    return `http://127.0.0.1:${this.#port}`;
  }

  /** Returns the environment for a process that uses this store. */
  get environment(): Record<string, string> {
    return {
      AWS_ENDPOINT_URL_S3: this.endpoint,
      AWS_REGION: REGION,
      AWS_ACCESS_KEY_ID: CREDENTIALS.accessKeyId,
      AWS_SECRET_ACCESS_KEY: CREDENTIALS.secretAccessKey,
      // Ignore this machine's own AWS configuration.
      AWS_CONFIG_FILE: '/dev/null',
      AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
      AWS_EC2_METADATA_DISABLED: 'true',
      // Several lines on stderr about what the SDK will need next year.
      AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED: 'true',
    };
  }

  /** Starts listening, on the previous port if there was one. */
  async start(): Promise<void> {
    const server = createServer((request, response) => void this.#serve(request, response));
    server.on('connection', (socket) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
    this.#port ||= await freePort();
    const listens = () =>
      new Promise<boolean>((resolve) => {
        server.once('error', () => resolve(false));
        server.listen(this.#port, '127.0.0.1', () => resolve(true));
      });
    await until('the port of the store is free', listens);
    this.#server = server;
  }

  /** Stops as if the machine were down. The objects are kept. */
  async stop(): Promise<void> {
    const server = this.#server;
    this.#server = null;
    if (server === null) return;
    const closed = new Promise((resolve) => server.close(resolve));
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }

  /** Moves the object at `bucket/key` to another storage class, as a lifecycle rule does. */
  makeCold(path: string, storageClass = 'GLACIER', isRestored = false): void {
    this.objects.set(path, { ...this.objects.get(path)!, storageClass, isRestored });
  }

  keys(bucket: string): string[] {
    const prefix = `${bucket}/`;
    const paths = [...this.objects.keys()].filter((path) => path.startsWith(prefix));
    return paths.map((path) => path.slice(prefix.length)).sort();
  }

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    let answer: Answer;
    try {
      answer = await this.#answer(await received(incoming));
    } catch (error) {
      if (!(error instanceof Refusal)) {
        response.destroy();
        return;
      }
      const { code, status } = error;
      answer = { status, body: xml('Error', element('Code', code) + element('Message', code)) };
    }
    const { status, headers = {}, body = '' } = answer;
    response.writeHead(status, { 'content-length': Buffer.byteLength(body), ...headers });
    response.end(incoming.method === 'HEAD' ? undefined : body);
  }

  async #answer(request: Request): Promise<Answer> {
    const { method, path, query } = request;
    await verifySignature(request);
    if (method === 'PUT') verifyChecksum(request);
    this.asked.push({ method, path, query, region: request.region });
    const isObject = method === 'PUT' ? !query.has('uploadId') : query.has('uploads');
    const wanted = Object.entries(this.wantedHeaders);
    if (isObject && wanted.some(([name, value]) => request.headers[name] !== value)) {
      throw new Refusal(403, 'AccessDenied');
    }
    const refusal = await this.meanwhile(request);
    if (refusal !== undefined) throw new Refusal(refusal === 'AccessDenied' ? 403 : 503, refusal);
    const [bucket = ''] = path.split('/');
    if (!this.#buckets.has(bucket)) throw new Refusal(404, 'NoSuchBucket');
    const isBucket = path === bucket || path === `${bucket}/`;
    if (isBucket && method === 'GET' && query.get('list-type') === '2')
      return this.#list(bucket, query);
    if (isBucket) throw new Refusal(501, 'NotImplemented');
    this.#enforceLock(request);
    return this.#onObject(request);
  }

  #enforceLock({ method, path }: Request): void {
    const object = this.objects.get(path);
    if (this.lockMs === 0 || object === undefined || /GET|HEAD/.test(method)) return;
    if (this.now() - object.modified.getTime() >= this.lockMs) return;
    this.refusedByLock[method === 'DELETE' ? 'deletions' : 'overwrites'] += 1;
    throw new Refusal(403, 'AccessDenied');
  }

  #onObject(request: Request): Answer {
    const { method, path, query } = request;
    const upload = query.get('uploadId');
    switch (method) {
      case 'GET':
      case 'HEAD':
        return this.#read(request);
      case 'PUT':
        return upload === null ? this.#put(request) : this.#putPart(request, upload);
      case 'POST':
        if (query.has('uploads')) return this.#begin(request);
        return this.#complete(request, upload ?? '');
      case 'DELETE':
        if (upload === null) this.objects.delete(path);
        else if (!this.uploads.delete(upload)) throw new Refusal(404, 'NoSuchUpload');
        return { status: 204 };
      default:
        throw new Refusal(501, 'NotImplemented');
    }
  }

  #read({ method, path, headers }: Request): Answer {
    const object = this.objects.get(path);
    if (object === undefined) throw new Refusal(404, 'NoSuchKey');
    const { bytes, metadata, modified, storageClass = '', isRestored } = object;
    if (method === 'GET' && /^(GLACIER|DEEP_ARCHIVE)$/.test(storageClass) && !isRestored)
      throw new Refusal(403, 'InvalidObjectState');
    const about = {
      ...(!this.flaws.has('no ETag') && { etag: tagOf(bytes) }),
      'last-modified': modified.toUTCString(),
      ...(this.keepsMetadata && headersOf(metadata)),
    };
    const range = /^bytes=(\d+)-(\d*)$/.exec(headers.range ?? '');
    const isChanged = 'if-match' in headers && headers['if-match'] !== tagOf(bytes);
    if (isChanged && !this.flaws.has('ignores If-Match'))
      throw new Refusal(412, 'PreconditionFailed');
    if (range === null || this.flaws.has('ignores Range'))
      return { status: 200, headers: about, body: bytes };
    const from = Number(range[1]);
    const to = range[2] === '' ? bytes.length - 1 : Math.min(Number(range[2]), bytes.length - 1);
    if (from >= bytes.length) throw new Refusal(416, 'InvalidRange');
    const within = { 'content-range': `bytes ${from}-${to}/${bytes.length}` };
    return { status: 206, headers: { ...about, ...within }, body: bytes.subarray(from, to + 1) };
  }

  #put({ path, headers, body }: Request): Answer {
    this.objects.set(path, {
      bytes: body,
      metadata: metadataOf(headers),
      modified: new Date(this.now()),
    });
    return { status: 200, headers: { etag: tagOf(body) } };
  }

  #begin({ path, headers }: Request): Answer {
    const id = randomBytes(8).toString('hex');
    const algorithm = headers['x-amz-checksum-algorithm'];
    this.uploads.set(id, { path, metadata: metadataOf(headers), algorithm, parts: new Map() });
    return { status: 200, body: xml('InitiateMultipartUploadResult', element('UploadId', id)) };
  }

  #putPart({ path, query, headers, body }: Request, id: string): Answer {
    const number = Number(query.get('partNumber'));
    if (!(number >= 1 && number <= 10_000)) throw new Refusal(400, 'InvalidArgument');
    const tag = tagOf(body);
    const { algorithm, parts } = this.#upload(id, path);
    const crc = headers['x-amz-checksum-crc32'];
    if ((algorithm === 'CRC32') !== (crc !== undefined)) throw new Refusal(400, 'InvalidRequest');
    parts.set(number, { bytes: body, tag, crc });
    return { status: 200, headers: { etag: tag } };
  }

  #complete({ path, body }: Request, id: string): Answer {
    const { parts, metadata } = this.#upload(id, path);
    const listed = [...body.toString().matchAll(/<Part>(.*?)<\/Part>/gs)].map(([, part]) => ({
      number: Number(/<PartNumber>(\d+)</.exec(part!)![1]),
      tag: /<ETag>(.*?)</.exec(part!)![1]!.replaceAll('&quot;', '"'),
      crc: /<ChecksumCRC32>(.*?)</.exec(part!)?.[1],
    }));
    const chosen = listed.map(({ number, tag, crc }) => {
      const part = parts.get(number);
      if (part === undefined || part.tag !== tag || part.crc !== crc)
        throw new Refusal(400, 'InvalidPart');
      return part.bytes;
    });
    if (listed.some(({ number }, at) => number <= (listed[at - 1]?.number ?? 0))) {
      throw new Refusal(400, 'InvalidPartOrder');
    }
    if (chosen.slice(0, -1).some((bytes) => bytes.length < MIN_PART_BYTES)) {
      throw new Refusal(400, 'EntityTooSmall');
    }
    // Like Cloudflare R2, require all parts but the last to have the same size.
    if (chosen.slice(1, -1).some(({ length }) => length !== chosen[0]!.length))
      throw new Refusal(400, 'InvalidPart');
    const bytes = Buffer.concat(chosen);
    this.objects.set(path, { bytes, metadata, modified: new Date(this.now()) });
    this.uploads.delete(id);
    return {
      status: 200,
      body: xml('CompleteMultipartUploadResult', element('ETag', tagOf(bytes))),
    };
  }

  #upload(id: string, path: string): Upload {
    const upload = this.uploads.get(id);
    if (upload === undefined || upload.path !== path) throw new Refusal(404, 'NoSuchUpload');
    return upload;
  }

  #list(bucket: string, query: URLSearchParams): Answer {
    const { flaws } = this;
    const given = query.get('continuation-token');
    const empty = given === null ? 0 : Number(/^empty (\d+)$/.exec(given)?.[1] ?? Infinity);
    if (empty < this.emptyPages) {
      const more =
        element('IsTruncated', 'true') + element('NextContinuationToken', `empty ${empty + 1}`);
      return { status: 200, body: xml('ListBucketResult', more) };
    }
    const start = flaws.has('ignores start-after') ? null : query.get('start-after');
    const after = (empty === Infinity ? given : start) ?? '';
    const prefix = query.get('prefix') ?? '';
    const grouped = (key: string) =>
      (query.has('delimiter') && key.slice(0, key.indexOf('/', prefix.length) + 1)) || key;
    const order = (key: string) =>
      this.listQuirk === 'by folder' ? key.replaceAll('/', '\0') : key;
    const below = this.keys(bucket).filter((key) => key.startsWith(prefix));
    const isByBytes = empty !== Infinity && flaws.has('compares start-after by bytes');
    const wanted = [...new Set(below.map(grouped))]
      .filter((key) => (isByBytes ? key > after : order(key) > order(after)))
      .sort((a, b) => (order(a) < order(b) ? -1 : 1));
    const page = wanted.slice(0, this.pageKeys);
    const repeated = flaws.has('repeats a key') && below.includes(after) ? [grouped(after)] : [];
    const rows = [...repeated, ...page].map((key) => {
      if (!this.objects.has(`${bucket}/${key}`))
        return `<CommonPrefixes>${element('Prefix', key)}</CommonPrefixes>`;
      const object = this.objects.get(`${bucket}/${key}`)!;
      const { bytes, modified } = object;
      const size = element('Size', `${bytes.length}`);
      const when = element('LastModified', modified.toISOString());
      if (!this.#listedTags.has(object)) this.#listedTags.set(object, tagOf(bytes));
      const tag = element('ETag', this.#listedTags.get(object)!);
      const kind = element('StorageClass', object.storageClass ?? 'STANDARD');
      const restored = object.isRestored ? RESTORED : '';
      return `<Contents>${element('Key', key)}${when}${tag}${size}${kind}${restored}</Contents>`;
    });
    const isLast = page.length === wanted.length;
    const token = isLast ? tokenAtTheEnd(this.listQuirk, after) : page.at(-1)!;
    const next =
      token === null || flaws.has('no token') ? '' : element('NextContinuationToken', token);
    const cut = flaws.has('no IsTruncated')
      ? element('Name', bucket)
      : element('IsTruncated', `${token !== null && token !== ''}`);
    return { status: 200, body: xml('ListBucketResult', `${rows.join('')}${cut}${next}`) };
  }
}

const RESTORED =
  '<RestoreStatus><IsRestoreInProgress>false</IsRestoreInProgress><RestoreExpiryDate>2100-01-01T00:00:00.000Z</RestoreExpiryDate></RestoreStatus>';

/** Null: none, as at AWS. */
function tokenAtTheEnd(quirk: ListQuirk, after: string): string | null {
  switch (quirk) {
    case 'empty token':
      return '';
    case 'repeats':
      return '~';
    case 'endless':
      return `~${after}`;
    default:
      return null;
  }
}

function headersOf(metadata: Readonly<Record<string, string>>): Record<string, string> {
  return Object.fromEntries(Object.entries(metadata).map(([k, v]) => [`x-amz-meta-${k}`, v]));
}

async function received(incoming: IncomingMessage): Promise<Request> {
  const pieces: Buffer[] = [];
  for await (const piece of incoming) pieces.push(piece as Buffer);
  const { pathname, searchParams } = new URL(incoming.url!, 'http://s3');
  const { method = '', headers } = incoming;
  const path = decodeURIComponent(pathname.slice(1));
  const region = AUTHORIZATION.exec(headers.authorization ?? '')?.[3] ?? '';
  return { method, path, query: searchParams, region, headers, body: Buffer.concat(pieces) };
}

/** As buckets with Object Lock demand it of every object and part. */
function verifyChecksum({ headers, body }: Request): void {
  const { 'content-md5': md5, 'x-amz-checksum-crc32': crc } = headers;
  if ((md5 ?? crc) === undefined) throw new Refusal(400, 'InvalidRequest');
  const isRight =
    md5 === undefined
      ? Buffer.from(String(crc), 'base64').readUInt32BE() === crc32(body)
      : md5 === createHash('md5').update(body).digest('base64');
  if (!isRight) throw new Refusal(400, 'BadDigest');
}

const AUTHORIZATION =
  /^AWS4-HMAC-SHA256 Credential=([^/]+)\/(\d{8})\/([^/]+)\/s3\/aws4_request, SignedHeaders=([^,]+), Signature=([0-9a-f]{64})$/;

/** Signs what came, with the secret that belongs to the key, and wants the same signature. */
async function verifySignature({ method, path, query, headers, body }: Request): Promise<void> {
  const match = AUTHORIZATION.exec(headers.authorization ?? '');
  if (match === null) throw new Refusal(403, 'AccessDenied');
  const [, key, day, region, names] = match;
  if (key !== CREDENTIALS.accessKeyId) throw new Refusal(403, 'InvalidAccessKeyId');
  const hash = headers['x-amz-content-sha256'];
  const isHash = hash === createHash('sha256').update(body).digest('hex');
  if (!isHash) throw new Refusal(400, 'XAmzContentSHA256Mismatch');
  const date = String(headers['x-amz-date']);
  const signed = names!.split(';').filter((name) => name !== 'x-amz-date');
  const [year, month, rest] = [date.slice(0, 4), date.slice(4, 6), date.slice(6)];
  const time = rest.replace(/^(\d\d)T(\d\d)(\d\d)(\d\d)Z$/, '$1T$2:$3:$4Z');
  const signer = new SignatureV4({
    credentials: CREDENTIALS,
    region: region!,
    service: 's3',
    sha256: Sha256,
    uriEscapePath: false,
    applyChecksum: false,
  });
  const again = await signer.sign(
    {
      method,
      protocol: 'http:',
      hostname: '127.0.0.1',
      path: `/${path.split('/').map(encodeURIComponent).join('/')}`,
      query: Object.fromEntries(query),
      headers: Object.fromEntries(signed.map((name) => [name, String(headers[name])])),
    },
    { signingDate: new Date(`${year}-${month}-${time}`) },
  );
  const isSame = again.headers.authorization === headers.authorization;
  if (!isSame || !date.startsWith(day!)) throw new Refusal(403, 'SignatureDoesNotMatch');
}

function metadataOf(headers: IncomingMessage['headers']): Record<string, string> {
  const own = Object.entries(headers).filter(([name]) => name.startsWith('x-amz-meta-'));
  return Object.fromEntries(own.map(([k, v]) => [k.slice('x-amz-meta-'.length), String(v)]));
}

const tagOf = (bytes: Uint8Array) => `"${createHash('md5').update(bytes).digest('hex')}"`;
const xml = (root: string, body: string) =>
  `<?xml version="1.0" encoding="UTF-8"?>\n<${root}>${body}</${root}>`;
const element = (name: string, text: string) =>
  `<${name}>${text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;')}</${name}>`;
