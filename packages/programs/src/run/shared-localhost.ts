/** With `sharedLocalhost` in the config: leads a loopback port to the host that listens on it. */
import { type Binding, covers, type Endpoint, type Localhost } from '../kernel/ports.ts';
import type { Host } from './host.ts';

export class SharedLocalhost {
  readonly #hosts: () => readonly Host[];
  /** Where each port led last. A host that is down keeps its ports, so that its faults apply. */
  readonly #owners = new Map<string, number>();
  /** All that was ever bound, by host, protocol and port, and then by address. */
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
    // A host that restarts must not reach another's private port in place of its own.
    for (const binding of this.#bound.get(`${from} ${protocol} ${endpoint.port}`)?.values() ?? [])
      if (covers(binding, endpoint.address)) return from;

    const key = `${protocol} ${endpoint.address} ${endpoint.port}`;
    const [first, second] = this.#hosts().filter((host) => host[protocol].isBound(endpoint));
    if (second !== undefined) return from;
    if (first !== undefined) this.#owners.set(key, first.id);
    return this.#owners.get(key) ?? from;
  }
}
