/**
 * Corrupts frames in transit, and checks that the production decoder rejects those and no others.
 */

import { scale } from '../time/random.ts';
import { msg, type Text } from '../violations/text.ts';
import { frameViolation } from './frames.ts';
import { endpointRef, type Flight } from './link.ts';
import type { Wire } from './wire.ts';

/**
 * Returns a truncated or a corrupted copy of a frame. The random number `word` decides where and
 * how it is damaged.
 */
export function damagedFrame(
  wire: Wire,
  frame: Uint8Array,
  word: number,
  truncates: boolean,
): Uint8Array {
  if (truncates) return frame.slice(0, scale(word, frame.length));
  return word % 4 > 0 ? flipped(frame, word) : (wire.misspoken ?? flipped)(frame, word >>> 2);
}

/** Changes one byte at a random position; half of the time, also a bit of another byte. */
function flipped(bytes: Uint8Array, word: number): Uint8Array {
  const damaged = bytes.slice();
  const at = scale(word, damaged.length);
  damaged[at] = damaged[at]! ^ (1 + (word % 255));
  const other = scale(Math.imul(word, 0x9e3779b1) >>> 0, damaged.length);
  if (other !== at && (word & 1) === 1) damaged[other] = damaged[other]! ^ 0x10;
  return damaged;
}

/**
 * Decodes the frame of a message in transit, and stores the result in `flight`. Returns false if
 * the decoder rejected a frame that was damaged on purpose.
 */
export function decodeFlight(wire: Wire, flight: Flight, frame: Uint8Array): boolean {
  const decoded = wire.decode(frame);
  if (!decoded.ok) {
    if (flight.damaged) return false;
    throw frameViolation(msg`an intact ${named(wire, flight)} was refused: ${decoded.reason}`);
  }
  if (flight.damaged) {
    throw frameViolation(msg`a damaged ${named(wire, flight)} was accepted as intact`);
  }
  if (wire.isSame?.(flight.message, decoded.message) === false) {
    throw frameViolation(
      msg`${named(wire, flight)} was decoded as a different message than was sent`,
    );
  }
  flight.message = decoded.message;
  return true;
}

const named = ({ types }: Wire, { link, type }: Flight): Text =>
  msg`${types[type]!} on ${endpointRef(link!.from)}->${endpointRef(link!.to)}`;
