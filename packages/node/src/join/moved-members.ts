/**
 * Corrects addresses and names of members in the log. A member that starts with another address
 * tells its peers, and the leader records it, so that clients, new members and later starts find it
 * there.
 */
import type { Configuration, Member, MemberChange, MemberId } from 'seedraft/core';
import type { ProcessFacts } from 'seedraft/replica';
import { isWildcard } from '../net/address.ts';
import type { Cancel, HostClock } from '../runtime/clock.ts';

/** Facts about one member that the log may lack. */
export interface Seen {
  /** Its current address, if the one in the log no longer leads to it; otherwise ''. */
  readonly movedTo: string;
  readonly facts: Facts;
}

/**
 * Settings of a member that differ from the log at its start; '' if they do not. If `peerAddress`
 * is given, the client address counts only after the member has moved.
 */
export type Facts = Pick<ProcessFacts, 'name' | 'peerAddress' | 'clientAddress'>;

/** The changes that correct the log; none while members are being changed. */
export function corrections(
  { members, outgoing }: Configuration,
  seen: (id: MemberId) => Seen | undefined,
): readonly MemberChange[] {
  if (outgoing !== null) return [];
  return members.flatMap((member) => {
    const known = seen(member.id);
    const change = known === undefined ? {} : differences(member, known);
    if (Object.keys(change).length === 0) return [];
    return [{ type: 'update', member: { ...member, ...change } } as const];
  });
}

function differences(member: Member, { movedTo, facts }: Seen): Partial<Member> {
  const { name, clientAddress } = facts;
  const isCertain = movedTo !== '' || facts.peerAddress === '';
  const isClients = isCertain && clientAddress !== '' && !isWildcard(clientAddress);
  return {
    ...(name !== '' && name !== member.name && { name }),
    ...(movedTo !== '' && movedTo !== member.peerAddress && { peerAddress: movedTo }),
    ...(isClients && clientAddress !== member.clientAddress && { clientAddress }),
  };
}

const LOOK_EVERY_MS = 500;

export interface Corrected {
  /** Null if this member is not the leader. */
  configuration(): Configuration | null;
  seen(id: MemberId): Seen | undefined;
  /** Resolves when the change was committed or refused. */
  change(changes: readonly MemberChange[]): Promise<unknown>;
}

/**
 * While this member leads, checks at intervals whether something must be corrected. Returns a
 * function that ends this.
 */
export function keepCorrect(clock: HostClock, { configuration, seen, change }: Corrected): Cancel {
  let isOver = false;
  let cancel: Cancel = () => {};
  const look = async (): Promise<void> => {
    const current = configuration();
    const changes = current === null ? [] : corrections(current, seen);
    if (changes.length > 0) await change(changes);
    if (!isOver) later();
  };
  const later = (): void => {
    cancel = clock.after(LOOK_EVERY_MS, () => void look());
  };
  later();
  return () => {
    isOver = true;
    cancel();
  };
}
