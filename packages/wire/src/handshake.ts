/**
 * The handshake between two members: handshake frames, a proof of the shared secret, or a refusal.
 * The member that connected speaks first; packages/wire/PROTOCOL.md defines the order and who may
 * refuse when.
 *
 * A handshake names one data directory (id and incarnation) of one cluster. A proof covers both
 * handshakes, including their nonces, and the direction, so that it cannot be replayed, reflected
 * or used on another connection. The driver computes the HMAC-SHA-256 over `proofInput`.
 */
import { encodeAfter } from '../../codec/src/index.ts';
import type { MemberId } from '../../core/src/index.ts';
import * as field from './field.ts';
import { FRAME_KIND, type Frame, HEADER_BYTES, sealFrame } from './frame.ts';
import * as shape from './shapes.ts';
import { type FrameError, frameError } from './validation.ts';

/** The version of the peer protocol. Frames and the client protocol use WIRE_VERSION. */
export const PEER_VERSION = 4;

/** How members authenticate each other. `tls`: by certificates, below this protocol. */
export const AUTHENTICATIONS = ['open', 'secret', 'tls'] as const;
export type Authentication = (typeof AUTHENTICATIONS)[number];

/**
 * The first frame in each direction of a connection between members. It names the sender and its
 * data directory.
 */
export interface Handshake {
  /** The sender's version of the peer protocol. */
  readonly version: number;
  readonly clusterId: string;
  readonly id: MemberId;
  /** 32 hex digits. */
  readonly incarnation: string;
  /**
   * The sender's address for members, in case the receiver's configuration does not contain it yet.
   */
  readonly address: string;
  readonly authentication: Authentication;
  /** 32 new random bytes if `authentication` is `secret`; otherwise empty. */
  readonly nonce: Uint8Array;
}

export const NONCE_BYTES = 32;
const MAC_BYTES = 32;

/**
 * Reasons why a member refuses another one. WRONG_CLUSTER: another cluster id. WRONG_MEMBER:
 * another member listens at the address. VERSION: another PEER_VERSION. UNAUTHENTICATED: a missing or
 * wrong proof. MEMBER_WIPED: the id is bound to another data directory. UNKNOWN_MEMBER: the id was
 * removed, or the cluster began without it. NOT_READY: the member is still starting. TWO_PROCESSES:
 * another process runs as this member. WRONG_MACHINE: another state machine.
 * WRONG_BEGINNING: other initial members, or another restored state.
 */
export const PEER_REFUSALS = [
  'WRONG_CLUSTER',
  'WRONG_MEMBER',
  'VERSION',
  'UNAUTHENTICATED',
  'MEMBER_WIPED',
  'UNKNOWN_MEMBER',
  'NOT_READY',
  'TWO_PROCESSES',
  'WRONG_MACHINE',
  'WRONG_BEGINNING',
] as const;
export type PeerRefusalCode = (typeof PEER_REFUSALS)[number];

/** The last frame before its sender closes the connection. */
export interface PeerRefusal {
  readonly code: PeerRefusalCode;
  /** The message for people. */
  readonly sentence: string;
}

export function encodeHandshake(handshake: Handshake): Uint8Array {
  const { version, clusterId, id, incarnation, address, authentication, nonce } = handshake;
  const mode = AUTHENTICATIONS.indexOf(authentication);
  const tuple = [version, clusterId, id, incarnation, address, mode, nonce];
  return sealFrame(FRAME_KIND.handshake, encodeAfter(HEADER_BYTES, tuple));
}

/**
 * Accepts any version of the peer protocol: the caller may want to send a refusal before it closes.
 */
export function readHandshakeFrame(
  frame: Frame,
): { readonly ok: true; readonly message: Handshake } | FrameError {
  if (frame.kind !== FRAME_KIND.handshake) {
    return frameError('WRONG_KIND', 'the first frame between members must be a handshake');
  }
  return field.readMessage(frame.payload, readHandshake);
}

function readHandshake(value: unknown): Handshake {
  const t = field.tuple(value, 7, 'handshake');
  const incarnation = shape.readIncarnation(t[3]);
  if (incarnation === '') field.refuse("the handshake lacks the sender's incarnation");
  const authentication = field.choice(t[5], AUTHENTICATIONS, 'authentication');
  const nonce = field.bytes(t[6], 'nonce');
  if (nonce.length !== (authentication === 'secret' ? NONCE_BYTES : 0)) {
    field.refuse(`the handshake's nonce has the wrong length: ${nonce.length} bytes`);
  }
  return {
    version: field.identity(t[0], 'version'),
    clusterId: field.text(t[1], 'clusterId'),
    id: field.identity(t[2], 'id'),
    incarnation,
    address: field.text(t[4], 'address'),
    authentication,
    nonce,
  };
}

/**
 * The input of the HMAC-SHA-256 of a proof: one byte for its sender (1: the member that connected,
 * 2: the one that accepted), then the length (4 bytes, big-endian) and the bytes of the connecting
 * member's handshake payload, then those of the accepting member's.
 */
export function proofInput(
  prover: 'dialler' | 'acceptor',
  dialler: Uint8Array,
  acceptor: Uint8Array,
): Uint8Array {
  const input = new Uint8Array(1 + 4 + dialler.length + 4 + acceptor.length);
  const view = new DataView(input.buffer);
  input[0] = prover === 'dialler' ? 1 : 2;
  view.setUint32(1, dialler.length);
  input.set(dialler, 5);
  view.setUint32(5 + dialler.length, acceptor.length);
  input.set(acceptor, 9 + dialler.length);
  return input;
}

export function encodeProof(mac: Uint8Array): Uint8Array {
  return sealFrame(FRAME_KIND.proof, encodeAfter(HEADER_BYTES, [mac]));
}

export function readProofFrame(
  frame: Frame,
): { readonly ok: true; readonly message: Uint8Array } | FrameError {
  if (frame.kind !== FRAME_KIND.proof) {
    return frameError('WRONG_KIND', 'a proof of the cluster secret must follow the handshakes');
  }
  return field.readMessage(frame.payload, (value) => {
    const mac = field.bytes(field.tuple(value, 1, 'proof')[0], 'proof');
    if (mac.length !== MAC_BYTES)
      field.refuse(`the proof of the cluster secret has the wrong length: ${mac.length} bytes`);
    return mac;
  });
}

export function encodeRefusal({ code, sentence }: PeerRefusal): Uint8Array {
  return sealFrame(FRAME_KIND.refusal, encodeAfter(HEADER_BYTES, [code, sentence]));
}

export function readRefusalFrame(
  frame: Frame,
): { readonly ok: true; readonly message: PeerRefusal } | FrameError {
  if (frame.kind !== FRAME_KIND.refusal)
    return frameError('WRONG_KIND', 'the frame is not a refusal');
  return field.readMessage(frame.payload, (value) => {
    const t = field.tuple(value, 2, 'refusal');
    const code = PEER_REFUSALS.find((known) => known === t[0]);
    return {
      code: code ?? field.refuse('refusal is not a known code'),
      sentence: field.text(t[1], 'sentence'),
    };
  });
}
