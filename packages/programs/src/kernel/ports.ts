/** The addresses and ports on which a machine listens. */

/** The path of a Unix socket is an address with port 0. */
export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

export interface Binding extends Endpoint {
  /** Otherwise `::` stands for all IPv4 addresses, too. */
  readonly isIPv6Only?: boolean;
  /** Whether the server expects a TLS handshake. */
  readonly isTls?: boolean;
}

/** A machine's view of a `localhost` that all machines share. */
export interface Localhost {
  /**
   * Returns the only machine that has bound this loopback endpoint, or else the calling machine.
   */
  machineAt(protocol: 'tcp' | 'udp', endpoint: Endpoint): number;
  /**
   * Records a binding, so that this machine's own connections to that port stay local from now on.
   */
  onBind(protocol: 'tcp' | 'udp', binding: Binding): void;
  /**
   * Whether an ephemeral port is reserved for another machine. Machines must use different ports,
   * because only the port tells which machine a reply to `localhost` is for.
   */
  isReserved(port: number): boolean;
}

export const HTTP_PORT = 80;
export const HTTPS_PORT = 443;

/** The range of Linux. */
const FIRST_EPHEMERAL = 32_768;
const EPHEMERAL_PORTS = 28_232;

export const addressOf = (machine: number): string => `10.0.0.${machine}`;

/** The inverse of `addressOf`. Returns 0 for an address of another subnet. */
export const machineAt = (address: string): number =>
  Number(/^10\.0\.0\.(\d+)$/.exec(address)?.[1] ?? 0);

export const isLoopback = (address: string): boolean =>
  address === '::1' || address.startsWith('127.');
export const isWildcard = (address: string): boolean => address === '::' || address === '0.0.0.0';
export const isBroadcast = (address: string): boolean =>
  address === '255.255.255.255' || address === addressOf(255) || address === '127.255.255.255';
export const isMulticast = (address: string): boolean =>
  /^(22[4-9]\.|23\d\.|ff\w\w:)/.test(address);

export function covers({ address, isIPv6Only }: Binding, target: string): boolean {
  if (address === '::') return !isIPv6Only || target.includes(':');
  return address === target || (address === '0.0.0.0' && !target.includes(':'));
}

/** Whether two bindings of one port have an address in common. */
export const overlap = (one: Binding, other: Binding): boolean =>
  covers(one, other.address) || covers(other, one.address);

export class EphemeralPorts {
  readonly #localhost: Localhost | undefined;
  #turn: number;

  /** Each start of a machine uses other ephemeral ports. */
  constructor(boots: number, localhost: Localhost | undefined) {
    this.#localhost = localhost;
    this.#turn = (boots - 1) * 1000;
  }

  next(isBound: (port: number) => boolean): number {
    for (let tries = 1; ; tries += 1) {
      const port = FIRST_EPHEMERAL + (this.#turn % EPHEMERAL_PORTS);
      this.#turn += 1;
      const isTaken = this.#localhost?.isReserved(port) || isBound(port);
      if (!isTaken || tries === EPHEMERAL_PORTS) return port;
    }
  }
}

export class Ports<T extends Binding> {
  readonly #bound = new Map<number, T[]>();
  readonly #ephemeral: EphemeralPorts;

  constructor(boots: number, localhost: Localhost | undefined) {
    this.#ephemeral = new EphemeralPorts(boots, localhost);
  }

  isFree(wanted: Binding): boolean {
    return !this.#bound.get(wanted.port)?.some((one) => overlap(one, wanted));
  }

  /** Returns the function that unbinds, or null if the address is in use. */
  bind(binding: T): (() => void) | null {
    if (!this.isFree(binding)) return null;
    const { port } = binding;
    this.#bound.set(port, [...(this.#bound.get(port) ?? []), binding]);
    return () => {
      const others = this.#bound.get(port)?.filter((one) => one !== binding) ?? [];
      if (others.length === 0) this.#bound.delete(port);
      else this.#bound.set(port, others);
    };
  }

  find({ address, port }: Endpoint): T | undefined {
    return this.#bound.get(port)?.find((one) => covers(one, address));
  }

  /** Whether this port is bound, or else any. Unix sockets do not count. */
  has(port?: number): boolean {
    return port === undefined
      ? this.#bound.size > Number(this.#bound.has(0))
      : this.#bound.has(port);
  }

  /** Lists the bindings, except those of Unix sockets. */
  list(): T[] {
    return [...this.#bound.values()].flat().filter(({ port }) => port !== 0);
  }

  ephemeral(): number {
    return this.#ephemeral.next((port) => this.#bound.has(port));
  }

  clear(): void {
    this.#bound.clear();
  }
}
