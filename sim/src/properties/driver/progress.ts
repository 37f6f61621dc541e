/**
 * Once the faults are over, a group must get a leader, and all its members must apply that leader's
 * log. If they do not, this finds the duty that a driver has left undone.
 */
import type { Index } from '../../../../packages/core/src/index.ts';
import type { CheckId } from '../../violations/checks.ts';
import { msg, ref, type Text } from '../../violations/text.ts';
import type { DrivenMember } from './driven-member.ts';

export type Neglect = readonly [duty: CheckId, what: Text];

/** A core whose deadline has not moved for this long, in µs, gets no ticks. */
const TICKLESS = 60_000_000;

export class Progress {
  /** The members must apply this much. It is fixed, since a program may go on proposing. */
  #target: Index | null = null;
  readonly #deadlines = new Map<
    DrivenMember,
    { readonly deadline: number; readonly since: number }
  >();

  /** Returns null once the group works. Call this after each event. */
  check(running: readonly DrivenMember[], now: number): Neglect | null {
    const leaders = running.filter(({ raft }) => raft!.role === 'leader');
    const [leader] = leaders.sort((one, other) => other.raft!.currentTerm - one.raft!.currentTerm);
    const ids = leader?.raft?.configuration.members.map(({ id }) => id);
    const members = running.filter(({ id }) => ids?.includes(id) ?? true);
    if (leader !== undefined)
      this.#target = Math.min(this.#target ?? Infinity, leader.raft!.log.lastIndex);

    const waiting = members.find((one) => leader === undefined || this.#isBehind(one));
    if (waiting === undefined) return null;
    const neglects = [waiting, ...members].map(
      (one) => this.#missedTick(one, now) ?? neglectOf(one),
    );
    const what =
      leader === undefined
        ? msg`${waiting} still has no leader`
        : msg`${waiting} has committed only ${ref.index(waiting.raft!.commitIndex)} of the ${this.#target!} entries of its leader ${leader}`;
    return neglects.find((one) => one !== null) ?? ['DRIVER.send', what];
  }

  #isBehind(member: DrivenMember): boolean {
    return member.raft!.lastApplied < this.#target! || member.hasFailed || owesSnapshot(member);
  }

  #missedTick(member: DrivenMember, now: number): Neglect | null {
    const { deadline } = member.raft!;
    if (this.#deadlines.get(member)?.deadline !== deadline)
      this.#deadlines.set(member, { deadline, since: now });
    const isMissed = deadline !== Infinity && now - this.#deadlines.get(member)!.since >= TICKLESS;
    return isMissed
      ? [
          'DRIVER.tick',
          msg`${member} has not passed a Tick to step(), although the core's deadline of ${deadline} ms is over`,
        ]
      : null;
  }
}

const owesSnapshot = ({ needsSnapshot, raft }: DrivenMember): boolean =>
  needsSnapshot && raft!.lastApplied > (raft!.snapshot?.lastIncludedIndex ?? 0);

function neglectOf(member: DrivenMember): Neglect | null {
  const { issued, persisted, incoming } = member;
  const { lastApplied, deliveredIndex } = member.raft!;
  if (member.hasFailed)
    return [
      'DRIVER.failure',
      msg`${member} has passed PersistFailed to step(), but has not restarted its core from storage`,
    ];
  if (persisted < issued)
    return [
      'DRIVER.persist',
      msg`${member} has not passed Persisted to step() for its write ${persisted + 1}`,
    ];
  if (lastApplied < deliveredIndex)
    return [
      'DRIVER.apply',
      msg`${member} has not passed Applied to step() for index ${ref.index(deliveredIndex)}`,
    ];
  if (incoming !== null && (incoming.stored < incoming.handed || incoming.stored === incoming.size))
    return [
      'DRIVER.persist',
      msg`${member} has not passed SnapshotStored${incoming.handed === incoming.size ? ' with complete' : ''} to step() for ${incoming.handed} bytes of a snapshot`,
    ];
  return owesSnapshot(member)
    ? [
        'DRIVER.compact',
        msg`${member} has not passed Compact to step() after the event SnapshotNeeded`,
      ]
    : null;
}
