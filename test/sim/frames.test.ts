/**
 * Frames on simulated streams: they arrive as they were sent, and no frame that breaks the protocol
 * is accepted.
 */
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { encodePeer, FrameDecoder, readPeerFrame } from '../../packages/wire/src/index.ts';
import { throughCodec } from '../../sim/src/clients/frame-codec.ts';
import { framed, fromStream, roundTrip } from '../../sim/src/engine/frames.ts';
import { raftWire } from '../../sim/src/engine/wire.ts';
import { isSame } from '../../sim/src/values/equality.ts';
import { property } from '../tools/property.ts';
import { clientFrame, peerMessage } from '../wire/messages.ts';

describe('between members', () => {
  const wire = raftWire();

  property([peerMessage])('a message arrives as it was sent', (message) => {
    expect(roundTrip(message, encodePeer(message), readPeerFrame)).toEqual(message);
    expect(wire.decode(wire.encode(message))).toEqual({ ok: true, message });
  });

  property([peerMessage, fc.nat(2 ** 30)], { numRuns: 2_000 })(
    'a message that no correct member sends is refused',
    (message, word) => {
      expect(wire.decode(wire.misspoken!(wire.encode(message), word)).ok).toBe(false);
    },
  );
});

property([clientFrame], { numRuns: 2_000 })(
  'a frame between a client and a member arrives',
  (frame) => {
    expect(isSame(throughCodec(frame), frame)).toBe(true);
  },
);

test('every frame is cut, also far from its start', () => {
  const push = vi.spyOn(FrameDecoder.prototype, 'push');
  onTestFinished(() => push.mockRestore());
  const cuts = Array.from({ length: 40 }, (_, at) => {
    push.mockClear();
    const frame = framed(1, [at, new Uint8Array(2000)]);
    expect(fromStream(frame).ok).toBe(true);
    return push.mock.calls[0][0].length / frame.length;
  });
  expect(Math.max(...cuts)).toSatisfy((share) => share > 0.5 && share < 1);
});
