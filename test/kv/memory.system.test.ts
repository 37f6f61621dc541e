/**
 * Proves that no request to the key-value store takes more memory than the state limit has counted:
 * the counted size covers the real heap, and a request that could exceed the limit is not logged.
 */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { connect } from 'seedraft/client';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../node/free-ports.ts';
import { serve, temporaryFolder } from '../tools/members.ts';

/** What V8 allocates beside compiled code, and the slack of pooled buffers. */
const NOISE_BYTES = 700_000;
const list = (length, item) => Array.from({ length }, (_, at) => item(at));

test('every kind of command takes no more than is counted, or than it has reserved', async () => {
  const program = fileURLToPath(new URL('weigh.mjs', import.meta.url));
  const child = spawn(process.execPath, ['--expose-gc', program], { stdio: ['pipe', 'pipe', 2] });
  onTestFinished(() => void child.kill());
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const next = async () => JSON.parse((await lines.next()).value);
  const kinds = await next();

  const entryOf = (kind) =>
    fc.record({
      kind: fc.constant(kind),
      count: fc
        .integer({ min: 800, max: 2000 })
        .map((count) => (/Merge/.test(kind) ? count >> 3 : count)),
      isTransaction: fc.boolean(),
    });
  const drawn = fc.record({
    // In the list's order, later kinds meet the keys of earlier ones.
    entries: fc
      .oneof(fc.constant(kinds), fc.shuffledSubarray(kinds, { minLength: 8 }))
      .chain((some) => fc.tuple(...some.map(entryOf))),
    keyLength: fc.constantFrom(1, 20, 300),
    size: fc.constantFrom(0, 50, 170, 1500),
    bloom: fc.record({
      capacity: fc.constantFrom(1, 100, 100_000, 4_000_000),
      error: fc.constantFrom(0.5, 0.01),
      fixed: fc.constant(true),
    }),
  });
  const all = {
    entries: kinds.map((kind) => ({ kind, count: 1500, isTransaction: false })),
    keyLength: 1,
    size: 50,
  };
  const examples = [[{ ...all, bloom: { capacity: 1_000_000, error: 0.01, fixed: true } }]];
  const property = fc.property(drawn, async (one) => {
    child.stdin.write(`${JSON.stringify(one)}\n`);
    for (const { kind, reserved, added, taken, counted } of await next()) {
      expect(added, `reserved by ${kind}`).toBeLessThan(reserved + NOISE_BYTES);
      expect(taken.heap, `heap after ${kind}`).toBeLessThan(1.1 * counted.heap + NOISE_BYTES);
      expect(taken.all, `memory after ${kind}`).toBeLessThan(1.1 * counted.all + NOISE_BYTES);
    }
  });
  await fc.assert(property, { numRuns: 3, examples, endOnFailure: true });
});

test.each(['memory', 'disk'])(
  'a member with a small heap serves or refuses each request: %s',
  async (state) => {
    const port = await freePorts(2);
    const [peer, address] = [port, port + 1].map((one) => `127.0.0.1:${one}`);
    const founding = [
      '--bootstrap',
      '--cluster',
      'c',
      '--id',
      '1',
      '--members',
      `1=${peer}/${address}`,
    ];
    const ports = ['--peer-listen', peer, '--client-listen', address, '--http-listen', 'off'];
    const flags = ['--data', 'data', '--state', state, ...founding, ...ports];
    const member = serve(flags, temporaryFolder(), { NODE_OPTIONS: '--max-old-space-size=96' });
    onTestFinished(async () => void (await member.end('SIGKILL')));
    const timeouts = { connect: 120_000, call: 120_000 };
    const client = await connect({ endpoints: [address], timeouts });
    onTestFinished(() => client.close({ within: 0 }));
    const kv = client.kv();

    const names = list(400, (at) => `seen:${at}`);
    const large = { capacity: 16_000_000, error: 0.01, fixed: true };
    await kv.transact(
      [],
      names.map((name) => ['bloomReserve', name, large]),
    );
    await kv.bloomAdd(names[0], ['element']);
    await client.snapshot();
    await member.end('SIGKILL');
    member.start();
    expect(await kv.bloomHas(names[0], ['element', 'other'])).toEqual([true, false]);

    await kv.put('text', 'x'.repeat(500_000));
    const refusal = { code: 'STATE_LIMIT', message: expect.stringContaining('Send fewer steps') };
    for (const step of [
      ['bloomMerge', 'union', names.slice(0, 2)],
      ['append', 'text', 'x'],
      ['ring', 'ring'],
      ['keys', 0, 10_000],
    ])
      await expect(
        kv.transact(
          [],
          list(1000, () => step),
        ),
      ).rejects.toMatchObject(refusal);
    await expect(kv.batch(list(10_001, () => ['put', 'a', 1]))).rejects.toThrow(
      /at most 10000 steps/,
    );
    await expect(kv.put('objects', Array(2e6).fill({}))).rejects.toMatchObject({
      code: 'ENTRY_TOO_LARGE',
    });
    expect(await kv.bloomMerge('union', names.slice(0, 2))).toMatchObject({ status: 'stored' });

    // The same steps are served if their keys are small.
    const small = list(200, (at) => ['bloomAdd', `small:${at}`, list(300, String)]);
    await kv.transact([], [...small, ...list(1000, () => ['append', 'short', 'x'])]);
    await kv.bloomMerge('all', names);

    if (state === 'disk') {
      for (const step of [
        ['expire', 'text', 60_000],
        ['scan', '', 10_000, null],
      ])
        await expect(
          kv.transact(
            [],
            list(1000, () => step),
          ),
        ).rejects.toMatchObject(refusal);
    } else {
      // Each of these fits, but together they would take 2 GB.
      const elements = list(3000, String);
      const adds = await Promise.allSettled(
        names.slice(0, 150).map((name) => kv.bloomAdd(name, elements)),
      );
      expect(new Set(adds.map(({ reason }) => reason?.code))).toEqual(
        new Set([undefined, 'STATE_LIMIT']),
      );
    }
    expect(await kv.deleteMany(names)).toBe(names.length);
    expect(await kv.put('order', 'paid')).toMatchObject({ status: 'stored' });
  },
);
