/**
 * An authenticated connection that carries packets. Members and clients both use it, at both ends.
 * It closes when the other end falls silent, since TCP would wait for many minutes.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import type { Socket } from 'node:net';
import {
  type Address,
  describeFailure,
  dial,
  FrameSocket,
  HostClock,
  type PeerSecurity,
  Prover,
  type SocketContext,
  type TlsMaterial,
  Turn,
} from '../../node/src/index.ts';
import { ArrivalMeter } from '../../replica/src/index.ts';
import { sanitizeLine } from '../../support/src/index.ts';
import {
  encodeProof,
  encodeRefusal,
  FRAME_KIND,
  type Frame,
  HEADER_BYTES,
  MAX_PAYLOAD_BYTES,
  NONCE_BYTES,
  type PeerRefusal,
  readProofFrame,
  readRefusalFrame,
} from '../../wire/src/index.ts';
import { encodePacket, type Packet, readPacket, VERSION } from './packets.ts';
import { type Transferring, Transfers } from './transfers.ts';

const PING_MS = 1000;
/** Silence is counted in pings and not in time, so that a pause of this process closes nothing. */
const SILENT_PINGS = 5;
/** Packets beyond this backlog are dropped, as a network would drop them. */
export const MAX_BACKLOG = 2 * MAX_PAYLOAD_BYTES;
/** A frame counts as slow if it takes longer than this to arrive. */
const SLOW_FRAME_MS = 100;
const LARGE_FRAME_BYTES = 64 * 1024;
const PING = encodePacket({ type: 'ping' });
const BUSY_PING = encodePacket({ type: 'ping', isBusy: true });
const WRONG_SECRET = 'the secrets differ: give all members and clients the same secret';

export type Hello = Packet<'hello'>;

/** What all connections of one member or client share. */
export interface Endpoint extends SocketContext {
  readonly identity: Pick<Hello, 'from' | 'cluster' | 'incarnation'>;
  readonly prover: Prover;
  readonly tls: TlsMaterial | null;
  readonly transfers: Transfers;
  /** Decides on the other end, once that is authenticated. */
  admit(hello: Hello): PeerRefusal | null;
}

export function endpointOf(
  security: PeerSecurity,
  identity: Endpoint['identity'],
  admit: Endpoint['admit'],
): Endpoint {
  const nothing = (): void => {};
  return {
    identity,
    admit,
    prover: new Prover(security, 'seedraft-protocol'),
    tls: security.kind === 'tls' ? security : null,
    transfers: new Transfers(),
    turn: new Turn(nothing, nothing),
    clock: new HostClock(nothing),
    metrics: { bytesReceived: 0, bytesSent: 0, framesReceived: 0, framesSent: 0, writes: 0 },
  };
}

export interface Closing {
  readonly reason: string;
  /** Whether one end refused the other, which a retry will not change. */
  readonly isRefusal: boolean;
  /** Whether the other end knows this member with another data directory. */
  readonly isWiped?: boolean;
}

export interface ConnectionOwner {
  onOpen?(): void;
  /** `from` is the name of a member, or empty for a client. */
  onPacket(packet: Packet, from: string): void;
  onClosed(closing: Closing): void;
}

export interface Target {
  readonly name: string;
  readonly address: Address;
}

export class Connection implements Transferring {
  /** The round-trip time of the hello exchange, in ms. Only the end that dialled measures it. */
  roundTrip = 0;
  isReceiving = false;
  readonly #endpoint: Endpoint;
  readonly #owner: ConnectionOwner;
  readonly #socket: FrameSocket;
  /** The member that was dialled, or null if the connection was accepted. */
  readonly #target: Target | null;
  readonly #hello: Uint8Array;
  readonly #pings: NodeJS.Timeout;
  #other: { readonly hello: Hello; readonly payload: Uint8Array } | null = null;
  #state: 'handshake' | 'open' | 'closed' = 'handshake';
  readonly #arrival = new ArrivalMeter();
  #silentPings = 0;
  #greetedAt = 0;
  /** Fires when a frame has been arriving for SLOW_FRAME_MS. It is set only during a frame. */
  #slowFrame: NodeJS.Timeout | undefined;
  #isOtherBusy = false;
  /**
   * Until this time, assume that the other end is receiving our large frame. Pings that say
   * otherwise may have been sent before the frame reached it.
   */
  #presumedBusyUntil = 0;
  #busyAt = -Infinity;
  #hasReportedBusy = false;

