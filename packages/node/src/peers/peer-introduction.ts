/**
 * The handshake between members (packages/wire/PROTOCOL.md, Handshake) as a state machine for each
 * side, without a socket. No other frame reaches the member before the sender is authenticated, and
 * a refusal that could stop this member is believed only from an authenticated one.
 */
import { randomBytes } from 'node:crypto';
import type { MemberId } from '../../../core/src/index.ts';
import {
  encodeHandshake,
  encodeProof,
  FRAME_KIND,
  type Frame,
  type FrameError,
  type Handshake,
  HEADER_BYTES,
  NONCE_BYTES,
  PEER_VERSION,
  type PeerRefusal,
  readHandshakeFrame,
  readProofFrame,
  readRefusalFrame,
} from '../../../wire/src/index.ts';
import type { OwnIdentity, Prover } from './peer-handshake.ts';
import { refusalOfVersion, withUpgradeRemedy } from './version-refusal.ts';

/** What to do after a handshake frame. */
export type HandshakeAction =
  /** Send this, if anything, and wait for the next frame. */
  | { readonly to: 'wait'; readonly send: Uint8Array | null }
  /** The other side is authenticated; send `send` first. */
  | { readonly to: 'accept'; readonly peer: Handshake; readonly send: Uint8Array | null }
  /** This member refuses the peer, and must send it the refusal. */
  | { readonly to: 'refuse'; readonly refusal: PeerRefusal; readonly id: MemberId }
  /** The other member refuses this one. */
  | { readonly to: 'refused'; readonly refusal: PeerRefusal; readonly id: MemberId }
  | { readonly to: 'error'; readonly error: FrameError };

abstract class Introduction {
  protected readonly own: OwnIdentity;
  protected readonly prover: Prover;
  protected ownFrame: Uint8Array = new Uint8Array(0);
  protected theirPayload: Uint8Array = new Uint8Array(0);
  protected peer: Handshake | null = null;

  constructor(own: OwnIdentity, prover: Prover) {
    this.own = own;
    this.prover = prover;
  }

  /** Payload of this member's own handshake frame. */
  protected get ownPayload(): Uint8Array {
    return this.ownFrame.subarray(HEADER_BYTES);
  }

  protected handshake(): Uint8Array {
    const { own, prover } = this;
    const { authentication } = prover;
    const nonce = prover.isSecret ? new Uint8Array(randomBytes(NONCE_BYTES)) : new Uint8Array(0);
    return encodeHandshake({ version: PEER_VERSION, ...own, authentication, nonce });
  }

  /** The peer's id, or 0 before its handshake has arrived. */
  get peerId(): MemberId {
    return this.peer?.id ?? 0;
  }

  receive(frame: Frame): HandshakeAction {
    if (frame.kind === FRAME_KIND.refusal) {
      const read = readRefusalFrame(frame);
      if (!read.ok) return { to: 'error', error: read };
      return { to: 'refused', refusal: withUpgradeRemedy(read.message), id: this.peerId };
    }
    return this.peer === null ? this.#onHandshake(frame) : this.#onProof(frame);
  }

  #onHandshake(frame: Frame): HandshakeAction {
    const read = readHandshakeFrame(frame);
    if (!read.ok) return { to: 'error', error: read };
    const peer = read.message;
    const refusal = this.refusalFor(peer);
    if (refusal !== null) return { to: 'refuse', refusal, id: peer.id };
    this.peer = peer;
    this.theirPayload = frame.payload;
    return this.onIntroduced(peer);
  }

  #onProof(frame: Frame): HandshakeAction {
    const read = readProofFrame(frame);
    if (!read.ok) return { to: 'error', error: read };
    const peer = this.peer!;
    if (this.acceptsProof(read.message)) return this.onProven(peer);
    const message = `member ${this.own.id} has another cluster secret: give all members the same file, byte for byte`;
    return { to: 'refuse', refusal: { code: 'UNAUTHENTICATED', sentence: message }, id: peer.id };
  }

  protected refusalFor(peer: Handshake): PeerRefusal | null {
    const { clusterId, id } = this.own;
    if (peer.version !== PEER_VERSION) return refusalOfVersion(id, peer);
    if (peer.clusterId !== clusterId) {
      return {
        code: 'WRONG_CLUSTER',
        sentence: `member ${id} belongs to cluster "${clusterId}", not to "${peer.clusterId}": check the addresses and the cluster id`,
      };
    }
    if (peer.authentication !== this.prover.authentication) {
      return {
        code: 'UNAUTHENTICATED',
        sentence: `member ${id} authenticates peers by ${this.prover.authentication}, not by ${peer.authentication}: configure all members alike`,
      };
    }
    return null;
  }

  protected abstract onIntroduced(peer: Handshake): HandshakeAction;
  protected abstract onProven(peer: Handshake): HandshakeAction;
  protected abstract acceptsProof(proof: Uint8Array): boolean;
}

/** The side that opened the connection. It sends its handshake and its proof first. */
export class Dialling extends Introduction {
  readonly #expected: MemberId;

  constructor(own: OwnIdentity, prover: Prover, expected: MemberId) {
    super(own, prover);
    this.#expected = expected;
    this.ownFrame = this.handshake();
  }

  get first(): Uint8Array {
    return this.ownFrame;
  }

  protected override refusalFor(peer: Handshake): PeerRefusal | null {
    const refusal = super.refusalFor(peer);
    if (refusal !== null || peer.id === this.#expected) return refusal;
    const { id } = this.own;
    return {
      code: 'WRONG_MEMBER',
      sentence: `member ${id} dialled member ${this.#expected}, but member ${peer.id} at ${peer.address} answered: check the addresses`,
    };
  }

  protected onIntroduced(peer: Handshake): HandshakeAction {
    if (!this.prover.isSecret) return { to: 'accept', peer, send: null };
    const mac = this.prover.prove('dialler', this.ownPayload, this.theirPayload);
    return { to: 'wait', send: encodeProof(mac) };
  }

  protected onProven(peer: Handshake): HandshakeAction {
    return { to: 'accept', peer, send: null };
  }

  protected acceptsProof(proof: Uint8Array): boolean {
    return this.prover.accepts(proof, 'acceptor', this.ownPayload, this.theirPayload);
  }
}

/**
 * The side that accepted the connection. It proves its own identity only after verifying the
 * peer's.
 */
export class Accepting extends Introduction {
  protected onIntroduced(peer: Handshake): HandshakeAction {
    this.ownFrame = this.handshake();
    const send = this.ownFrame;
    return this.prover.isSecret ? { to: 'wait', send } : { to: 'accept', peer, send };
  }

  protected onProven(peer: Handshake): HandshakeAction {
    const mac = this.prover.prove('acceptor', this.theirPayload, this.ownPayload);
    return { to: 'accept', peer, send: encodeProof(mac) };
  }

  protected acceptsProof(proof: Uint8Array): boolean {
    return this.prover.accepts(proof, 'dialler', this.theirPayload, this.ownPayload);
  }
}
