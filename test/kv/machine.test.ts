/**
 * Proves for KvMachine: digests are equal exactly when states are; malformed commands are answered
 * and change nothing; commands that are declared not to grow the state never do.
 * machine.sim.test.ts compares it with its reference model.
 */

import * as fc from 'fast-check';
import { decodeOrThrow, encode } from 'seedraft/codec';
import { describe, expect, test } from 'vitest';
import { get, KvMachine, type KvResult, put, remove, scan } from '../../packages/kv/src/index.ts';
import { command, key, MALFORMED, space } from './commands.ts';
import { countEntryVisits } from './entry-visits.ts';
import { at, digestText, drain, restored, stateOf } from './states.ts';

describe('against the reference model', () => {
  test('digests and sizes are equal exactly when states are, whatever the histories', async () => {
    const seen = new Map<string, string>();
    const few = fc.oneof(
      fc
        .tuple(fc.constantFrom('a', 'b'), fc.constantFrom('x', 'y'), fc.nat(1))
        .map(([n, k, v]) => put(n, k, v)),
      fc.tuple(fc.constantFrom('a', 'b'), fc.constantFrom('x', 'y')).map(([n, k]) => remove(n, k)),
      fc.constant(put('a', 'x', 1, { ttl: 5 })),
    );
    await fc.assert(
      // Indexes are random, not sequential, so that different histories reach the same state.
      fc.property(fc.array(fc.tuple(few, fc.nat(1)), { maxLength: 8 }), (history) => {
        const machine = new KvMachine();
        for (const [c, index] of history) machine.apply(c, at(index));
        const state = stateOf(machine);
        const summary = `${digestText(machine)} ${machine.size()}`;
        expect(seen.get(state) ?? summary).toBe(summary);
        seen.set(state, summary);
      }),
      { numRuns: 800 },
    );
    const digests = [...seen.values()].map((s) => s.split(' ')[0]);
    expect(new Set(digests).size).toBe(seen.size);
    expect(seen.size).toBeGreaterThan(100);
  });

  test('deleted data leaves no trace', () => {
    const machine = new KvMachine();
    expect(machine.digest()).toEqual({ hi: 0, lo: 0 });
    for (let i = 0; i < 100; i += 1)
      machine.apply(put('n', `k${i}`, i, { ttl: 1 + (i % 7) }), at(i));
    for (let i = 0; i < 100; i += 2) machine.apply(remove('n', `k${i}`), at(200));
    machine.onTime(100, 3);
    expect(machine.digest()).toEqual({ hi: 0, lo: 0 });
    expect(machine.size()).toBe(0);
    expect(machine.nextDeadline()).toBe(Infinity);
  });
});

describe('snapshots', () => {
  const filled = (n: number) => {
    const machine = new KvMachine();
    for (let i = 0; i < n; i += 1)
      machine.apply(put(`ns${i % 3}`, `key${i}`, 'v'.repeat(300)), at(i + 1));
    return machine;
  };

  test('come in chunks of moderate size', () => {
    const chunks = drain(filled(2000).snapshot());
    expect(chunks.length).toBeGreaterThan(8);
    for (const chunk of chunks) expect(encode(chunk).length).toBeLessThan(96 * 1024);
  });

  test('several at once, each its own version, while everything is overwritten, deleted and re-created', () => {
    const machine = filled(900);
    const versions: { chunks: Iterator<unknown>; got: unknown[]; digest: string }[] = [];
    for (let round = 0; round < 4; round += 1) {
      const digest = digestText(machine);
      versions.push({ chunks: machine.snapshot(), got: [], digest });
      for (const v of versions) {
        // Read past the header, so that the next commands change entries on both sides of the
        // iterator.
        for (let pulls = 0; pulls < 2; pulls += 1) {
          const next = v.chunks.next();
          if (!next.done) v.got.push(next.value);
        }
      }
      for (let i = 0; i < 900; i += 1) {
        const index = 1000 + round * 900 + i;
        if (i % 3 === round % 3) machine.apply(remove(`ns${i % 3}`, `key${i}`), at(index));
        if (i % 2 === 0) machine.apply(put(`ns${i % 3}`, `key${i}`, index), at(index));
        machine.apply(put(`new${round}`, `key${i}`, index), at(index));
      }
    }
    for (const v of versions) {
      expect(digestText(restored([...v.got, ...drain(v.chunks)]))).toBe(v.digest);
    }
  });

  test('starting one costs nothing that grows with the state', () => {
    const counter = countEntryVisits(() => filled(3000));
    const snapshot = counter.machine.snapshot();
    expect(counter.visits).toBe(0);
    drain(snapshot);
    expect(counter.visits).toBeGreaterThanOrEqual(1000);
  });

  test('one that is being read survives a restore of its machine', () => {
    const machine = filled(600);
    const digest = digestText(machine);
    const chunks = machine.snapshot();
    const got = [chunks.next().value, chunks.next().value];
    machine.restore(drain(filled(3).snapshot()));
    machine.apply(put('ns0', 'key0', 'other'), at(9999));
    expect(digestText(restored([...got, ...drain(chunks)]))).toBe(digest);
  });

  test.each<[string, unknown[]]>([
    ['nothing at all', []],
    ['another machine', [['sketches', 1]]],
    ['a newer format', [['seedraft-kv', 3]]],
    ['a chunk that is no list', [['seedraft-kv', 1], 5]],
    ['a row cut short', [['seedraft-kv', 1], [['', 'k', new Uint8Array(1), 1]]]],
    [
      'a key twice',
      [
        ['seedraft-kv', 1],
        [
          ['', 'k', Uint8Array.of(1), 1, 0],
          ['', 'k', Uint8Array.of(1), 1, 0],
        ],
      ],
    ],
  ])('a malformed one stops the member: %s', (_, chunks) => {
    const machine = filled(5);
    expect(() => machine.restore(chunks)).toThrow(/kv snapshot/);
    // The old state is dropped first, so that memory need not hold two. No partial new state
    // remains.
    expect(digestText(machine)).toBe(digestText(new KvMachine()));
    expect(machine.size()).toBe(0);
  });
});

