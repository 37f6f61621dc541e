/**
 * Routes the datagrams of a machine, as Linux does. All machines are in one subnet, so a broadcast
 * or multicast takes the link to each of them, and meets the faults of each link separately.
 */
import type { UdpActivity } from './activity.ts';
import type { Backlog } from './backlog.ts';
import {
  addressOf,
  covers,
  type Endpoint,
  EphemeralPorts,
  isBroadcast,
  isLoopback,
  isMulticast,
  isWildcard,
  type Localhost,
  machineAt,
  overlap,
} from './ports.ts';
import type { Timers } from './timers.ts';
import {
  type Datagram,
  type Device,
  type UdpBinding,
  type UdpOwner,
  UdpSocket,
} from './udp-socket.ts';

const MAX_BYTES = { ipv4: 65_507, ipv6: 65_527 } as const;
const NOTHING = new Uint8Array(0);
/** The multicast group to which every host belongs. */
const ALL_HOSTS = '224.0.0.1';

type RouteError = 'EACCES' | 'EINVAL' | 'ENETUNREACH';
type SendError = RouteError | 'ECONNREFUSED' | 'EMSGSIZE';

/** The UDP system calls that are available to a simulated thread. */
export interface UdpCalls {
  /** Port 0 stands for any free one. Returns null if the address is in use. */
  bind(wanted: UdpBinding, owner: UdpOwner): UdpSocket | null;
  close(socket: UdpSocket): void;
  route(socket: UdpSocket, address: string): Route | RouteError;
  /** Returns an error, or null if the datagram was sent. */
  send(socket: UdpSocket, to: Endpoint, bytes: Uint8Array): SendError | null;
}

/** The host's interface for its UDP stack. */
export interface UdpHost {
  readonly id: number;
  /** The host's timers, which continue when the program has died. */
  readonly timers: Timers;
  /** All calls of the program's code go through this. */
  readonly backlog: Backlog;
  readonly localhost: Localhost | undefined;
  /** The number of machines in the network. */
  machines(): number;
  send(to: number, datagram: Datagram): void;
  report(datagram: Datagram, activity: UdpActivity): void;
}

interface Route {
  readonly source: string;
  readonly destination: string;
  /** The ids of the receiving hosts. 0 stands for an address that no host has. */
  readonly machines: readonly number[];
}

/** All UDP sockets of one host, from its start until it loses its power. */
export class UdpStack {
  readonly #host: UdpHost;
  readonly #ephemeral: EphemeralPorts;
  /** The open sockets, in the order in which they were bound. */
  readonly #sockets = new Set<UdpSocket>();

  constructor(host: UdpHost, boots: number) {
    this.#host = host;
    this.#ephemeral = new EphemeralPorts(boots, host.localhost);
  }

  #bind(wanted: UdpBinding, owner: UdpOwner): UdpSocket | null {
    const others = [...this.#sockets].map(({ binding }) => binding);
    const port = wanted.port || this.#ephemeral.next((one) => others.some((at) => at.port === one));
    const isInTheWay = (other: UdpBinding): boolean =>
      other.port === port &&
      overlap(other, wanted) &&
      !(other.reusesAddress && wanted.reusesAddress) &&
      !(other.reusesPort && wanted.reusesPort);
    if (others.some(isInTheWay)) return null;

    const socket = new UdpSocket({ ...wanted, port }, owner);
    this.#sockets.add(socket);
    this.#host.localhost?.onBind('udp', socket.binding);
    return socket;
  }

