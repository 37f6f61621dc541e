/**
 * Takes the place of libuv's UDP handle below Node's `dgram.Socket`. Errors are returned as
 * numbers.
 */
import { isIP } from 'node:net';
import { getSystemErrorMap } from 'node:util';
import { Context } from '../../kernel/context.ts';
import { type Endpoint, isBroadcast, isMulticast } from '../../kernel/ports.ts';
import {
  type Datagram,
  type Device,
  type Membership,
  UDP_BUFFER_BYTES,
  type UdpOwner,
  type UdpSocket,
} from '../../kernel/udp-socket.ts';
import type { ThreadHost } from '../thread-host.ts';
import { canBind, canonical, infoOf, isLoopback, isWildcard } from './addresses.ts';

export type Lookup = (address: string, family: number, done: unknown) => void;

/** The flags of libuv's `bind`. */
const FLAGS = { ipv6Only: 1, reuseAddr: 4, reusePort: 64 } as const;
/** Linux's minimum sizes for socket buffers. */
const MIN_BYTES = { receive: 2304, send: 4608 } as const;

/** Use the real platform's errno values, since Node translates them back to error codes. */
const ERRORS = new Map(
  [...getSystemErrorMap()].map(([errno, [code, message]]) => [code, { errno, code, message }]),
);
const errnoOf = (code: string): number => ERRORS.get(code)!.errno;

export class UdpHandle implements UdpOwner {
  /** Set by Node once the socket is bound. */
  onmessage?: (length: number, handle: this, bytes?: Buffer, sender?: object) => void;
  /** False if Node binds the socket implicitly, in order to send. */
  isListener = true;
  readonly #host: ThreadHost;
  readonly #family: 4 | 6;
  readonly #lookup: Lookup;
  readonly #context: Context;
  /** Null until the handle is bound. As in libuv, setting most options fails before that. */
  #socket: UdpSocket | null = null;
  #hasRef = true;
  #isReceiving = false;

  constructor(host: ThreadHost, family: 4 | 6, lookup: Lookup) {
    this.#host = host;
    this.#family = family;
    this.#lookup = lookup;
    this.#context = new Context('UDPWRAP', host);
  }