describe('commands', () => {
  test.each(MALFORMED)('refused without effect: %s', (_, bad) => {
    const machine = new KvMachine();
    machine.apply(put('', 'k', 'kept'), at(1, 5));
    const before = digestText(machine);
    const answer = machine.apply(bad, at(2, 5));
    expect(answer).toMatchObject({ status: 'refused', code: 'BAD_COMMAND' });
    expect(digestText(machine)).toBe(before);
  });

  test.each<[string, unknown]>([
    ['undefined', ['put', '', 'k', undefined]],
    ['NaN', ['put', '', 'k', Number.NaN]],
    ['a function inside', ['put', '', 'k', [() => 1]]],
    ['in what is expected', ['cas', '', 'k', ['value', 5n], 1]],
  ])('a value that cannot be stored is refused: %s', (_, bad) => {
    const machine = new KvMachine();
    expect(machine.apply(bad, at(2))).toMatchObject({ status: 'refused', code: 'BAD_VALUE' });
    expect(machine.size()).toBe(0);
  });

  test('no command whatever makes it throw', async () => {
    const anything = fc.oneof(
      fc.anything(),
      fc.tuple(
        fc.constantFrom(
          'put',
          'cas',
          'increment',
          'expire',
          'transact',
          'ringSize',
          'hllAdd',
          'scan',
        ),
        fc.anything(),
        fc.anything(),
        fc.anything(),
        fc.anything(),
      ),
      fc.tuple(fc.constantFrom('put', 'cas'), space, key, fc.anything(), fc.anything()),
      fc.tuple(
        fc.constantFrom('append', 'bloomReserve', 'bloomAdd', 'hllMerge', 'ringAdd', 'bloomHas'),
        space,
        key,
        fc.anything(),
      ),
    );
    await fc.assert(
      fc.property(anything, (c) => {
        const machine = new KvMachine();
        expect(machine.apply(c, at(1))).toHaveProperty('status');
        expect(machine.query(c)).toHaveProperty('status');
      }),
      { numRuns: 500 },
    );
  });

  test('queries do not write, and writes are refused as queries', () => {
    const machine = new KvMachine();
    machine.apply(put('', 'k', 1), at(1));
    const before = digestText(machine);
    expect(machine.query(put('', 'k', 2))).toMatchObject({ status: 'refused' });
    expect(machine.query(get('', 'k'))).toMatchObject({ status: 'found', item: { value: 1 } });
    machine.query(scan('', '', 5));
    expect(digestText(machine)).toBe(before);
  });

  test('a client that mutates its values afterwards does not affect the state', () => {
    const machine = new KvMachine();
    const mine = { list: [1], bytes: Uint8Array.of(1) };
    machine.apply(put('', 'k', mine), at(1));
    mine.list.push(2);
    mine.bytes[0] = 9;
    const got = machine.query(get('', 'k')) as Extract<KvResult, { status: 'found' }>;
    expect(got.item.value).toEqual({ list: [1], bytes: Uint8Array.of(1) });
    (got.item.value as { list: number[] }).list.push(3);
    expect(machine.query(get('', 'k'))).toMatchObject({ item: { value: { list: [1] } } });
  });

  test('every result can be encoded for the wire', async () => {
    await fc.assert(
      fc.property(fc.array(command, { maxLength: 20 }), (commands) => {
        const machine = new KvMachine();
        commands.forEach((c, i) => {
          const result = machine.apply(c, at(i + 1));
          expect(decodeOrThrow(encode(result))).toEqual(result);
        });
      }),
    );
  });
});

describe('expiry', () => {
  test('only onTime expires, at the deadline and not before', () => {
    const machine = new KvMachine();
    machine.apply(put('', 'k', 1, { ttl: 10 }), at(1, 100));
    expect(machine.nextDeadline()).toBe(110);
    machine.onTime(109, 2);
    expect(machine.query(get('', 'k'))).toMatchObject({ item: { expires: 110 } });
    machine.onTime(110, 2);
    expect(machine.query(get('', 'k'))).toEqual({ status: 'missing' });
  });

  test('a put without ttl clears the deadline', () => {
    const machine = new KvMachine();
    machine.apply(put('', 'k', 1, { ttl: 10 }), at(1));
    machine.apply(put('', 'k', 2), at(2));
    expect(machine.nextDeadline()).toBe(Infinity);
    machine.onTime(1000, 4);
    expect(machine.query(get('', 'k'))).toMatchObject({ status: 'found' });
  });

  test('the deadline is still found after many renewals of one key', () => {
    const machine = new KvMachine();
    for (let i = 0; i < 5000; i += 1) {
      machine.apply(put('', `k${i % 3}`, i, { ttl: 1000 - (i % 900) }), at(i, i));
      const [a, b, c] = ['k0', 'k1', 'k2'].map((k) => {
        const got = machine.query(get('', k));
        return got.status === 'found' ? got.item.expires! : Infinity;
      });
      expect(machine.nextDeadline()).toBe(Math.min(a!, b!, c!));
    }
  });
});
