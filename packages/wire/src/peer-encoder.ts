/**
 * Encodes a leader's messages. The same entries usually go to all followers at once, in messages
 * that differ only in the receiver's id. They are encoded and checksummed once, and for the other
 * followers that byte and the checksum are changed in a copy. The result equals that of
 * `encodePeer`.
 */
import { copyBytes, crc32cChange } from '../../codec/src/index.ts';
import type { AppendEntries } from '../../core/src/index.ts';
import type { MemberMessage } from '../../replica/src/index.ts';
import { readChecksum, writeChecksum } from './frame.ts';
import { encodePeer, ONE_BYTE_IDS, TO_OFFSET } from './peer.ts';

/** One encoder serves all peers of a member. The returned frames must not be written to. */
export class PeerEncoder {
  #last: AppendEntries | null = null;
  #frame: Uint8Array = new Uint8Array(0);

  encode(message: MemberMessage): Uint8Array {
    const isShared =
      message.type === 'AppendEntries' &&
      message.entries.length > 0 &&
      message.repairUntil === undefined;
    if (!isShared) return encodePeer(message);
    const last = this.#last;
    if (last !== null && differOnlyInReceiver(last, message))
      return readdressed(this.#frame, message.to);
    this.#last = message;
    this.#frame = encodePeer(message);
    return this.#frame;
  }
}

/** The core passes the same array of entries for all followers that need the same entries. */
function differOnlyInReceiver(a: AppendEntries, b: AppendEntries): boolean {
  return (
    a.entries === b.entries &&
    a.prevLogIndex === b.prevLogIndex &&
    a.prevLogTerm === b.prevLogTerm &&
    a.term === b.term &&
    a.leaderCommit === b.leaderCommit &&
    a.round === b.round &&
    a.from === b.from &&
    Math.max(a.from, a.to, b.to) < ONE_BYTE_IDS
  );
}

function readdressed(frame: Uint8Array, to: number): Uint8Array {
  const copy = copyBytes(frame);
  const difference = copy[TO_OFFSET]! ^ to;
  copy[TO_OFFSET] = to;
  const change = crc32cChange(difference, frame.length - TO_OFFSET - 1);
  writeChecksum(copy, readChecksum(frame) ^ change);
  return copy;
}
