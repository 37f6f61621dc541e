/**
 * Sends one request to one member over the native client protocol, on a separate connection. A
 * joiner needs this before it is a member itself.
 */
import type { ClientReply } from 'seedraft/replica';
import {
  encodeClient,
  FRAME_KIND,
  type Frame,
  type FrameError,
  type RequestFrame,
  readClientFrame,
  WIRE_VERSION,
} from 'seedraft/wire';
import { parseAddress } from '../net/address.ts';
import { describeFailure } from '../net/dial-failure.ts';
import { dial, FrameSocket, type SocketContext, type SocketOwner } from '../net/frame-socket.ts';
import type { TlsMaterial } from '../net/secure-context.ts';
import type { Cancel } from '../runtime/clock.ts';

export type Answer =
  | { readonly ok: true; readonly reply: ClientReply; readonly leaderAddress: string }
  /** No answer: the request may or may not have been carried out. `code`: of a goodbye. */
  | { readonly ok: false; readonly reason: string; readonly code?: string };

export interface AskOptions {
  readonly address: string;
  readonly token: string;
  readonly clusterId: string;
  readonly tls: TlsMaterial | null;
  readonly socketContext: SocketContext;
  readonly within: number;
}

const CLIENT_PORT = 'give the address of a member for clients (--client-listen)';
const MAX_FRAME = 8 * 1024 * 1024;

export function askMember(options: AskOptions, request: RequestFrame['request']): Promise<Answer> {
  const address = parseAddress(options.address);
  if (address === null) {
    return Promise.resolve({
      ok: false,
      reason: `${options.address} is not an address (host:port)`,
    });
  }
  return new Promise((resolve) => {
    const asking = new Asking(address.host, request, resolve);
    const stream = dial(address, options.tls, () => {
      const { clusterId, token } = options;
      const version = WIRE_VERSION;
      socket.send(encodeClient({ type: 'hello', version, clusterId, client: 'joiner', token }));
    });
    const socket = new FrameSocket(stream, asking, options.socketContext);
    asking.begin(
      socket,
      options.socketContext.clock.after(options.within, () => asking.end('no answer in time')),
    );
  });
}

class Asking implements SocketOwner {
  readonly #host: string;
  readonly #request: RequestFrame['request'];
  readonly #resolve: (answer: Answer) => void;
  #socket: FrameSocket | null = null;
  #cancel: Cancel = () => {};

  constructor(host: string, request: RequestFrame['request'], resolve: (answer: Answer) => void) {
    this.#host = host;
    this.#request = request;
    this.#resolve = resolve;
  }

  begin(socket: FrameSocket, cancel: Cancel): void {
    this.#socket = socket;
    this.#cancel = cancel;
  }

  end(reason: string): void {
    this.#answer({ ok: false, reason });
  }

  onFrame(frame: Frame): void {
    if (frame.kind < FRAME_KIND.hello) {
      this.end(`this is the port for members; ${CLIENT_PORT}`);
      return;
    }
    const read = readClientFrame(frame);
    if (!read.ok) {
      this.onFrameError(read);
      return;
    }
    const { message } = read;
    if (message.type === 'welcome') {
      this.#socket?.trust(MAX_FRAME);
      const request = this.#request;
      this.#socket?.send(encodeClient({ type: 'request', requestId: 1, request }));
    } else if (message.type === 'reply') {
      const { reply, leaderAddress } = message;
      this.#answer({ ok: true, reply, leaderAddress });
    } else if (message.type === 'goodbye') {
      this.#answer({ ok: false, reason: `${message.code}: ${message.reason}`, code: message.code });
    }
  }

  onFrameError({ reason, protocol }: FrameError): void {
    this.end(protocol === undefined ? reason : `this is the port for ${protocol}; ${CLIENT_PORT}`);
  }

  onDrained(): void {}

  onClosed(error: string): void {
    this.end(error === '' ? 'the connection was closed' : describeFailure(error, this.#host));
  }

  /** Only the first call has an effect, since a promise settles once. */
  #answer(answer: Answer): void {
    this.#cancel();
    this.#resolve(answer);
    this.#socket?.destroy();
  }
}
