/**
 * Sends requests to one member over the client protocol. A joining node needs this before it is a
 * member. It asks for the status and acts on it on the same connection, since behind a load
 * balancer the next connection leads to another member.
 *
 * The client's engine would not replace the callers' loops: it cannot ask for the leader's status,
 * and does not repeat a membership change, which must be computed again from a fresh status.
 */

import { ArrivalMeter, type ClientReply } from '../../../replica/src/index.ts';
import {
  type ClientFrame,
  encodeClient,
  FRAME_KIND,
  type Frame,
  type FrameError,
  type RequestFrame,
  readClientFrame,
  WIRE_VERSION,
} from '../../../wire/src/index.ts';
import { parseAddress } from '../net/address.ts';
import { describeFailure } from '../net/dial-failure.ts';
import { dial, FrameSocket, type SocketContext } from '../net/frame-socket.ts';
import type { TlsMaterial } from '../net/secure-context.ts';

export type Answer =
  | { readonly ok: true; readonly reply: ClientReply }
  /**
   * There was no reply, so the request may or may not have been carried out. `code` is that of the
   * member's goodbye, or BAD_ADDRESS, TIMEOUT, CONNECTION_LOST, WRONG_PORT or BAD_REPLY.
   */
  | { readonly ok: false; readonly code: string; readonly reason: string };

export interface AskOptions {
  readonly address: string;
  readonly token: string;
  readonly clusterId: string;
  readonly tls: TlsMaterial | null;
  readonly socketContext: SocketContext;
  /** How many ms the member may be silent at each step. For a reply, round-trip time is added. */
  readonly within: number;
  /** The timeout for the DNS lookup and for connecting, in ms. Default: `within`. */
  readonly connectWithin?: number | undefined;
}

const MAX_FRAME = 8 * 1024 * 1024;

/** A connection that carries one request at a time. */
export interface MemberConnection {
  ask(request: RequestFrame['request']): Promise<Answer>;
  close(): void;
}

/** Dials at once. After a failure the connection is closed, and every request gets that failure. */
export function dialMember(options: AskOptions): MemberConnection {
  const { clusterId, token, tls, socketContext, within, connectWithin = within } = options;
  const { clock } = socketContext;
  const address = parseAddress(options.address);
  if (address === null) {
    const reason = `${options.address} is not an address (host:port)`;
    return { ask: () => Promise.resolve({ ok: false, code: 'BAD_ADDRESS', reason }), close() {} };
  }

  const began = clock.now();
  const arrival = new ArrivalMeter();
  let handshakeTime = 0;
  let requestId = 0;
  let isOpen = false;
  let open: { request: RequestFrame['request']; resolve(answer: Answer): void } | null = null;
  let failure: Answer | null = null;
  let cancelTimeout = (): void => {};

  const waitFor = (milliseconds: number): void => {
    cancelTimeout();
    if (failure !== null) return;
    cancelTimeout = clock.after(milliseconds, () => fail('TIMEOUT', 'no answer in time'));
  };
  const finish = (answer: Answer): void => {
    cancelTimeout();
    open?.resolve(answer);
    open = null;
  };
  const fail = (code: string, reason: string): void => {
    failure ??= { ok: false, code, reason };
    finish(failure);
    socket.destroy();
  };
  const sendRequest = (): void => {
    if (open === null) return;
    socket.send(encodeClient({ type: 'request', requestId: ++requestId, request: open.request }));
  };

  const onFrameError = ({ reason, protocol }: FrameError): void => {
    if (protocol === undefined) fail('BAD_REPLY', reason);
    else fail('WRONG_PORT', wrongPort(protocol));
  };
  const onMessage = (message: ClientFrame): void => {
    if (message.type === 'welcome') {
      socket.trust(MAX_FRAME);
      handshakeTime = clock.now() - began;
      waitFor(within + handshakeTime);
    } else if (message.type === 'reply') finish({ ok: true, reply: message.reply });
    else if (message.type === 'goodbye') fail(message.code, `${message.code}: ${message.reason}`);
  };
  const onFrame = (frame: Frame): void => {
    const read = readClientFrame(frame);
    if (frame.kind < FRAME_KIND.hello) fail('WRONG_PORT', wrongPort('members'));
    else if (read.ok) onMessage(read.message);
    else onFrameError(read);
  };
  const onClosed = (error: string): void => {
    const reason =
      error === '' ? 'the connection was closed' : describeFailure(error, address.host);
    fail('CONNECTION_LOST', reason);
  };
  const onPartialFrame = (bytes: number): void => {
    if (arrival.measure(clock.now(), bytes, within / 4) > 0 && open !== null) waitFor(within);
  };

  const stream = dial(address, tls, () => {
    const version = WIRE_VERSION;
    socket.send(encodeClient({ type: 'hello', version, clusterId, client: 'joiner', token }));
    isOpen = true;
    // Sending the request right after the hello saves a round trip. It is safe, since a member
    // that refuses the hello reads no further.
    sendRequest();
  });
  const owner = { onFrame, onPartialFrame, onFrameError, onClosed, onDrained: () => {} };
  const socket = new FrameSocket(stream, owner, socketContext);
  stream.once('lookup', () => waitFor(connectWithin));
  stream.on('connectionAttemptTimeout', () => waitFor(connectWithin));
  stream.once('connect', () => waitFor(within));
  waitFor(connectWithin);

  return {
    ask: (request) =>
      new Promise((resolve) => {
        open = { request, resolve };
        if (failure !== null) finish(failure);
        else if (isOpen) {
          sendRequest();
          waitFor(within + handshakeTime);
        }
      }),
    close: () => fail('CONNECTION_LOST', 'the connection was closed'),
  };
}

function wrongPort(protocol: string): string {
  return `this is the port for ${protocol}; give the client address of a member (--client-listen)`;
}
