/**
 * Proves that with a faulty network and imperfect S3 stores, every operation returns exactly the
 * right result or an error, and that it succeeds once the faults end.
 */
import crypto, { randomBytes } from 'node:crypto';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import dns from 'node:dns';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import { buffer } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { S3Bucket } from '../../packages/server/src/s3/bucket.ts';
import { inParts, partSizes } from '../../packages/server/src/s3/parts.ts';
import { canStrike, FAULTS, type Fault, FaultyProxy, type Operation } from './faulty-proxy.ts';
import { FLAWS, S3Server } from './s3-server.ts';

const MIB = 2 ** 20;
const GIB = 2 ** 30;
const FOR_EVER = 1e9;
const LARGE = Buffer.alloc(8 * MIB + 5, randomBytes(1021));

let server: S3Server;
let proxy: FaultyProxy;
/** A bucket that retries for ever, with timeouts too long for a busy host to trigger. */
let bucket: S3Bucket;

beforeEach(async () => {
  server = new S3Server('backups');
  await server.start();
  proxy = new FaultyProxy(server.endpoint);
  await proxy.start();
  for (const [name, value] of Object.entries(server.environment)) vi.stubEnv(name, value);
  const opened = await S3Bucket.open('backups', proxy.endpoint);
  bucket = opened.with({ patience: FOR_EVER, silence: 100_000, connect: 100_000, pause: 1 });
  await bucket.metadata('the store has answered');
});
afterEach(async () => {
  bucket.close();
  proxy.stop();
  await server.stop();
  vi.unstubAllEnvs();
});

function store(key: string, bytes = Buffer.from(key)): void {
  server.objects.set(`backups/${key}`, { bytes, metadata: { of: 'test' }, modified: new Date() });
}

const stored = (key: string) => server.objects.get(`backups/${key}`)?.bytes;

/**
 * Gives the next requests one of `faults` each, in order. With `only`, other kinds of requests are
 * left alone. A fault that cannot apply to its request is skipped.
 */
function inject(faults: readonly (Fault | undefined)[], only?: Operation): void {
  const left = [...faults];
  proxy.choose = (operation) => {
    if (only !== undefined && operation !== only) return undefined;
    const fault = left.shift();
    return fault && canStrike(fault, operation) ? fault : undefined;
  };
}

async function keysOf(listing: AsyncIterable<{ key: string }>): Promise<string[]> {
  const keys: string[] = [];
  for await (const { key } of listing) keys.push(key);
  return keys.sort();
}

async function* source(...pieces: Uint8Array[]) {
  yield* pieces;
}

/** Resolves with null if the operation fails, after asserting that the error is an S3Failure. */
const orFailure = <T>(result: Promise<T>) =>
  result.catch((error) => {
    expect(error).toMatchObject({
      name: 'S3Failure',
      code: expect.stringMatching(/FAILED|UNREACH/),
    });
    return null;
  });

/** Keys whose order differs between stores that sort by bytes and stores that sort by folder. */
const KEYS = ['a-1', 'a-2/x', 'a.3', 'a/1', 'a/2', 'a/b-1', 'a/b/1', 'a/b/2', 'ab', 'c d/é', 'e&f'];
const network = fc.record({
  faults: fc.array(fc.option(fc.constantFrom(...FAULTS), { nil: undefined }), { maxLength: 5 }),
  isPatient: fc.boolean(),
});
const flaws = fc.subarray([...FLAWS]).map((some) => new Set(some));
const hasty = (isPatient: boolean) =>
  bucket.with({ silence: 30, ...(!isPatient && { patience: 0 }) });

function expectAllStruck(operation: Operation): void {
  const struck = proxy.struck.filter((one) => one.operation === operation);
  expect(new Set(struck.map(({ fault }) => fault))).toEqual(
    new Set(FAULTS.filter((fault) => canStrike(fault, operation))),
  );
}

/** Fixed examples that run first, so that every fault is tested whatever the seed. */
const EACH_FAULT = FAULTS.map((fault) => ({ faults: [fault], isPatient: true }));

