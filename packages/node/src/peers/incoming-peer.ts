/** A connection that another member has opened, starting with its handshake. */
import type { Socket } from 'node:net';
import type { MemberId } from '../../../core/src/index.ts';
import {
  encodeRefusal,
  FRAME_KIND,
  type Frame,
  type FrameError,
  type Handshake,
  type PeerRefusal,
  readAddressUpdateFrame,
  readPeerFrame,
  readRefusalFrame,
} from '../../../wire/src/index.ts';
import { FrameSocket, type SocketOwner } from '../net/frame-socket.ts';
import type { Cancel } from '../runtime/clock.ts';
import { Accepting } from './peer-introduction.ts';
import type { PeerContext, Peers } from './peers.ts';

const FOR_MEMBERS: PeerRefusal = { code: 'WRONG_MEMBER', sentence: 'This port is for members.' };

export class IncomingPeer implements SocketOwner {
  readonly #context: PeerContext;
  readonly #peers: Peers;
  readonly #socket: FrameSocket;
  readonly #cancel: Cancel;
  #introduction: Accepting | null;
  peer: Handshake | null = null;
  /** The random id of the peer's process. It is '' until announced. */
  process = '';
  /** True once messages from this connection are accepted. */
  #isEstablished = false;
  /** Called when the peer answers a liveness probe. */
  onProbeAnswered: (() => void) | null = null;

  constructor(socket: Socket, context: PeerContext, peers: Peers) {
    const { limits, socketContext, own, prover, clock } = context;
    this.#context = context;
    this.#peers = peers;
    this.#introduction = new Accepting(own, prover);
    this.#socket = new FrameSocket(socket, this, socketContext);
    this.#cancel = clock.after(limits.handshake, () => this.drop('no handshake in time'));
  }

  /** The remote host. */
  get from(): string {
    return this.#socket.remoteHost;
  }

  get isClosed(): boolean {
    return this.#socket.isClosing;
  }

  establish(): void {
    this.#isEstablished = true;
    this.#cancel();
  }

  close(): void {
    this.#socket.close();
  }

  /** Checks the peer against a changed configuration, from which it may have been removed. */
  reauthorize(): void {
    const refusal = this.peer === null ? null : this.#context.refusalFor(this.peer);
    if (refusal !== null) this.refuse(refusal);
  }

  drop(reason: string): void {
    const address = this.#socket.remoteAddress;
    this.#context.log({ type: 'ConnectionRefused', from: 'peer', address, reason });
    this.#socket.destroy();
  }

  onFrame(frame: Frame): void {
    if (this.#introduction !== null) {
      this.#introduce(this.#introduction, frame);
      return;
    }
    if (frame.kind === FRAME_KIND.refusal) {
      this.#onRefused(frame);
      return;
    }
    if (frame.kind === FRAME_KIND.addressUpdate) {
      this.#onAddressUpdate(frame);
      return;
    }

    const read = readPeerFrame(frame);
    if (!read.ok) {
      this.onFrameError(read);
      this.#socket.destroy();
      return;
    }

    const peer = this.peer!;
    // A peer may send only in its own name.
    if (read.message.from === peer.id && read.message.to === this.#context.own.id) {
      if (read.message.type === 'About') this.#peers.introduced(this, peer, read.message);
      else if (this.#isEstablished) this.#peers.received(this, peer, read.message);
    } else {
      const { from, to } = read.message;
      this.#error('BAD_MESSAGE', `member ${peer.id} sent a message from ${from} to ${to}`);
      this.#socket.destroy();
    }
  }

  onPartialFrame(bytes: number): void {
    if (this.#isEstablished) this.#peers.arriving(this.peer!, bytes);
  }

  onFrameError(error: FrameError): void {
    if (error.code === 'BAD_VERSION' && this.peer === null) {
      const message = `member ${this.#context.own.id} cannot decode the handshake: ${error.reason}`;
      this.#refuse({ code: 'VERSION', sentence: message }, 0);
      return;
    }
    this.#error(error.code, error.reason);
  }

  onDrained(): void {}

  onClosed(): void {
    this.#cancel();
    this.#peers.closed(this);
  }

  #introduce(introduction: Accepting, frame: Frame): void {
    const step = introduction.receive(frame);
    switch (step.to) {
      case 'wait':
        if (step.send !== null) this.#socket.send(step.send);
        return;
      case 'accept':
        if (step.send !== null) this.#socket.send(step.send);
        this.#onIntroduced(step.peer);
        return;
      case 'refuse':
        this.#refuse(step.refusal, step.id);
        return;
      case 'refused':
        this.#context.refused(step.id, this.#socket.remoteAddress, 'them', step.refusal, false);
        this.#socket.close();
        return;
      case 'error':
        this.onFrameError(step.error);
        // A client at the wrong port learns from any frame of the peer protocol that this port is
        // for members.
        if (step.error.code === 'WRONG_KIND') this.#socket.close(encodeRefusal(FOR_MEMBERS));
        else if (!this.#socket.isClosing) this.#socket.destroy();
        return;
    }
  }

  #onIntroduced(peer: Handshake): void {
    const refusal = this.#context.refusalFor(peer);
    if (refusal !== null) {
      this.#refuse(refusal, peer.id);
      return;
    }
    this.#introduction = null;
    this.peer = peer;
    this.#socket.trust(this.#context.limits.maxPeerFrame);
    this.#peers.introduced(this, peer, null);
  }

  #onAddressUpdate(frame: Frame): void {
    const read = readAddressUpdateFrame(frame);
    if (!read.ok) {
      this.onFrameError(read);
      this.#socket.destroy();
      return;
    }
    if (!read.message.asks) this.onProbeAnswered?.();
    if (this.#isEstablished) this.#peers.onAddressUpdate(this, read.message);
  }

  /** Handles a refusal from an authenticated peer: this is not the member that it expected. */
  #onRefused(frame: Frame): void {
    const read = readRefusalFrame(frame);
    const { id } = this.peer!;
    if (read.ok) this.#context.refused(id, this.#socket.remoteAddress, 'them', read.message, true);
    else this.onFrameError(read);
    this.#socket.close();
  }

  /** Refuses a peer that is authenticated. */
  refuse(refusal: PeerRefusal): void {
    this.#refuse(refusal, this.peer?.id ?? 0);
  }

  #refuse(refusal: PeerRefusal, id: MemberId): void {
    this.#context.refused(id, this.#socket.remoteAddress, 'us', refusal, false);
    this.#socket.close(encodeRefusal(refusal));
  }

  #error(code: string, reason: string): void {
    this.#context.metrics.badFrames += 1;
    const address = this.#socket.remoteAddress;
    this.#context.log({ type: 'BadFrame', from: 'peer', address, code, reason });
  }
}
