/**
 * Proves: a value has one encoding and survives a round trip; every refusal has a code; no input
 * makes the decoder throw, alias the input or allocate beyond its size. cbor-x is the reference:
 * each side reads the other's bytes as the same values.
 */

import { Decoder as TwinDecoder, Encoder as TwinEncoder } from 'cbor-x/index-no-eval';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  allocate,
  CodecError,
  compareKeys,
  decode,
  decodeOrThrow,
  decodeShared,
  encode,
  encodeAfter,
  isWellFormed,
  MAX_DEPTH,
  sortKeys,
  tryEncode,
  utf8Decode,
  utf8Encode,
  utf8Length,
} from '../../packages/codec/src/index.ts';
import { anyCharacter } from '../tools/any-character.ts';

const hex = (bytes: Uint8Array) =>
  Array.from(bytes, (b) => b.toString(16).padStart(2, '0')).join('');
const unhex = (text: string) =>
  Uint8Array.from(text.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));

const text = fc.oneof(
  fc.string({ maxLength: 12 }),
  fc.string({ unit: 'grapheme', maxLength: 60, size: 'max' }),
  fc.string({ unit: anyCharacter, maxLength: 90, size: 'max' }).filter(isWellFormed),
  // Lengths around the switch from the fast path to the platform's encoder.
  fc.integer({ min: 250, max: 262 }).map((n) => 'x'.repeat(n)),
  fc.integer({ min: 250, max: 262 }).map((n) => `${'x'.repeat(n)}é`),
);
const number = fc.oneof(
  fc.integer(),
  fc.maxSafeInteger(),
  fc.double({ noNaN: true, noDefaultInfinity: true }).map((x) => (x === 0 ? 0 : x)),
  fc.constantFrom(
    23,
    24,
    255,
    256,
    65535,
    65536,
    2 ** 32 - 1,
    2 ** 32,
    -24,
    -25,
    -(2 ** 32),
    2 ** 53 - 1,
  ),
);
const leaf = fc.oneof(
  number,
  text,
  fc.boolean(),
  fc.constant(null),
  fc.uint8Array({ maxLength: 80, size: 'max' }).map((b) => Uint8Array.from(b)),
);
const value = fc.letrec((tie) => ({
  value: fc.oneof({ maxDepth: 4 }, leaf, tie('array'), tie('object')),
  array: fc.array(tie('value'), { maxLength: 6 }),
  object: fc.dictionary(
    text.filter((key) => key !== '__proto__'),
    tie('value'),
    { maxKeys: 6, noNullPrototype: true },
  ),
})).value;

/** Returns the same value with the keys of every object in reverse order. */
function reversed(v: unknown): unknown {
  if (Array.isArray(v)) return v.map(reversed);
  if (v === null || typeof v !== 'object' || v instanceof Uint8Array) return v;
  return Object.fromEntries(
    Object.entries(v)
      .reverse()
      .map(([k, x]) => [k, reversed(x)]),
  );
}

/** A JSON form of the value that does not depend on the order of keys. */
function sorted(v: unknown): unknown {
  if (Array.isArray(v)) return v.map(sorted);
  if (v === null || typeof v !== 'object' || v instanceof Uint8Array) return v;
  return Object.entries(v)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([k, x]) => [k, sorted(x)]);
}

