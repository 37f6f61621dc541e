/**
 * What the rules of a protocol see. Fields are computed when they are read, and are own properties,
 * so that a rule may spread or print a view.
 *
 * All views share their getters. V8 allocates the getters of an object literal in its old
 * generation, where they would keep a finished run in memory until a full garbage collection.
 */

import type { SimProtocolMember } from './member.ts';
import type { ProtocolMemberView, ProtocolView } from './protocol.ts';

export interface ViewedWorld {
  readonly now: number;
  readonly members: readonly SimProtocolMember[];
  statusOf(member: SimProtocolMember): ProtocolMemberView['status'];
}

/** Returns the getters of a class, for `Object.defineProperties`. */
function gettersOf({ prototype }: { readonly prototype: object }): PropertyDescriptorMap {
  const all = Object.entries(Object.getOwnPropertyDescriptors(prototype));
  return Object.fromEntries(
    all.filter(([, { get }]) => get).map(([name, one]) => [name, { ...one, enumerable: true }]),
  );
}

class MemberView implements ProtocolMemberView {
  readonly name: string;
  readonly role: string | null;
  readonly #member: SimProtocolMember;
  readonly #world: ViewedWorld;

  constructor(member: SimProtocolMember, world: ViewedWorld) {
    this.name = member.name;
    this.role = member.role;
    this.#member = member;
    this.#world = world;
    Object.defineProperties(this, MEMBER_GETTERS);
  }

  get status(): ProtocolMemberView['status'] {
    return this.#world.statusOf(this.#member);
  }
  get state(): unknown {
    return this.#member.instance?.state() ?? null;
  }
  get records(): ProtocolMemberView['records'] {
    return this.#member.disk.records;
  }

  hasLostRecords(): boolean {
    return this.#member.disk.hasLostRecords;
  }
}

export class ClusterView implements ProtocolView {
  readonly members: readonly ProtocolMemberView[];
  readonly #world: ViewedWorld;

  constructor(world: ViewedWorld) {
    this.#world = world;
    this.members = world.members.map((member) => new MemberView(member, world));
    Object.defineProperties(this, CLUSTER_GETTERS);
  }

  get now(): number {
    return this.#world.now;
  }
}

const MEMBER_GETTERS = gettersOf(MemberView);
const CLUSTER_GETTERS = gettersOf(ClusterView);
