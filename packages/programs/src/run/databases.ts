/**
 * The real servers of a run: which machine of each is the primary, and the names that lead there.
 */
import type { Database } from '../../../../sim/src/index.ts';
import type { Host } from './host.ts';
import type { Machine } from './machines.ts';
import type { ProgramWorld } from './world.ts';

export function databasesOf(
  world: ProgramWorld,
  machines: readonly Machine[],
): readonly Database[] {
  const names = new Set(machines.flatMap(({ server }) => server?.name ?? []));
  const hostsOf = (name: string): Host[] =>
    world.members.filter((_, position) => machines[position]?.server?.name === name);
  return [...names].map((name) => new ServerGroup(world, name, hostsOf(name)));
}

class ServerGroup implements Database {
  primary: Host;
  replica: Host | null;
  readonly #world: ProgramWorld;
  readonly #name: string;
  #hasFailedOver = false;

  /** `name` is the key in the config. */
  constructor(world: ProgramWorld, name: string, [primary, replica]: readonly Host[]) {
    this.#world = world;
    this.#name = name;
    this.primary = primary!;
    this.replica = replica ?? null;
    this.#assignRoles();
  }

  /**
   * Once in a run. A rebuilt replica begins far behind, and promoting it would lose writes that
   * even synchronous replication has acknowledged.
   */
  get canFailOver(): boolean {
    return !this.#hasFailedOver && this.replica?.server?.isFollowing === true;
  }

  failOver(): void {
    this.#hasFailedOver = true;
    this.#world.crash(this.primary, 'dropped');
    [this.primary, this.replica] = [this.replica!, this.primary];
    this.primary.server!.promote();
    this.#assignRoles();
  }

  #assignRoles(): void {
    this.#world.aliases.set(this.#name, this.primary);
    if (this.replica === null) return;
    this.#world.aliases.set(`${this.#name}-replica`, this.replica);
    this.replica.server!.follow(this.primary.address);
  }
}