describe('encode and decode', () => {
  test('round trip: every value of the data model comes back equal', async () => {
    await fc.assert(
      fc.property(value, (v) => {
        expect(decode(encode(v))).toEqual({ ok: true, value: v });
      }),
    );
  });

  test('__proto__ is a key like any other, at any depth, and nothing is inherited by it', async () => {
    const key = fc.oneof({ weight: 2, arbitrary: fc.constant('__proto__') }, text);
    const { any } = fc.letrec((tie) => ({
      any: fc.oneof({ maxDepth: 4 }, leaf, fc.array(tie('any'), { maxLength: 3 }), tie('object')),
      object: fc.array(fc.tuple(key, tie('any')), { maxLength: 4 }).map(Object.fromEntries),
    }));
    await fc.assert(
      fc.property(any, (v) => {
        const back = decodeOrThrow(encode(v));
        expect(hex(encode(back))).toBe(hex(encode(v)));
        expect(JSON.stringify(sorted(back))).toBe(JSON.stringify(sorted(v)));
      }),
    );
    const back = decodeOrThrow(encode(JSON.parse('{"__proto__":{"admin":true}}')));
    expect(JSON.stringify(back)).toBe('{"__proto__":{"admin":true}}');
    expect((back as { admin?: unknown }).admin).toBeUndefined();
    expect(Object.getPrototypeOf(back)).toBe(Object.prototype);
    expect(decode(unhex('a2695f5f70726f746f5f5f00695f5f70726f746f5f5f00'))).toMatchObject({
      code: 'DUPLICATE_KEY',
    });
  });

  test('canonical: the order in which keys were set does not affect the encoding', async () => {
    await fc.assert(
      fc.property(value, (v) => {
        expect(hex(encode(reversed(v)))).toBe(hex(encode(v)));
      }),
    );
  });

  test('shapes that differ in the length of any one key stay cached side by side', () => {
    const shapes = ['c b a', 'cc b a', 'c bb a', 'c b aa'];
    const orders = shapes.map((shape) => sortKeys(shape.split(' ')));
    for (const [at, shape] of shapes.entries()) expect(sortKeys(shape.split(' '))).toBe(orders[at]);
  });

  test('cached key orders that share a slot are not confused', async () => {
    // The keys have equal lengths, so that lists of equally many keys collide in one slot.
    const key = fc.constantFrom('ab', 'ba', 'aa', 'bb', '10', '01', 'a1', 'äb', '\u{10400}');
    const record = fc.uniqueArray(key, { minLength: 2, maxLength: 4 });
    await fc.assert(
      fc.property(fc.array(record, { minLength: 1, maxLength: 12 }), (shapes) => {
        for (const keys of shapes) {
          const members = [...keys]
            .sort(compareKeys)
            .flatMap((name) => [encode(name), encode(name)]);
          const expected = Buffer.concat([Uint8Array.of(0xa0 + keys.length), ...members]);
          const bytes = encode(Object.fromEntries(keys.map((name) => [name, name])));
          expect(hex(bytes)).toBe(hex(expected));
        }
      }),
    );
  });

  test('cached short strings with the same hash are not confused', () => {
    // Far more strings than the decoder caches. Each occurs twice, with others in between.
    const texts = Array.from({ length: 5000 }, (_, n) => `${n}${'.'.repeat(n % 40)}`);
    const bytes = [...texts, ...texts.toReversed()].map((each) => encode(each));
    expect(bytes.map((each) => decodeOrThrow(each))).toEqual([...texts, ...texts.toReversed()]);
    expect(decodeOrThrow(encode(texts))).toEqual(texts);
  });

  test('injective: values with equal encodings are equal', async () => {
    await fc.assert(
      fc.property(value, value, (a, b) => {
        if (hex(encode(a)) === hex(encode(b))) expect(a).toEqual(b);
        else expect(a).not.toEqual(b);
      }),
    );
  });

  test('cbor-x reads our bytes as the same value', async () => {
    const reference = new TwinDecoder({ useRecords: false, mapsAsObjects: true });
    // cbor-x drops a leading U+FEFF from texts beyond 64 bytes: one of the reasons for a reader of
    // our own.
    const fair = value.filter((v) => !hex(encode(v)).includes('efbbbf'));
    await fc.assert(
      fc.property(fair, (v) => {
        const seen = JSON.stringify(reference.decode(encode(v)), bytesAsHex);
        expect(seen).toBe(JSON.stringify(decodeOrThrow(encode(v)), bytesAsHex));
      }),
    );
  });

  test('we read the bytes of cbor-x as the same value', async () => {
    const reference = new TwinEncoder({
      useRecords: false,
      mapsAsObjects: true,
      tagUint8Array: false,
    });
    await fc.assert(
      fc.property(value, (v) => {
        expect(decode(reference.encode(v))).toEqual({ ok: true, value: v });
      }),
    );
  });

  // Deterministic vectors of RFC 8949 appendix A that lie within the data model.
  test.each<[unknown, string]>([
    [0, '00'],
    [-0, '00'],
    [23, '17'],
    [24, '1818'],
    [1000, '1903e8'],
    [1000000, '1a000f4240'],
    [4294967295, '1affffffff'],
    [4294967296, 'fb41f0000000000000'],
    [Number.MAX_SAFE_INTEGER, 'fb433fffffffffffff'],
    [-1, '20'],
    [-1000, '3903e7'],
    [-4294967296, '3affffffff'],
    [1.1, 'fb3ff199999999999a'],
    [false, 'f4'],
    [null, 'f6'],
    [unhex('01020304'), '4401020304'],
    ['ü', '62c3bc'],
    ['𐅑', '64f0908591'],
    [[1, [2, 3], [4, 5]], '8301820203820405'],
    [{ a: 1, b: [2, 3] }, 'a26161016162820203'],
    [{ b: 1, '10': 2, aa: 3, '': 4, '9': 5 }, 'a560046139056162016231300262616103'],
  ])('known answer %#', (v, expected) => {
    expect(hex(encode(v))).toBe(expected);
    expect(decode(unhex(expected))).toEqual({ ok: true, value: v === 0 ? 0 : v });
  });

  test.each<[string, unknown]>([
    ['1b00000000000000ff', 255],
    ['1b001fffffffffffff', Number.MAX_SAFE_INTEGER],
    ['3b001ffffffffffffe', -Number.MAX_SAFE_INTEGER],
    ['f93c00', 1],
    ['f90001', 2 ** -24],
    ['f983ff', -1023 * 2 ** -24],
    ['f97bff', 65504],
    ['f93555', 0.333251953125],
    ['f9c400', -4],
    ['f98000', 0],
    ['fa47c35000', 100000],
    ['1801', 1],
  ])('accepts other writers’ %s and never gives a BigInt', (bytes, expected) => {
    expect(decode(unhex(bytes))).toStrictEqual({ ok: true, value: expected });
  });
});