test('a listing has every key once, or fails; it fails only if the store cannot page', async () => {
  const listing = fc.record({
    keys: fc.subarray(KEYS, { minLength: 4 }),
    pageKeys: fc.integer({ min: 1, max: 5 }),
    emptyPages: fc.nat(1),
    isByFolder: fc.boolean(),
    isFolder: fc.boolean(),
    prefix: fc.constantFrom('', 'a', 'a/'),
    flaws,
  });
  const outcomes = new Set<string>();
  const property = fc.property(network, listing, async ({ faults, isPatient }, given) => {
    const { keys, isFolder, isByFolder, prefix, ...settings } = given;
    // Skip this combination of flaws: no client could detect the keys that such a store omits.
    const hides =
      given.flaws.has('no IsTruncated') && given.flaws.has('compares start-after by bytes');
    fc.pre(!(isByFolder && hides));
    server.objects.clear();
    for (const key of keys) store(key);
    Object.assign(server, settings, { listQuirk: isByFolder ? 'by folder' : null });
    inject(faults);
    const listed = await orFailure(
      keysOf(hasty(isPatient)[isFolder ? 'listFolder' : 'list'](prefix)),
    );

    const hasToken = !given.flaws.has('no token') && !given.flaws.has('no IsTruncated');
    outcomes.add(`${hasToken ? 'with' : 'without'} tokens, ${listed ? 'complete' : 'failed'}`);
    const grouped = (key) => (isFolder && key.slice(0, key.indexOf('/', prefix.length) + 1)) || key;
    const expected = new Set(keys.filter((key) => key.startsWith(prefix)).map(grouped));
    // Without continuation tokens, small pages may not reveal the store's sort order.
    const sortsVisibly =
      !isByFolder && given.emptyPages === 0 && given.pageKeys > (prefix === 'a/' ? 2 : 4);
    const showsEnd = !given.flaws.has('no IsTruncated') || !given.flaws.has('repeats a key');
    const canPage =
      hasToken || (sortsVisibly && showsEnd && !given.flaws.has('ignores start-after'));
    if (listed !== null || (isPatient && canPage)) expect(listed).toEqual([...expected].sort());
  });
  const [plain] = (await fc.sample(listing, { numRuns: 1 })).map((one) => ({
    ...one,
    flaws: new Set<never>(),
  }));
  const examples = EACH_FAULT.map((one) => [one, plain] as never);
  await fc.assert(property, { numRuns: 60, examples });
  expectAllStruck('list');
  expect([...outcomes]).toEqual(
    expect.arrayContaining(['without tokens, complete', 'without tokens, failed']),
  );
});

test('a download returns the exact bytes, and fails only if retries run out', async () => {
  const sizes = fc.constantFrom(0, 1, 300, 200_000);
  const property = fc.property(network, sizes, flaws, async (given, size, some) => {
    const bytes = LARGE.subarray(0, size);
    store('object', bytes);
    server.flaws = some;
    inject(given.faults);
    const read = await orFailure(buffer(hasty(given.isPatient).read('object')));
    if (read !== null || given.isPatient) expect(read?.equals(bytes)).toBe(true);
  });
  const examples = EACH_FAULT.map((one) => [one, 200_000, new Set()] as never);
  await fc.assert(property, { numRuns: 40, examples });
  expectAllStruck('get');
});

test('writing, inspecting and deleting an object fail only if retries run out', async () => {
  let count = 0;
  const property = fc.property(network, async ({ faults, isPatient }) => {
    const [key, bytes, client] = [`object ${++count}`, randomBytes(100), hasty(isPatient)];
    inject(faults);
    const size = await orFailure(client.write(key, { of: 'test' }, source(bytes)));
    if (size !== null || isPatient || stored(key)) expect(stored(key)).toEqual(bytes);

    // A request that has timed out may still reach the store, so this uses another key.
    store(`other ${count}`);
    inject(faults);
    const metadata = await client.metadata(`other ${count}`).catch(() => 'failed');
    if (metadata !== 'failed' || isPatient) expect(metadata).toEqual({ of: 'test' });
    inject(faults);
    const removed = await orFailure(client.remove(`other ${count}`));
    if (removed !== null || isPatient) expect(stored(`other ${count}`)).toBeUndefined();
  });
  await fc.assert(property, { numRuns: 30, examples: EACH_FAULT.map((one) => [one]) });
  for (const operation of ['put', 'head', 'delete'] as const) expectAllStruck(operation);
});

