/**
 * Proves that a snapshot stream decodes to the same pieces however it is split, and reads no more
 * per turn than one chunk needs.
 */

import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { crc32c } from 'seedraft/codec';
import { expect, test } from 'vitest';
import {
  encodePiece,
  HEADER,
  MACHINE,
  PieceReader,
  SESSIONS,
  SnapshotWriter,
} from '../../packages/replica/src/contract/snapshot-stream.ts';
import { property } from '../tools/property.ts';

const piece = fc.record({
  kind: fc.constantFrom(HEADER, SESSIONS, MACHINE),
  value: fc.oneof(fc.string({ maxLength: 300 }), fc.array(fc.integer()), fc.constant(null)),
});

property([fc.array(piece, { minLength: 1, maxLength: 20 }), fc.integer({ min: 1, max: 200 })])(
  'a snapshot split into chunks of any size reassembles to the same pieces and checksum',
  (pieces, chunkBytes) => {
    let pulled = 0;
    function* encoded(): Generator<Uint8Array, undefined> {
      for (const { kind, value } of pieces) {
        pulled += 1;
        yield encodePiece(kind, value);
      }
    }
    const writer = new SnapshotWriter(encoded(), chunkBytes);
    const chunks: Uint8Array[] = [];
    for (let chunk = writer.next(); chunk !== null; chunk = writer.next()) {
      expect(chunk.length).toBeGreaterThan(0);
      expect(chunk.length).toBeLessThanOrEqual(chunkBytes);
      chunks.push(chunk);
      // The writer reads lazily: it pulls no further piece once it has enough bytes for a chunk.
      const needed = pieces.slice(0, pulled - 1).map((p) => encodePiece(p.kind, p.value).length);
      expect(needed.reduce((a, b) => a + b, 0)).toBeLessThan(writer.size + chunkBytes);
    }
    const bytes = new Uint8Array(writer.size);
    let at = 0;
    for (const chunk of chunks) {
      bytes.set(chunk, at);
      at += chunk.length;
    }
    expect(crc32c(bytes)).toBe(writer.checksum);
    const reader = new PieceReader();
    expect(chunks.flatMap((chunk) => [...reader.take(chunk)])).toEqual(pieces);
  },
);

test.each([2 ** 8, 2 ** 16])(
  'a piece with %i bytes, units, elements or keys comes back equal',
  (count) => {
    for (const length of [count - 1, count, count + 1]) {
      const list = Array.from({ length }, (_, n) => n);
      for (const value of [new Uint8Array(list), 'é'.repeat(length), list, { ...list }]) {
        const [piece] = new PieceReader().take(encodePiece(MACHINE, value));
        expect(isDeepStrictEqual(piece.value, value), `${length}`).toBe(true);
      }
    }
  },
);

test('a piece whose length would need more than 32 bits is refused', () => {
  // Its pages are never touched, so it takes no memory.
  expect(() => encodePiece(MACHINE, new Uint8Array(2 ** 32 - 4))).toThrow(/4 GiB or more/);
});