function bytesAsHex(_: string, v: unknown): unknown {
  // JSON.stringify calls Buffer's toJSON first, so bytes arrive either way.
  if (v instanceof Uint8Array) return `h'${hex(v)}'`;
  const buffer = v as { type?: unknown; data?: number[] } | null;
  return buffer?.type === 'Buffer' && buffer.data ? `h'${hex(Uint8Array.from(buffer.data))}'` : v;
}

describe('refusals', () => {
  const cyclic: unknown[] = [];
  cyclic.push(cyclic);
  test.each<[string, unknown, string]>([
    ['undefined', undefined, 'UNDEFINED'],
    ['undefined inside', { a: undefined }, 'UNDEFINED'],
    ['a hole', new Array(2), 'UNDEFINED'],
    ['a function', () => 1, 'UNSUPPORTED'],
    ['a symbol', Symbol.iterator, 'UNSUPPORTED'],
    ['a bigint', 5n, 'UNSUPPORTED'],
    [
      'a getter that throws',
      [
        {
          get x() {
            throw new Error('not loaded');
          },
        },
      ],
      'UNSUPPORTED',
    ],
    ['a Date', new Date(0), 'UNSUPPORTED'],
    ['a Map', new Map(), 'UNSUPPORTED'],
    ['a Float64Array', new Float64Array(1), 'UNSUPPORTED'],
    ['NaN', Number.NaN, 'NOT_FINITE'],
    ['infinity', [Infinity], 'NOT_FINITE'],
    ['a lone surrogate', 'x\ud800', 'BAD_TEXT'],
    ['a lone surrogate in a key', { 'x\udc00': 1 }, 'BAD_TEXT'],
    ['a cycle', cyclic, 'TOO_DEEP'],
  ])('encode refuses %s', (_, v, code) => {
    expect(tryEncode(v)).toMatchObject({ ok: false, code });
    expect(() => encode(v)).toThrow(CodecError);
    // A refusal in the middle of a value leaves nothing behind.
    expect(hex(encode([1, 'a']))).toBe('82016161');
  });

  test.each<[string, string, string]>([
    ['nothing', '', 'TRUNCATED'],
    ['half an integer', '19', 'TRUNCATED'],
    ['a text cut short', '6261', 'TRUNCATED'],
    ['an array of 2^32 - 1', '9affffffff', 'TRUNCATED'],
    ['a map of 2^32 - 1', 'baffffffff00', 'TRUNCATED'],
    ['bytes of 2^53', '5b0020000000000000', 'UNSAFE_INTEGER'],
    ['two values', '0000', 'TRAILING'],
    ['reserved lengths', '1c', 'MALFORMED'],
    ['a break', 'ff', 'UNSUPPORTED'],
    ['an indefinite array', '9f00ff', 'UNSUPPORTED'],
    ['a tag', 'c000', 'UNSUPPORTED'],
    ['a cbor-x record', 'd9dfff831940008161610a', 'UNSUPPORTED'],
    ['undefined', 'f7', 'UNSUPPORTED'],
    ['2^53', '1b0020000000000000', 'UNSAFE_INTEGER'],
    ['-2^53', '3b001fffffffffffff', 'UNSAFE_INTEGER'],
    ['a half NaN', 'f97e00', 'NOT_FINITE'],
    ['a float infinity', 'fa7f800000', 'NOT_FINITE'],
    ['bad UTF-8', '61ff', 'BAD_TEXT'],
    ['an overlong text', '62c080', 'BAD_TEXT'],
    ['an encoded surrogate', '63eda080', 'BAD_TEXT'],
    ['a numeric key', 'a10000', 'BAD_KEY'],
    ['a key twice', 'a2616100616101', 'DUPLICATE_KEY'],
    ['deep nesting', `${'81'.repeat(MAX_DEPTH + 1)}00`, 'TOO_DEEP'],
  ])('decode refuses %s', (_, bytes, code) => {
    expect(decode(unhex(bytes))).toMatchObject({ ok: false, code });
    expect(() => decodeOrThrow(unhex(bytes))).toThrow(CodecError);
  });

  test('both directions stop at the same depth', () => {
    let deep: unknown = 0;
    for (let i = 0; i < MAX_DEPTH; i += 1) deep = [deep];
    expect(decode(encode(deep))).toEqual({ ok: true, value: deep });
    expect(tryEncode([deep])).toMatchObject({ ok: false, code: 'TOO_DEEP' });
  });

  test('arbitrary and damaged bytes never throw, and what is accepted encodes again', async () => {
    const damaged = fc
      .tuple(value, fc.nat(), fc.integer({ min: 0, max: 255 }), fc.nat())
      .map(([v, at, byte, cut]) => {
        const bytes = encode(v);
        bytes[at % bytes.length] = byte;
        return bytes.subarray(0, bytes.length - (cut % 3));
      });
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 40 }), damaged), (bytes) => {
        const decoded = decode(bytes);
        if (decoded.ok) expect(decode(encode(decoded.value))).toEqual(decoded);
        else expect(decoded.reason).not.toBe('');
      }),
      { numRuns: 2000 },
    );
  });
});