test('a multipart upload survives every fault, even a lost reply to its completion', async () => {
  const operations = ['create', 'part', 'complete'] as const;
  const left = new Map(
    operations.map((one) => [one as Operation, FAULTS.filter((fault) => canStrike(fault, one))]),
  );
  const begun = new Map();
  proxy.choose = (operation) => {
    for (const [id, upload] of server.uploads) begun.set(id, upload);
    // Inject faults only into the second part, which is small and quick to resend.
    if (operation === 'part' && [...begun.values()].every(({ parts }) => parts.size === 0)) return;
    const fault = left.get(operation)?.shift();
    // The store forgets an upload once it is completed. Put it back while faults remain to be
    // injected, so that only the client's last attempt finds it gone.
    if (fault) for (const [id, upload] of begun) server.uploads.set(id, upload);
    return fault;
  };
  expect(await bucket.with({ silence: 100 }).write('large', {}, source(LARGE))).toBe(LARGE.length);
  expect(stored('large')!.equals(LARGE)).toBe(true);
  for (const operation of operations) expectAllStruck(operation);
  expect(server.asked.at(-1)!.method).toBe('GET');
});

test('a lost upload fails even if an older object has the same key and size', async () => {
  store('large', Buffer.alloc(LARGE.length));
  proxy.choose = (operation) => {
    if (operation !== 'complete' || server.uploads.size === 0) return undefined;
    server.uploads.clear();
    return '503';
  };
  await expect(bucket.write('large', {}, source(LARGE))).rejects.toThrow(/NoSuchUpload/);
});

test.each([[[]], [['ignores If-Match']], [['ignores If-Match', 'ignores Range']], [['no ETag']]])(
  'an interrupted download is resumed, unless the object has been replaced (flaws: %j)',
  async (some) => {
    server.flaws = new Set(some as never);
    store('object', LARGE.subarray(0, 1000));
    inject(['reset in the answer']);
    const pieces = bucket.read('object');
    server.meanwhile = ({ method }) => {
      if (method === 'GET' && proxy.requests > 2) store('object', LARGE.subarray(1, 1001));
      return undefined;
    };
    await expect(buffer(pieces)).rejects.toThrow(/object was replaced while it was read/);
  },
);

test('a download that makes progress is retried more often than one that does not', async () => {
  store('object', LARGE.subarray(0, MIB));
  const impatient = bucket.with({ patience: 0 });
  inject(Array(6).fill('reset in the answer'));
  expect((await buffer(impatient.read('object'))).equals(stored('object')!)).toBe(true);
  expect(proxy.struck).toHaveLength(6);
  for (const fault of ['reset after', 'trickle'] as const) {
    proxy.choose = () => fault;
    const reading = buffer(impatient.with({ silence: 50 }).read('object'));
    await expect(reading).rejects.toMatchObject({ code: 'S3_UNREACHABLE' });
  }
});

test('a slow link or a slow reader does not trigger the idle timeout', async () => {
  const silence = 1000;
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  let requests = 0;
  const slow = createServer((request, response) => {
    requests += 1;
    if (request.method === 'GET') return void response.end(LARGE);
    // Make the upload last five times as long as the idle timeout.
    request.on('data', ({ length }) => vi.advanceTimersByTime((silence * length) / (8 * MIB)));
    request.on('end', () => response.end());
  });
  await once(slow.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void slow.close());
  const opened = await S3Bucket.open('backups', `http://127.0.0.1:${slow.address().port}`);
  onTestFinished(() => opened.close());
  const client = opened.with({ silence });
  await client.put('large', Buffer.alloc(40 * MIB));

  let size = 0;
  for await (const { length } of client.read('large')) {
    // The buffers fill up, and then nothing is read from the socket.
    for (let turn = 0; size === 0 && turn < 200; turn += 1) await new Promise(setImmediate);
    if (size === 0) vi.advanceTimersByTime(100 * silence);
    size += length;
  }
  expect([size, requests]).toEqual([LARGE.length, 2]);
});

test('permanent errors are not retried, and transient ones only for a limited time', async () => {
  store('cold');
  server.makeCold('backups/cold');
  server.meanwhile = ({ path }) => (path.endsWith('denied') ? 'AccessDenied' : undefined);
  const codes = { cold: 'S3_COLD', denied: 'S3_DENIED', missing: 'S3_NO_OBJECT' };
  for (const [key, code] of Object.entries(codes)) {
    proxy.requests = 0;
    await expect(buffer(bucket.read(key))).rejects.toMatchObject({ code });
    expect(proxy.requests, key).toBe(1);
  }

  proxy.choose = () => '503';
  await expect(bucket.with({ patience: 0 }).remove('cold')).rejects.toThrow(/SlowDown/);
  expect(proxy.struck).toHaveLength(3);
  proxy.choose = () => 'web page';
  await expect(keysOf(bucket.with({ patience: 50 }).list(''))).rejects.toMatchObject({
    code: 'S3_FAILED',
    message: expect.stringMatching(/no valid answer .*web page.*proxy/),
  });
});

