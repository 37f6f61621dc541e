/** Explains the connections that never came about: a wrong name, address or port. */
import { HTTPS_PORT } from '../../kernel/ports.ts';
import { isLoopback } from '../../shims/net/addresses.ts';
import type { Host } from '../host.ts';
import type { ProgramWorld } from '../world.ts';

interface Attempt {
  readonly from: Host;
  /** Undefined if no machine has the address. */
  readonly to: Host | undefined;
  readonly address: string;
  readonly port: number;
}

const MAX_NOTES = 4;

export class FailedConnections {
  readonly #world: ProgramWorld;
  /** An attempt is replaced by null once a connection of its kind has been accepted. */
  readonly #attempts = new Map<string, Attempt | null>();

  constructor(world: ProgramWorld) {
    this.#world = world;
    world.tcpObservers.push((host, connection, activity) => {
      const { peer, port } = connection;
      if (activity.type === 'accepted') this.#attempts.set(`${peer} ${host.id} ${port}`, null);
      const isRefused = activity.type === 'failed' && activity.code === 'ECONNREFUSED';
      if (port === 0 || !(isRefused || peer === 0)) return;

      const key = `${host.id} ${peer} ${port}`;
      if (this.#attempts.has(key)) return;
      this.#attempts.set(key, { from: host, to: world.members[peer - 1], ...connection.remote });
    });
  }

  notes(): string[] {
    const names = this.#world.members.flatMap((host) =>
      [...host.unknownNames].map(
        (name) =>
          `${host.programName} looks up ${name}, but no program has that name. ${this.#advice(host)} Or add a stand-in to programs: '${name}': program('./stand-in.js').`,
      ),
    );
    const attempts = [...this.#attempts.values()].flatMap(
      (one) => (one && this.#explain(one)) ?? [],
    );
    return [...new Set([...attempts, ...names])].slice(0, MAX_NOTES);
  }

  #explain({ from, to, address, port }: Attempt): string | null {
    const start = `${from.programName} connects to`;
    if (to === undefined)
      return `${start} ${address}:${port}, which is outside the simulation. ${this.#advice(from, port)}`;
    if (to.tcp.listenerAt({ address, port }) !== undefined) return null;
    if (to === from) return this.#explainLoopback(from, address, port);

    const { bindings } = to.tcp;
    const binding = bindings.find((one) => one.port === port) ?? bindings[0];
    if (binding === undefined) return null;
    const name = to.programName;
    if (isLoopback(binding.address))
      return `${name} listens only on localhost:${binding.port}, which other hosts cannot reach. Let it listen on the address 0.0.0.0.`;

    const remedy =
      port !== HTTPS_PORT
        ? `Connect to ${name}:${binding.port}, or let it listen on port ${port}.`
        : to.hasDomainName
          ? 'Let it listen on port 80, which also serves https.'
          : `Use http://${name}:${binding.port}.`;
    return `${start} ${name}:${port}, but ${name} listens on ${describePorts(to)}. ${remedy}`;
  }

  #explainLoopback(from: Host, address: string, port: number): string | null {
    const { members, sharedLocalhost } = this.#world;
    const { length } = members.filter(({ tcp }) => tcp.isBound({ address, port }));
    const start = `${from.programName} connects to localhost:${port}, but`;
    const advice = this.#advice(from, port);
    if (sharedLocalhost === null) {
      const option = length === 1 ? ' Or add sharedLocalhost: true to the config.' : '';
      return `${start} each program has a host of its own. ${advice}${option}`;
    }
    // Exactly one host listens on the port now, so the address is right. The program just tried to
    // connect before that host was listening.
    if (length === 1) return null;
    return `${start} ${length === 0 ? 'no host listens' : 'several hosts listen'} there. ${advice}`;
  }

  /** Lists where the other programs listen: those on `port`, if there are any. */
  #advice(from: Host, port?: number): string {
    const all = this.#world.members
      .filter(({ programName }) => programName !== from.programName)
      .flatMap(({ programName, tcp }) => tcp.bindings.map((one) => `${programName}:${one.port}`));
    const matching = all.filter((one) => one.endsWith(`:${port}`));
    const shown = [...new Set(matching.length > 0 ? matching : all)].join(', ');
    return `Connect to the name that the other program has in the config${shown && ` (${shown})`}.`;
  }
}

export function describePorts({ tcp }: Host): string {
  const ports = [...new Set(tcp.bindings.map(({ port }) => port))];
  return ports.length === 0 ? 'no port' : `port ${ports.join(' and ')}`;
}