describe('ownership of bytes', () => {
  test('encoded values share nothing with each other', () => {
    const first = encode(['first', new Uint8Array(9)]);
    const before = hex(first);
    encode(['second', new Uint8Array(9).fill(255)]);
    expect(hex(first)).toBe(before);
    expect(first.constructor).toBe(Uint8Array);
  });

  test('allocations of any size never overlap, and are zeroed', async () => {
    const sizes = fc.array(fc.integer({ min: 0, max: 1200 }), { maxLength: 40, size: 'max' });
    await fc.assert(
      fc.property(sizes, (lengths) => {
        const all = lengths.map((length) => allocate(length));
        for (const bytes of all) expect(bytes.every((b) => b === 0)).toBe(true);
        all.forEach((bytes, i) => {
          bytes.fill(i + 1);
        });
        all.forEach((bytes, i) => {
          expect(bytes.length).toBe(lengths[i]);
          expect(bytes.every((b) => b === i + 1)).toBe(true);
        });
      }),
    );
  });

  test('a value larger than the slab is encoded completely', () => {
    const big = [new Uint8Array(70_000).fill(3), 'x'.repeat(70_000), 'ü'.repeat(50_000)];
    expect(decode(encode(big))).toEqual({ ok: true, value: big });
  });

  test('decoded byte strings are copies, or views when asked for; the input is not modified', () => {
    for (const make of [(b: Uint8Array) => b, (b: Uint8Array) => Buffer.from(b)]) {
      const input = make(encode([unhex('010203'), new Uint8Array(100).fill(1)]));
      const copied = decodeOrThrow(input) as Uint8Array[];
      const shared = decodeShared(input) as { value: Uint8Array[] };
      expect(Object.keys(input).length).toBe(input.length);
      input.fill(0);
      expect(hex(copied[0]!)).toBe('010203');
      expect(copied[1]!.every((b) => b === 1)).toBe(true);
      expect(copied[0]!.constructor).toBe(Uint8Array);
      expect(hex(shared.value[0]!)).toBe('000000');
      expect(shared.value[0]!.constructor).toBe(Uint8Array);
    }
  });

  test('headroom is zero and the value follows it', () => {
    encode('dirt'.repeat(9));
    expect(hex(encodeAfter(3, [1]))).toBe('0000008101');
  });
});