test('a refused connection is retried only if the endpoint has answered before', async () => {
  const opened = await S3Bucket.open('backups', server.endpoint);
  onTestFinished(() => opened.close());
  const patient = opened.with({ patience: FOR_EVER, pause: 1 });
  await server.stop();
  await expect(patient.metadata('a')).rejects.toMatchObject({ code: 'S3_UNREACHABLE' });
  await server.start();
  await patient.metadata('a');
  await server.stop();
  const waiting = patient.metadata('a');
  // Let a call with the minimum of retries fail first. By then `waiting` would have failed too, if
  // it did not keep retrying.
  await expect(opened.with({ patience: 0 }).metadata('a')).rejects.toThrow(/cannot be reached/);
  await server.start();
  expect(await waiting).toBeNull();
});

test('an abort signal or close() interrupts back-offs and hanging requests', async () => {
  const sleepy = bucket.with({ pause: FOR_EVER, silence: FOR_EVER / 10 });
  const controller = new AbortController();
  proxy.choose = (operation) =>
    ({
      list: '503',
      delete: '503',
      get: 'silence before',
      part: 'silence before',
      abort: 'silence before',
    })[operation];
  const { signal } = controller;
  const calls = [
    keysOf(sleepy.list('', signal)),
    buffer(sleepy.read('a', signal)),
    sleepy.write('large', {}, source(LARGE), signal),
    sleepy.remove('a'),
  ].map((call) => call.catch(({ code }) => code));
  await expect.poll(() => proxy.struck).toHaveLength(4);
  controller.abort();
  expect(await Promise.all(calls.slice(0, 3))).toEqual(Array(3).fill('ABORTED'));
  expect(proxy.struck.at(-1)!.operation).toBe('abort');
  bucket.close();
  expect(await calls[3]).toBe('ABORTED');
});

test('a listing continues past many empty pages', async () => {
  store('a');
  server.emptyPages = 60;
  expect(await keysOf(bucket.list(''))).toEqual(['a']);
});

test('upload parts have one size until twice the estimated total is sent, and then grow', async () => {
  await fc.assert(
    fc.property(fc.nat(1024), (gibibytes) => {
      const sizeOf = partSizes(gibibytes * GIB);
      const sizes = Array.from({ length: 10_000 }, (_, at) => sizeOf(at + 1));
      const equalBytes = sizes.filter((size) => size === sizes[0]).length * sizes[0];
      expect(equalBytes).toBeGreaterThanOrEqual(Math.min(2 * gibibytes, 1200) * GIB);
      expect(sizes.reduce((sum, size) => sum + size)).toBeGreaterThan(195 * GIB);
      expect([Math.min(...sizes) >= 8 * MIB, Math.max(...sizes)]).toEqual([true, 128 * MIB]);
      expect(() => sizeOf(10_001)).toThrow(/more than \d+ GiB .* backup FILE/);
    }),
    { numRuns: 20 },
  );
});

test('splitting loses no bytes, and a part stays valid while the next is filled', async () => {
  const pieces = fc.array(fc.uint8Array({ maxLength: 9 }));
  const property = fc.property(pieces, async (all) => {
    const copies: Buffer[] = [];
    let last: Uint8Array = new Uint8Array(0);
    for await (const part of inParts(source(...all), (number) => (number < 4 ? 3 : 5))) {
      copies.push(Buffer.from(last));
      last = part;
    }
    expect(Buffer.concat([...copies, last])).toEqual(Buffer.concat(all));
  });
  await fc.assert(property);
});

test('the size estimate sets the part size, and is refused at once if too large', async () => {
  await expect(bucket.write('large', {}, source(LARGE), undefined, 1025 * GIB)).rejects.toThrow(
    /about 1025 GiB does not fit .* backup FILE/,
  );
  expect(proxy.requests).toBe(1);
  await bucket.write('large', {}, source(LARGE), undefined, 50 * GIB);
  expect(proxy.requests).toBe(2);
});

