/** The frames of our members' messages, for a user's own driver of the core. */
import type { PeerMessage } from '../../core/src/index.ts';
import { FrameDecoder } from './frame.ts';
import { decodePeer, encodePeer, type PeerDecoded, readPeerFrame } from './peer.ts';

/** Encodes a message with its length and a checksum. An InstallSnapshot must have its `data`. */
export function encodeMessage(message: PeerMessage): Uint8Array {
  return encodePeer(message);
}

/**
 * Decodes the bytes of exactly one message.
 * @throws TypeError if they are damaged, or are something else.
 */
export function decodeMessage(bytes: Uint8Array | ArrayBuffer): PeerMessage {
  return messageOf(decodePeer(viewOf(bytes), Infinity));
}

/** Decodes the messages of one stream, such as a TCP connection. */
export class MessageDecoder {
  readonly #frames: FrameDecoder;

  /** A message of more than `maxBytes`, by default 16 MiB, is an error. */
  constructor(maxBytes?: number) {
    this.#frames = new FrameDecoder(maxBytes);
  }

  /**
   * Returns the messages that this chunk completes. The chunk may be reused afterwards.
   * @throws TypeError if the stream is damaged. Close the connection then.
   */
  push(chunk: Uint8Array | ArrayBuffer): PeerMessage[] {
    const { frames, error } = this.#frames.push(viewOf(chunk));
    if (error !== null) throw notAMessage(error.reason);
    return frames.map((frame) => messageOf(readPeerFrame(frame)));
  }
}

const notAMessage = (reason: string): TypeError =>
  new TypeError(`These bytes were not produced by encodeMessage: ${reason}.`);

/** A WebSocket delivers an ArrayBuffer. */
function viewOf(bytes: Uint8Array | ArrayBuffer): Uint8Array {
  if (bytes?.byteLength === undefined)
    throw new TypeError('A message must be a Uint8Array or an ArrayBuffer, not text or a Blob.');
  return ArrayBuffer.isView(bytes) ? bytes : new Uint8Array(bytes);
}

function messageOf(decoded: PeerDecoded): PeerMessage {
  if (!decoded.ok) throw notAMessage(decoded.reason);
  const { message } = decoded;
  const { type } = message;
  if (type === 'Meet' || type === 'About' || type === 'StateDigest' || type === 'FetchSnapshot')
    throw notAMessage(`the core has no ${type}`);
  return message;
}