  lookup(address: string | undefined, done: unknown): void {
    const lookup = this.#lookup;
    lookup(address || (this.#family === 4 ? '127.0.0.1' : '::1'), this.#family, done);
  }

  // --- binding and closing

  bind(given: string, port: unknown, flags: number): number {
    if (isIP(given) !== this.#family || this.#socket !== null) return errnoOf('EINVAL');
    const address = canonical(given);
    const isIPv6Only = (flags & FLAGS.ipv6Only) !== 0;
    if (isIPv6Only && isIP(address) === 4) return errnoOf('EINVAL');
    if (!canBind(this.#host, address) && !isBroadcast(address) && !isMulticast(address))
      return errnoOf('EADDRNOTAVAIL');

    const binding = {
      address,
      port: Number(port) & 0xffff,
      isIPv6Only,
      reusesAddress: (flags & FLAGS.reuseAddr) !== 0,
      reusesPort: (flags & FLAGS.reusePort) !== 0,
      isListener: this.isListener,
    };
    this.#socket = this.#host.udp.bind(binding, this);
    return this.#socket === null ? errnoOf('EADDRINUSE') : 0;
  }

  recvStart(): void {
    this.#isReceiving = true;
    this.#hold();
  }

  recvStop(): void {
    this.#isReceiving = false;
    this.#hold();
  }

  close(): void {
    if (this.#socket !== null) this.#host.udp.close(this.#socket);
  }

  ref(): void {
    this.#hasRef = true;
    this.#hold();
  }

  unref(): void {
    this.#hasRef = false;
    this.#hold();
  }

  hasRef(): boolean {
    return this.#hasRef;
  }

  #hold(): void {
    if (this.#socket === null) return;
    if (this.#hasRef && this.#isReceiving) this.#host.handles.add(this.#socket.binding);
    else this.#host.handles.delete(this.#socket.binding);
  }

  // --- addresses

  connect(given: string, port: number): number {
    if (isIP(given) !== this.#family) return errnoOf('EINVAL');
    const route = this.#host.udp.route(this.#socket!, canonical(given));
    if (typeof route === 'string') return errnoOf(route);
    this.#socket!.remote = { address: route.destination, port };
    return 0;
  }

  disconnect(): number {
    this.#socket!.remote = null;
    return 0;
  }

  getsockname(result: object): number {
    if (this.#socket === null) return errnoOf('EBADF');
    const { binding, remote } = this.#socket;
    const route = remote && this.#host.udp.route(this.#socket, remote.address);
    const address = route === null || typeof route === 'string' ? binding.address : route.source;
    Object.assign(result, this.#infoOf({ address, port: binding.port }));
    return 0;
  }

  getpeername(result: object): number {
    Object.assign(result, this.#infoOf(this.#socket!.remote!));
    return 0;
  }

  #infoOf(endpoint: Endpoint): object {
    return infoOf(endpoint, this.#family === 6);
  }

  // --- datagrams

  /**
   * Returns a negative errno or, as Node expects of a synchronous send, the bytes sent plus one.
   */
  send(
    _request: object,
    list: ArrayBufferView[],
    _count: number,
    port: unknown,
    given?: string,
  ): number {
    const socket = this.#socket!;
    if (typeof port === 'number' && isIP(given!) !== this.#family) return errnoOf('EINVAL');
    if ((typeof port === 'number') === (socket.remote !== null))
      return errnoOf(socket.remote === null ? 'EDESTADDRREQ' : 'EISCONN');
    const bytes = Buffer.concat(
      list.map(
        ({ buffer, byteOffset, byteLength }) => new Uint8Array(buffer, byteOffset, byteLength),
      ),
    );
    const to = socket.remote ?? { address: canonical(given!), port: port as number };
    const failure = this.#host.udp.send(socket, to, bytes);
    return failure === null ? bytes.length + 1 : errnoOf(failure);
  }

  /** Always 0, since the simulated kernel accepts every datagram at once. */
  getSendQueueSize(): number {
    return 0;
  }

  getSendQueueCount(): number {
    return 0;
  }

  onDatagram({ source, bytes }: Datagram): void {
    // As in Node, each message has an ArrayBuffer of its own.
    const copy = Buffer.from(new Uint8Array(bytes).buffer);
    this.#context.run(() => this.onmessage?.(copy.length, this, copy, this.#infoOf(source)));
  }

  onRefused(): void {
    this.#context.run(() => this.onmessage?.(errnoOf('ECONNREFUSED'), this));
  }

  // --- options

  #set(options: Partial<UdpSocket>): number {
    if (this.#socket === null) return errnoOf('EBADF');
    Object.assign(this.#socket, options);
    return 0;
  }

  setBroadcast(flag: number): number {
    return this.#set({ mayBroadcast: flag !== 0 });
  }

  /** Only validates the TTL. It has no effect, since there is no router between simulated hosts. */
  setTTL(ttl: number): number {
    return (ttl | 0) < 1 || (ttl | 0) > 255 ? errnoOf('EINVAL') : this.#set({});
  }

  setMulticastTTL(ttl: number): number {
    if ((ttl | 0) < -1 || (ttl | 0) > 255) return errnoOf('EINVAL');
    return this.#set({ multicastTtl: Math.abs(ttl | 0) });
  }

  setMulticastLoopback(flag: number): number {
    return this.#set({ loopsMulticast: flag !== 0 });
  }

  setMulticastInterface(address: string): number {
    if (isIP(address) === 0) return errnoOf('EINVAL');
    if (isIP(address) === 6) return this.#family === 6 ? this.#set({}) : errnoOf('ENOPROTOOPT');
    const device = this.#deviceAt(address);
    if (device === null && this.#socket !== null) return errnoOf('EADDRNOTAVAIL');
    return this.#set({ multicastDevice: isWildcard(address) ? null : device });
  }

  #deviceAt(address: string): Device | null {
    if (isLoopback(address) || address.endsWith('%lo')) return 'lo';
    return address === '0.0.0.0' || address === this.#host.address ? 'eth0' : null;
  }

  /**
   * Sets a buffer's size, or returns the current size if `size` is 0. On an error, writes the
   * details to `context` and returns undefined.
   */
  bufferSize(size: number, isReceive: boolean, context: object): number | undefined {
    const socket = this.#socket;
    if (socket === null || size >= 2 ** 31) {
      const syscall = `uv_${isReceive ? 'recv' : 'send'}_buffer_size`;
      Object.assign(context, ERRORS.get(size >= 2 ** 31 ? 'EINVAL' : 'EBADF'), { syscall });
      return undefined;
    }
    const kind = isReceive ? 'receive' : 'send';
    if (size === 0) return socket[`${kind}BufferBytes`];
    // Linux doubles the size, to leave room for its bookkeeping.
    socket[`${kind}BufferBytes`] = Math.max(MIN_BYTES[kind], 2 * Math.min(size, UDP_BUFFER_BYTES));
    return size;
  }

  // --- multicast groups

  addMembership(group: unknown, at: unknown): number {
    return this.#change('add', null, String(group), at);
  }

  dropMembership(group: unknown, at: unknown): number {
    return this.#change('drop', null, String(group), at);
  }

  addSourceSpecificMembership(source: string, group: string, at: unknown): number {
    return this.#change('add', source, group, at);
  }

  dropSourceSpecificMembership(source: string, group: string, at: unknown): number {
    return this.#change('drop', source, group, at);
  }

  #change(how: 'add' | 'drop', source: string | null, group: string, at: unknown): number {
    const family = isIP(group);
    const address = String(at ?? (family === 4 ? '0.0.0.0' : '::'));
    if (family === 0 || isIP(source ?? group) !== family) return errnoOf('EINVAL');
    if (this.#socket === null) {
      // Like libuv, bind the socket implicitly. A later explicit `bind` then fails.
      this.isListener = false;
      this.bind(this.#family === 4 ? '0.0.0.0' : '::', 0, FLAGS.reuseAddr);
    }
    if (family > this.#family) return errnoOf('ENOPROTOOPT');
    if (isIP(address) !== family || !isMulticast(canonical(group))) return errnoOf('EINVAL');
    const device = this.#deviceAt(address);
    if (device === null) return errnoOf(how === 'add' ? 'ENODEV' : 'EADDRNOTAVAIL');

    const changed = withMembership(this.#socket!.memberships, how, { group, device, source });
    return typeof changed === 'string' ? errnoOf(changed) : this.#set({ memberships: changed });
  }
}

/** Returns the new memberships of a socket, or the code of the error. */
function withMembership(
  all: readonly Membership[],
  how: 'add' | 'drop',
  wanted: Membership,
): readonly Membership[] | string {
  const ofGroup = all.filter(
    ({ group, device }) => group === wanted.group && device === wanted.device,
  );
  const same = ofGroup.filter(({ source }) => wanted.source === null || source === wanted.source);
  if (how === 'drop') {
    if (same.length > 0) return all.filter((one) => !same.includes(one));
    return ofGroup.length === 0 && wanted.source !== null ? 'EINVAL' : 'EADDRNOTAVAIL';
  }
  if (same.length > 0) return wanted.source === null ? 'EADDRINUSE' : 'EADDRNOTAVAIL';
  // A source-specific membership replaces an any-source membership of the same group.
  return [...all.filter((one) => one.source !== null || !ofGroup.includes(one)), wanted];
}
