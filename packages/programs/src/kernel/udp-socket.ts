/** One UDP socket of a machine: its address and options, and which datagrams it accepts. */
import { covers, type Endpoint } from './ports.ts';

/** Linux's default size for a socket's buffers, which is also the maximum that can be requested. */
export const UDP_BUFFER_BYTES = 212_992;
/** Linux counts about this much for each datagram in a buffer, besides its payload. */
const OVERHEAD_BYTES = 832;

/** The interfaces of a machine, as `os.networkInterfaces` names them. */
export type Device = 'lo' | 'eth0';

export interface Datagram {
  readonly type: 'Datagram';
  readonly source: Endpoint;
  readonly destination: Endpoint;
  readonly bytes: Uint8Array;
  /** Whether the sending socket is connected. Only connected sockets are told of a closed port. */
  readonly isConnected: boolean;
  /** True for an ICMP "port unreachable" reply, which says that the port `source` is closed. */
  readonly isRefusal: boolean;
}

export interface Membership {
  readonly group: string;
  readonly device: Device;
  /** The only sender to accept, or null to accept all. */
  readonly source: string | null;
}

/** The program's side of a socket. */
export interface UdpOwner {
  onDatagram(datagram: Datagram): void;
  onRefused(): void;
}

export interface UdpBinding extends Endpoint {
  readonly isIPv6Only: boolean;
  readonly reusesAddress: boolean;
  readonly reusesPort: boolean;
  /** False if the socket was bound implicitly, by sending. */
  readonly isListener: boolean;
}

export class UdpSocket {
  readonly binding: UdpBinding;
  readonly owner: UdpOwner;
  /** The remote endpoint, while the socket is connected. */
  remote: Endpoint | null = null;
  /** Whether an ICMP "port unreachable" has arrived and is not yet reported to the program. */
  isRefused = false;
  mayBroadcast = false;
  multicastDevice: Device | null = null;
  multicastTtl = 1;
  loopsMulticast = true;
  memberships: readonly Membership[] = [];
  receiveBufferBytes: number = UDP_BUFFER_BYTES;
  sendBufferBytes: number = UDP_BUFFER_BYTES;
  /** The datagrams that the program has not read. */
  readonly #unread: Datagram[] = [];
  #unreadBytes = 0;

  constructor(binding: UdpBinding, owner: UdpOwner) {
    this.binding = binding;
    this.owner = owner;
  }

  get isFull(): boolean {
    return this.#unreadBytes >= this.receiveBufferBytes;
  }

  /** Of the sockets that match a unicast datagram, the one with the highest rank gets it. */
  get rank(): number {
    const { address } = this.binding;
    const ofAddress = { '::': 0, '0.0.0.0': 1 }[address] ?? 4;
    return ofAddress + (this.remote === null ? 0 : 2);
  }

  matches({ source, destination }: Datagram): boolean {
    const { binding, remote } = this;
    if (binding.port !== destination.port || !covers(binding, destination.address)) return false;
    return remote === null || (remote.address === source.address && remote.port === source.port);
  }

  /**
   * Whether this socket's membership of the datagram's multicast group accepts the sender. Null if
   * the socket has not joined that group.
   */
  hasJoined({ source, destination }: Datagram, device: Device): boolean | null {
    const own = this.memberships.filter(
      (one) => one.group === destination.address && one.device === device,
    );
    if (own.length === 0) return null;
    return own.some((one) => one.source === null || one.source === source.address);
  }

  put(datagram: Datagram): void {
    this.#unread.push(datagram);
    this.#unreadBytes += datagram.bytes.length + OVERHEAD_BYTES;
  }

  take(): Datagram | undefined {
    const datagram = this.#unread.shift();
    if (datagram !== undefined) this.#unreadBytes -= datagram.bytes.length + OVERHEAD_BYTES;
    return datagram;
  }
}
