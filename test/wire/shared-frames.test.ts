/**
 * Proves that frames which share a value's buffer have the same bytes as ordinary frames, also when
 * they are sent in parts.
 */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  encodeClient,
  encodeEventValue,
  eventFrame,
  sharingPort,
} from '../../packages/wire/src/index.ts';

test('an event and its parts are encoded as if the value had been copied', async () => {
  const size = fc.constantFrom(0, 4092, 4093, 70_000);
  const cut = fc.oneof(fc.integer({ min: -5, max: 40 }), fc.nat(70_000));
  await fc.assert(
    fc.property(fc.maxSafeNat(), fc.nat(), size, cut, (requestId, index, length, at) => {
      const value = new Uint8Array(length).map((_, n) => n * 7);
      const plain = encodeClient({ type: 'event', requestId, index, value });
      const parts = [plain.subarray(0, at), plain.subarray(at)];
      const written = [];
      const port = sharingPort(
        () => 0,
        (...pieces) => written.push(...pieces),
      );
      const frame = eventFrame(requestId, index, encodeEventValue(value));
      port.write(frame);
      port.writePart(frame, 1, 0, parts[0].length);
      port.writePart(frame, 1, parts[0].length, plain.length);
      const expected = parts.map((bytes) => encodeClient({ type: 'part', lane: 1, bytes }));
      expect(Buffer.concat(written).equals(Buffer.concat([plain, ...expected]))).toBe(true);
    }),
    { numRuns: 300 },
  );
});