  #close(socket: UdpSocket): void {
    this.#sockets.delete(socket);
    for (let unread = socket.take(); unread !== undefined; unread = socket.take())
      this.#host.report(unread, { type: 'unwanted' });
  }

  /** Returns a thread's view of this stack, whose sockets close when the thread ends. */
  scopedTo(thread: { onEnd(release: () => void): void }): UdpCalls {
    const own = new Set<UdpSocket>();
    thread.onEnd(() => {
      for (const socket of own) this.#close(socket);
    });
    return {
      bind: (wanted, owner) => {
        const socket = this.#bind(wanted, owner);
        if (socket !== null) own.add(socket);
        return socket;
      },
      close: (socket) => {
        own.delete(socket);
        this.#close(socket);
      },
      route: (socket, address) => this.#route(socket, address),
      send: (socket, to, bytes) => this.#send(socket, to, bytes),
    };
  }

  /** Whether a program listens for datagrams on `port`, or on any port if none is given. */
  listens(port?: number): boolean {
    for (const { binding } of this.#sockets)
      if (binding.isListener && (port ?? binding.port) === binding.port) return true;
    return false;
  }

  isBound({ address, port }: Endpoint): boolean {
    for (const { binding } of this.#sockets)
      if (binding.port === port && covers(binding, address)) return true;
    return false;
  }

  // --- sending

  #route(socket: UdpSocket, address: string): Route | RouteError {
    const { id } = this.#host;
    const own = addressOf(id);
    const bound = socket.binding.address;
    const isUnicast = !isWildcard(bound) && !isBroadcast(bound) && !isMulticast(bound);
    const from = (usual: string): string => (isUnicast ? bound : usual);

    if (address.includes(':')) {
      if (!isWildcard(address) && !isLoopback(address)) return 'ENETUNREACH';
      return bound === '::' || bound === '::1'
        ? { source: '::1', destination: '::1', machines: [id] }
        : 'ENETUNREACH';
    }
    if (bound === '::1' || socket.binding.isIPv6Only) return 'ENETUNREACH';
    if (isBroadcast(address) && !socket.mayBroadcast) return 'EACCES';

    const destination = isWildcard(address) ? from('127.0.0.1') : address;
    const device = socket.multicastDevice ?? (isLoopback(bound) ? 'lo' : 'eth0');
    const staysOnLoopback = isMulticast(destination)
      ? device === 'lo'
      : isLoopback(destination) || (destination === '255.255.255.255' && isLoopback(bound));
    if (staysOnLoopback) return { source: from('127.0.0.1'), destination, machines: [id] };
    if (destination === own) return { source: from(own), destination, machines: [id] };
    if (isLoopback(bound)) return 'EINVAL';
    return { source: own, destination, machines: this.#receiversOf(socket, destination) };
  }

  #receiversOf({ loopsMulticast, multicastTtl }: UdpSocket, address: string): readonly number[] {
    const count = this.#host.machines();
    if (!isBroadcast(address) && !isMulticast(address)) {
      const machine = machineAt(address);
      return [machine <= count ? machine : 0];
    }
    const all = Array.from({ length: count }, (_, at) => at + 1);
    if (isBroadcast(address)) return all;
    return all.filter((id) => (id === this.#host.id ? loopsMulticast : multicastTtl > 0));
  }

  #send(socket: UdpSocket, { address, port }: Endpoint, bytes: Uint8Array): SendError | null {
    const route = this.#route(socket, address);
    if (typeof route === 'string') return route;
    if (bytes.length > MAX_BYTES[address.includes(':') ? 'ipv6' : 'ipv4']) return 'EMSGSIZE';
    if (socket.isRefused) {
      socket.isRefused = false;
      return 'ECONNREFUSED';
    }

    const source = { address: route.source, port: socket.binding.port };
    const destination = { address: route.destination, port };
    const isConnected = socket.remote !== null;
    const localhost = isLoopback(destination.address) ? this.#host.localhost : undefined;
    for (const to of localhost ? [localhost.machineAt('udp', destination)] : route.machines) {
      // Each receiver gets its own object, since observers track a delivery by object identity.
      const datagram: Datagram = {
        type: 'Datagram',
        source,
        destination,
        bytes,
        isConnected,
        isRefusal: false,
      };
      this.#host.report(datagram, { type: 'sent', to });
      this.#host.send(to, datagram);
    }
    return null;
  }

  // --- receiving

  /** The sockets that would get this datagram now. */
  socketsFor(datagram: Datagram): readonly UdpSocket[] {
    const { source, destination } = datagram;
    const all = [...this.#sockets];
    const matching = all.filter((socket) => socket.matches(datagram));
    if (isBroadcast(destination.address)) return matching;

    if (isMulticast(destination.address)) {
      // As in Linux, once one socket of a host joins a multicast group, the host's other matching
      // sockets receive the group's datagrams too.
      const device: Device = isLoopback(source.address) ? 'lo' : 'eth0';
      const isJoined =
        destination.address === ALL_HOSTS || all.some((one) => one.hasJoined(datagram, device));
      return isJoined ? matching.filter((one) => one.hasJoined(datagram, device) !== false) : [];
    }

    const rank = Math.max(...matching.map((socket) => socket.rank));
    const best = matching.filter((socket) => socket.rank === rank);
    if (best.at(-1)?.binding.reusesPort !== true) return best.slice(-1);
    return [best[(source.port + machineAt(source.address)) % best.length]!];
  }

  receive(from: number, datagram: Datagram): void {
    const { backlog, timers } = this.#host;
    const sockets = this.socketsFor(datagram);
    if (datagram.isRefusal) {
      if (sockets[0]?.remote) this.#onRefused(sockets[0]);
      return;
    }
    if (sockets.length === 0) {
      this.#host.report(datagram, { type: 'unwanted' });
      this.#refuse(from, datagram);
      return;
    }

    // Code takes no simulated time, so a receive buffer can overflow only while the program hangs.
    const takers = sockets.filter((socket) => !(backlog.isHanging && socket.isFull));
    if (takers.length === 0) this.#host.report(datagram, { type: 'overflowed' });
    let isReported = false;
    const read = (socket: UdpSocket): void =>
      backlog.call(() => {
        const next = socket.take();
        if (next === undefined) return;
        if (!isReported) this.#host.report(datagram, { type: 'read' });
        isReported = true;
        socket.owner.onDatagram(next);
      });

    for (const socket of takers) socket.put(datagram);
    // Deliver to each socket in its own task, so that microtasks run between the callbacks.
    for (const socket of takers.slice(1))
      timers.setImmediate(() => this.#sockets.has(socket) && read(socket));
    if (takers.length > 0) read(takers[0]!);
  }

  #refuse(to: number, { source, destination, isConnected }: Datagram): void {
    if (!isConnected || isBroadcast(destination.address) || isMulticast(destination.address))
      return;
    this.#host.send(to, {
      type: 'Datagram',
      source: destination,
      destination: source,
      bytes: NOTHING,
      isConnected: false,
      isRefusal: true,
    });
  }

  /** Reports a closed remote port to the program by an event, unless a `send` reports it first. */
  #onRefused(socket: UdpSocket): void {
    socket.isRefused = true;
    this.#host.backlog.call(() => {
      if (!socket.isRefused || !this.#sockets.has(socket)) return;
      socket.isRefused = false;
      socket.owner.onRefused();
    });
  }
}
