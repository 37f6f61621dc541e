/** Implements `sharedLocalhost`: routes a loopback port to the host that listens on it. */
import { type Binding, covers, type Endpoint, type Localhost } from '../kernel/ports.ts';
import type { Host } from './host.ts';

export class SharedLocalhost {
  readonly #hosts: () => readonly Host[];
  /**
   * The host that each port was last routed to. A host keeps its ports while it is down, so that
   * connections to them fail.
   */
  readonly #owners = new Map<string, number>();
  /** Every binding so far, keyed by host, protocol and port, and then by address. */
  readonly #bound = new Map<string, Map<string, Binding>>();

  constructor(hosts: () => readonly Host[]) {
    this.#hosts = hosts;
  }

  seenFrom(id: number): Localhost {
    return {
      machineAt: (protocol, endpoint) => this.#machineAt(id, protocol, endpoint),
      onBind: (protocol, { address, port, isIPv6Only = false }) => {
        const key = `${id} ${protocol} ${port}`;
        const bindings = this.#bound.get(key) ?? new Map<string, Binding>();
        this.#bound.set(key, bindings.set(address, { address, port, isIPv6Only }));
      },
      isReserved: (port) => port % this.#hosts().length !== id - 1,
    };
  }

  #machineAt(from: number, protocol: 'tcp' | 'udp', endpoint: Endpoint): number {
    // A port that this host has ever bound stays local. Otherwise, during a restart, the host would
    // reach another host's port of the same number.
    for (const binding of this.#bound.get(`${from} ${protocol} ${endpoint.port}`)?.values() ?? [])
      if (covers(binding, endpoint.address)) return from;

    const key = `${protocol} ${endpoint.address} ${endpoint.port}`;
    const [first, second] = this.#hosts().filter((host) => host[protocol].isBound(endpoint));
    if (second !== undefined) return from;
    if (first !== undefined) this.#owners.set(key, first.id);
    return this.#owners.get(key) ?? from;
  }
}