test('under FIPS, objects and parts have a CRC32, which the upload declares and its completion lists', async () => {
  const fips = vi.spyOn(crypto, 'getFips').mockReturnValue(1);
  syncBuiltinESMExports();
  onTestFinished(() => {
    fips.mockRestore();
    syncBuiltinESMExports();
  });
  const algorithms = new Set();
  server.meanwhile = () => {
    for (const { algorithm } of server.uploads.values()) algorithms.add(algorithm);
    return undefined;
  };
  const impatient = bucket.with({ patience: 0 });
  await impatient.put('small', Buffer.from('small'));
  await impatient.write('large', {}, source(LARGE));
  expect([...algorithms]).toEqual(['CRC32']);
});

test('if a store never tells the size, a download is repeated only if its body broke off', async () => {
  let downloads = 0;
  const chunked = createServer(({ method }, response) => {
    response.writeHead(200, { 'transfer-encoding': 'chunked' });
    if (method === 'HEAD') return void response.end();
    downloads += 1;
    if (downloads === 1) response.write('half', () => response.destroy());
    else response.end('half and half');
  });
  await once(chunked.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void chunked.close());
  const opened = await S3Bucket.open('backups', `http://127.0.0.1:${chunked.address().port}`);
  onTestFinished(() => opened.close());
  const bytes = await buffer(opened.with({ pause: 1 }).read('object'));
  expect([String(bytes), downloads]).toEqual(['half and half', 2]);
});

test.each([
  ['keeps a completion alive', 0, 1],
  ['counts for no more than half an hour', 31 * 60_000, 2],
])('white space %s', async (_, jump, attempts) => {
  const now = performance.now.bind(performance);
  let completions = 0;
  proxy.beforeCompletion = async (response) => {
    if (++completions > 1) return;
    // The client's timers are fake from here on, so that a busy host cannot make them fire.
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'], shouldClearNativeTimers: true });
    const answered = new Promise((resolve) => {
      const onResponse = ({ response: incoming }) => resolve(incoming);
      subscribe('http.client.response.finish', onResponse);
      onTestFinished(() => void unsubscribe('http.client.response.finish', onResponse));
    });
    response.flushHeaders();
    const incoming = await answered;
    for (let spaces = 0; spaces < 10 && !incoming.socket.destroyed; spaces += 1) {
      response.write(' ');
      await once(incoming, 'data');
      vi.spyOn(performance, 'now').mockImplementation(() => now() + jump);
      vi.advanceTimersByTime(50_000);
    }
    vi.useRealTimers();
  };
  onTestFinished(() => void vi.restoreAllMocks());
  await bucket.with({ silence: 60_000 }).write('large', {}, source(LARGE));
  expect([completions, stored('large').equals(LARGE)]).toEqual([attempts, true]);
});

test('a stalled answer to the creation of an upload gets no extra time', async () => {
  let hasGivenUp = false;
  const onResponse = ({ request: { method, socket } }) => {
    if (method !== 'POST' || !proxy.endpoint.endsWith(`:${socket.remotePort}`)) return;
    unsubscribe('http.client.response.finish', onResponse);
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'], shouldClearNativeTimers: true });
    setImmediate(() => {
      vi.advanceTimersByTime(50_000);
      vi.useRealTimers();
      hasGivenUp = socket.destroyed;
      socket.destroy();
    });
  };
  subscribe('http.client.response.finish', onResponse);
  onTestFinished(() => void unsubscribe('http.client.response.finish', onResponse));
  inject(['silence in the answer'], 'create');
  await bucket.with({ silence: 50_000 }).write('large', {}, source(LARGE));
  expect([proxy.struck.length, hasGivenUp]).toEqual([1, true]);
});

test('requests share one lookup of a slow name, and go on once it ends', async () => {
  const answers: (() => void)[] = [];
  const lookup = vi.spyOn(dns, 'lookup').mockImplementation((_, __, done) => {
    answers.push(() => done(null, [{ address: '127.0.0.1', family: 4 }]));
  });
  onTestFinished(() => lookup.mockRestore());
  const named = await S3Bucket.open('backups', server.endpoint.replace('127.0.0.1', 'store.test'));
  onTestFinished(() => named.close());
  store('key');

  // The lookups end when a request has given up on them.
  let pending: number | undefined;
  const onError = () => {
    pending ??= answers.length;
    for (const answer of answers.splice(0)) answer();
  };
  subscribe('http.client.request.error', onError);
  onTestFinished(() => void unsubscribe('http.client.request.error', onError));
  const found = await Promise.all([1, 2, 3].map(() => named.metadata('key')));
  expect([found, pending]).toMatchObject([Array(3).fill({ of: 'test' }), 1]);
});
