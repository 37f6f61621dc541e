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

export const HTTP_PORT = 80;
export const HTTPS_PORT = 443;

/** The range of Linux. */
const FIRST_EPHEMERAL = 32_768;
const EPHEMERAL_PORTS = 28_232;

export const addressOf = (machine: number): string => `10.0.0.${machine}`;

function covers({ address, isIPv6Only }: Binding, target: string): boolean {
  if (address === '::') return !isIPv6Only || target.includes(':');
  return address === target || (address === '0.0.0.0' && !target.includes(':'));
}

export class Ports<T extends Binding> {
  readonly #bound = new Map<number, T[]>();
  #turn: number;

  /** Each start of a machine uses other ephemeral ports. */
  constructor(boots: number) {
    this.#turn = (boots - 1) * 1000;
  }

  isFree(wanted: Binding): boolean {
    const overlaps = (one: T): boolean =>
      covers(one, wanted.address) || covers(wanted, one.address);
    return !this.#bound.get(wanted.port)?.some(overlaps);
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
    for (let tries = 1; ; tries += 1) {
      const port = FIRST_EPHEMERAL + (this.#turn % EPHEMERAL_PORTS);
      this.#turn += 1;
      if (!this.#bound.has(port) || tries === EPHEMERAL_PORTS) return port;
    }
  }

  clear(): void {
    this.#bound.clear();
  }
}