describe('text and keys', () => {
  test('UTF-8 helpers agree with Buffer', async () => {
    await fc.assert(
      fc.property(text, (t) => {
        expect(hex(utf8Encode(t))).toBe(Buffer.from(t).toString('hex'));
        expect(utf8Decode(utf8Encode(t))).toBe(t);
        expect(utf8Length(t)).toBe(Buffer.byteLength(t));
      }),
    );
    expect(utf8Decode(unhex('ff'))).toBe(null);
  });

  test('isWellFormed accepts exactly the strings that survive a UTF-8 round trip', async () => {
    await fc.assert(
      fc.property(
        fc.string({
          unit: fc.integer({ min: 0xd700, max: 0xe100 }).map((c) => String.fromCharCode(c)),
        }),
        (t) => {
          expect(isWellFormed(t)).toBe(utf8Decode(utf8Encode(t)) === t);
        },
      ),
    );
  });

  test('keys are ordered as the bytes of their encoding are', async () => {
    const keys = fc.oneof(
      text,
      fc.string({ unit: fc.constantFrom('a', 'é', '€', '\uffee', '😀'), maxLength: 3 }),
    );
    await fc.assert(
      fc.property(keys, keys, (a, b) => {
        expect(Math.sign(compareKeys(a, b))).toBe(Buffer.compare(encode(a), encode(b)));
      }),
    );
  });
});

test('a value may end, or any item of it begin, on either side of where the slab grows', () => {
  // Found by swarm seed 1996: one byte of a message was written to the slab as it was before it
  // grew.
  const around = 1 << 16;
  for (let filler = around - 40; filler <= around + 4; filler += 1) {
    const bytes = new Uint8Array(filler);
    const rest = [true, null, 7, 300, 'text', [false, [1, 2]], { a: 1 }];
    const [first, ...others] = decodeOrThrow(encode([bytes, ...rest])) as [
      Uint8Array,
      ...unknown[],
    ];
    // Not toEqual: it takes seconds for this many bytes.
    expect(Buffer.compare(first, bytes)).toBe(0);
    expect(others).toEqual(rest);
  }
});