  constructor(endpoint: Endpoint, to: Target | Socket, owner: ConnectionOwner) {
    this.#endpoint = endpoint;
    this.#owner = owner;
    this.#target = 'name' in to ? to : null;
    const greet = (): void => {
      this.#greetedAt = performance.now();
      this.#socket.send(this.#hello);
    };
    const socket = 'name' in to ? dial(to.address, endpoint.tls, greet) : to;
    // A host name may resolve to several addresses. Restart the timeout for each one.
    socket.on('connectionAttemptTimeout', () => {
      this.#silentPings = 0;
    });
    this.#socket = new FrameSocket(
      socket,
      {
        onFrame: (frame) => this.#read(frame),
        onPartialFrame: (bytes) => this.#onPartialFrame(bytes),
        onFrameError: ({ reason }) => this.refuseFrame(reason),
        onDrained: () => {},
        onClosed: (code) => this.#onLost(code),
      },
      endpoint,
    );
    this.#hello = encodePacket({
      type: 'hello',
      version: VERSION,
      ...endpoint.identity,
      authentication: endpoint.prover.authentication,
      nonce: randomBytes(NONCE_BYTES),
    });

    this.#pings = setInterval(() => {
      // A member's pings may be queued behind its slow frame on another connection.
      const other = this.other;
      if (this.isOpen && !this.isReceiving && endpoint.transfers.isReceivingFrom(other))
        this.#silentPings = 0;
      this.#silentPings += 1;
      if (this.#silentPings > SILENT_PINGS) this.#onLost('ETIMEDOUT');
      else this.#ping();
    }, PING_MS);
  }

  get other(): string {
    return this.#target?.name ?? this.#other?.hello.from ?? '';
  }

  get isBusy(): boolean {
    return this.isReceiving || this.#isOtherBusy;
  }

  /** The `performance.now()` at which this connection last carried a slow transfer. */
  get busyAt(): number {
    return this.isBusy ? performance.now() : this.#busyAt;
  }

  get isOpen(): boolean {
    return this.#state === 'open';
  }

  send(frame: Uint8Array): void {
    if (!this.isOpen || this.#socket.backlog >= MAX_BACKLOG) return;
    this.#socket.send(frame);
    // Count a large frame on a high-latency link as a slow transfer right away. The receiver
    // reports slow transfers in its pings, but a nearby client would time out before that report
    // arrived.
    if (frame.length < LARGE_FRAME_BYTES || this.roundTrip < SLOW_FRAME_MS) return;
    this.#presumedBusyUntil = performance.now() + this.roundTrip + 2 * SLOW_FRAME_MS;
    this.#setBusy(this.isReceiving, true);
  }

  report(): void {
    if (this.#mustReportBusy() !== this.#hasReportedBusy) this.#ping();
  }

  #mustReportBusy(): boolean {
    return this.isReceiving || (this.other === '' && this.#endpoint.transfers.isBusy);
  }

  #ping(): void {
    this.#hasReportedBusy = this.#mustReportBusy();
    this.send(this.#hasReportedBusy ? BUSY_PING : PING);
  }

  #setBusy(isReceiving: boolean, isOtherBusy: boolean): void {
    if (isReceiving === this.isReceiving && isOtherBusy === this.#isOtherBusy) return;
    this.#busyAt = performance.now();
    this.isReceiving = isReceiving;
    this.#isOtherBusy = isOtherBusy;
    if (this.isOpen) this.#endpoint.transfers.update(this);
  }

  #onPartialFrame(bytes: number): void {
    if (!this.isOpen) return;
    if (this.#arrival.measure(performance.now(), bytes, 0) > 0) this.#silentPings = 0;
    this.#slowFrame ??= setTimeout(() => this.#setBusy(true, this.#isOtherBusy), SLOW_FRAME_MS);
  }

  #onWholeFrame(): void {
    this.#silentPings = 0;
    if (this.#slowFrame === undefined) return;
    clearTimeout(this.#slowFrame);
    this.#slowFrame = undefined;
    this.#arrival.reset();
    this.#setBusy(false, this.#isOtherBusy);
  }

  /** Sends what is waiting, and closes. */
  close(): void {
    this.#socket.close();
    this.#end('the connection was closed', false);
  }

  refuseFrame(reason: string): void {
    this.#refuse({ code: 'VERSION', sentence: `a frame is invalid: ${reason}` });
  }

  #refuse(refusal: PeerRefusal): void {
    this.#socket.close(encodeRefusal(refusal));
    this.#end(refusal.sentence, true);
  }

  #onLost(code: string): void {
    this.#socket.destroy();
    const isOrdinary = code === '' || (this.isOpen && code !== 'ETIMEDOUT');
    const cause = describeFailure(code, this.#target?.address.host ?? '');
    this.#end(isOrdinary ? 'the connection was closed' : cause, /CERT|SSL|SIGNATURE/.test(code));
  }

  #end(reason: string, isRefusal: boolean, isWiped = false): void {
    if (this.#state === 'closed') return;
    this.#state = 'closed';
    clearInterval(this.#pings);
    clearTimeout(this.#slowFrame);
    this.#endpoint.transfers.forget(this);
    this.#owner.onClosed({ reason: sanitizeLine(reason.slice(0, 500)), isRefusal, isWiped });
  }

  #read(frame: Frame): void {
    if (this.isOpen) this.#onWholeFrame();
    if (frame.kind === FRAME_KIND.refusal) {
      const read = readRefusalFrame(frame);
      this.#socket.destroy();
      this.#end(
        read.ok ? read.message.sentence : read.reason,
        true,
        read.ok && read.message.code === 'MEMBER_WIPED',
      );
    } else if (this.#other !== null && !this.isOpen) this.#readProof(frame);
    else {
      const read = readPacket(frame);
      if (!read.ok) this.refuseFrame(read.reason);
      else if (this.#other === null) this.#readHello(read.message, frame.payload);
      else if (read.message.type !== 'ping')
        this.#owner.onPacket(read.message, this.#other.hello.from);
      else if (read.message.isBusy === true || performance.now() >= this.#presumedBusyUntil)
        this.#setBusy(this.isReceiving, read.message.isBusy === true);
    }
  }

  #readHello(hello: Packet, payload: Uint8Array): void {
    const { authentication, isSecret } = this.#endpoint.prover;
    if (hello.type !== 'hello') this.refuseFrame('the first frame must be a hello');
    else if (hello.version !== VERSION) {
      const sentence = `one end speaks version ${hello.version}, the other ${VERSION}: upgrade the older seedraft`;
      this.#refuse({ code: 'VERSION', sentence });
    } else if (hello.authentication !== authentication) {
      const sentence = 'only one end has a secret: give all members and clients the same secret';
      this.#refuse({ code: 'UNAUTHENTICATED', sentence });
    } else {
      this.#other = { hello, payload };
      if (this.#target) this.roundTrip = performance.now() - this.#greetedAt;
      if (!isSecret) this.#open(this.#hello);
      else this.#socket.send(this.#target ? encodeProof(this.#proofOf('dialler')) : this.#hello);
    }
  }

  #readProof(frame: Frame): void {
    const read = readProofFrame(frame);
    const expected = this.#proofOf(this.#target ? 'acceptor' : 'dialler');
    if (read.ok && timingSafeEqual(read.message, expected))
      this.#open(encodeProof(this.#proofOf('acceptor')));
    else this.#refuse({ code: 'UNAUTHENTICATED', sentence: WRONG_SECRET });
  }

  #proofOf(side: 'dialler' | 'acceptor'): Uint8Array {
    const { prover } = this.#endpoint;
    const [own, other] = [this.#hello.subarray(HEADER_BYTES), this.#other!.payload];
    return this.#target ? prover.prove(side, own, other) : prover.prove(side, other, own);
  }

  /** `acceptance` is the frame with which the end that accepted finishes the handshake. */
  #open(acceptance: Uint8Array): void {
    const { hello } = this.#other!;
    const wanted = this.#target?.name ?? hello.from;
    const sentence = `${hello.from} listens at the address given for ${wanted}: correct the list of members`;
    const refusal: PeerRefusal | null =
      hello.from === wanted ? this.#endpoint.admit(hello) : { code: 'WRONG_MEMBER', sentence };
    if (refusal !== null) {
      this.#refuse(refusal);
      return;
    }
    this.#state = 'open';
    this.#silentPings = 0;
    this.#socket.trust(MAX_PAYLOAD_BYTES);
    if (this.#target === null) this.#socket.send(acceptance);
    this.#endpoint.transfers.update(this);
    this.#owner.onOpen?.();
  }
}
