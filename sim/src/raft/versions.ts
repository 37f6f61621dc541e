/**
 * Members that support different feature levels. All run the current code, but read no entry above
 * their level, and as leaders write none. So members below the floor stand for the old release that
 * wrote the beginning of the log. Members know each other's levels from the moment they start.
 */

import type { Configuration, MemberId, Message } from '../../../packages/core/src/index.ts';
import { FLOOR_LEVEL, type MemberStopped } from '../../../packages/replica/src/index.ts';
import type { Micros } from '../time/clock.ts';
import type { SimMember } from './member.ts';
import type { World } from './world.ts';

/** The byte in an entry's envelope that contains the required feature level. */
const LEVEL_AT = 1;

export class Versions {
  readonly #world: Pick<World, 'note' | 'now'>;
  readonly #members: readonly SimMember[];
  /** When an entry first required each higher level, and the members in the configuration then. */
  readonly #raises: { level: number; at: Micros; counted: readonly MemberId[] }[] = [];

  constructor(world: Pick<World, 'note' | 'now'>, members: readonly SimMember[]) {
    this.#world = world;
    this.#members = members;
  }

  /** Exchanges versions between a member that has started and all running ones. */
  connect(member: SimMember): void {
    for (const other of this.#members) {
      if (other === member || other.replica === null) continue;
      introduce(member, other);
      introduce(other, member);
    }
  }

  disconnect({ id }: SimMember): void {
    for (const other of this.#members) {
      other.replica?.peerLeft(other.clock(), id);
      other.arm();
    }
  }

  noteProposals(message: Message, { members }: Configuration): void {
    if (message.type !== 'Propose') return;
    const level = Math.max(...message.proposals.map(({ data }) => data[LEVEL_AT]!));
    if (level <= (this.#raises.at(-1)?.level ?? 1)) return;
    this.#raises.push({ level, at: this.#world.now, counted: members.map(({ id }) => id) });
    this.#world.note('level:raised');
  }

  /**
   * Whether this member has an older version and could not hold the level back: it is below the
   * floor, or it arrived after the level was raised.
   */
  isOutdated(member: SimMember, { code }: MemberStopped): boolean {
    const raise = this.#raises.find(({ level }) => level > member.level);
    if (raise === undefined || code !== 'NEWER_FORMAT') return false;
    if (member.level < FLOOR_LEVEL) return true;
    return member.startedAt >= raise.at || !raise.counted.includes(member.id);
  }
}

function introduce(from: SimMember, to: SimMember): void {
  const about = from.replica!.peers.introduction(to.id);
  to.replica?.receive(to.clock(), from.incarnation, about);
  to.arm();
}
