/** With `sharedLocalhost` in the config: leads a loopback port to the host that listens on it. */
import type { Endpoint, Localhost } from '../kernel/ports.ts';
import type { Host } from './host.ts';

export class SharedLocalhost {
  readonly #hosts: () => readonly Host[];
  /** Where each port led last. A host that is down keeps its ports, so that its faults apply. */
  readonly #owners = new Map<string, number>();

  constructor(hosts: () => readonly Host[]) {
    this.#hosts = hosts;
  }

  seenFrom(id: number): Localhost {
    return {
      machineAt: (protocol, endpoint) => this.#machineAt(id, protocol, endpoint),
      isReserved: (port) => port % this.#hosts().length !== id - 1,
    };
  }

  #machineAt(from: number, protocol: 'tcp' | 'udp', endpoint: Endpoint): number {
    const key = `${protocol} ${endpoint.address} ${endpoint.port}`;
    const [first, second] = this.#hosts().filter((host) => host[protocol].isBound(endpoint));
    if (second !== undefined) return from;
    if (first !== undefined) this.#owners.set(key, first.id);
    return this.#owners.get(key) ?? from;
  }
}
