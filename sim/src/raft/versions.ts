/**
 * Members of an older version beside new ones. An older member runs the current code, but reads no
 * entry above its feature level, and only sends and reads what version 1 of the peer protocol
 * contains: no lease promise, no introduction. Members know each other's versions from the moment
 * they start.
 */

import type { Configuration, MemberId, Message } from 'seedraft/core';
import {
  aboutOldMember,
  HIGHEST_LEVEL,
  type MemberMessage,
  type MemberStopped,
} from 'seedraft/replica';
import { decodePeer, encodePeer, MAX_PAYLOAD_BYTES } from 'seedraft/wire';
import type { Micros } from '../time/clock.ts';
import type { SimMember } from './member.ts';
import type { World } from './world.ts';

/** The byte in an entry's envelope that contains the required feature level. */
const LEVEL_AT = 1;

export class Versions {
  readonly #world: Pick<World, 'note' | 'now'>;
  readonly #members: readonly SimMember[];
  /** The time when the first entry was proposed that requires a higher level. */
  #raisedAt: Micros = Infinity;
  /** The members in the configuration at that time. */
  #counted: readonly MemberId[] = [];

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
    if (this.#raisedAt < Infinity || message.type !== 'Propose') return;
    if (!message.proposals.some(({ data }) => data[LEVEL_AT]! > 1)) return;
    this.#raisedAt = this.#world.now;
    this.#counted = members.map(({ id }) => id);
    this.#world.note('level:raised');
  }

  /**
   * Whether this member has an older version and arrived after the level was raised. Had it been
   * running before, it would have held the level back.
   */
  isOutdated(member: SimMember, { code }: MemberStopped): boolean {
    const isLate = member.startedAt >= this.#raisedAt || !this.#counted.includes(member.id);
    return member.level < HIGHEST_LEVEL && isLate && code === 'NEWER_FORMAT';
  }
}

function introduce(from: SimMember, to: SimMember): void {
  const isOld = Math.min(from.level, to.level) < HIGHEST_LEVEL;
  const about = isOld
    ? aboutOldMember(from.id, to.id, '')
    : from.replica!.peers.introduction(to.id);
  to.replica?.receive(to.clock(), from.incarnation, about);
  to.arm();
}

/** Returns the parts of a message that an older version of the protocol can transmit. */
export function throughOldWire(message: MemberMessage): MemberMessage {
  const read = decodePeer(encodePeer(message, 1), MAX_PAYLOAD_BYTES, 1);
  if (!read.ok) throw new Error(`version 1 of the protocol cannot say this: ${read.reason}`);
  return read.message;
}
