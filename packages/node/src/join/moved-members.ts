/**
 * Corrects members' addresses and names in the log. A member that starts with a new address
 * announces it to its peers, and the leader records it, so that clients, new members and later
 * starts find it.
 */
import type { Configuration, Member, MemberChange, MemberId } from '../../../core/src/index.ts';
import type { ProcessFacts } from '../../../replica/src/index.ts';
import { isWildcard } from '../net/address.ts';
import type { Cancel, HostClock } from '../runtime/clock.ts';

/** What is known about one member that the log may lack. */
export interface Observation {
  /** The member's current address if the logged one no longer reaches it, and '' otherwise. */
  readonly movedTo: string;
  readonly facts: Facts;
}

/**
 * The settings of a member that differed from the log when it started; unchanged ones are ''. If
 * `peerAddress` is set, the client address counts only once the member is known to have moved.
 */
export type Facts = Pick<ProcessFacts, 'name' | 'peerAddress' | 'clientAddress'>;

/** Returns the changes that correct the log. There are none during a joint configuration. */
export function corrections(
  { members, outgoing }: Configuration,
  observe: (id: MemberId) => Observation | undefined,
): readonly MemberChange[] {
  if (outgoing !== null) return [];
  return members.flatMap((member) => {
    const known = observe(member.id);
    const change = known === undefined ? {} : differences(member, known);
    if (Object.keys(change).length === 0) return [];
    return [{ type: 'update', member: { ...member, ...change } } as const];
  });
}

function differences(member: Member, { movedTo, facts }: Observation): Partial<Member> {
  const { name, clientAddress } = facts;
  const isCertain = movedTo !== '' || facts.peerAddress === '';
  const isUsable = isCertain && clientAddress !== '' && !isWildcard(clientAddress);
  return {
    ...(name !== '' && name !== member.name && { name }),
    ...(movedTo !== '' && movedTo !== member.peerAddress && { peerAddress: movedTo }),
    ...(isUsable && clientAddress !== member.clientAddress && { clientAddress }),
  };
}

/**
 * Returns a no-op membership change. Its log entry tells all members each other's incarnations (the
 * random ids of their data directories). The cluster's first leader usually proposes a change when
 * it learns these ids. But after a restart it already has them from its disk, and so finds nothing
 * to change.
 */
function firstRecord({ members }: Configuration): readonly MemberChange[] {
  const isBound = members.length > 1 && members.every(({ incarnation }) => incarnation !== '');
  return isBound ? [{ type: 'update', member: members[0]! }] : [];
}

const CHECK_INTERVAL_MS = 500;

export interface CorrectionContext {
  /** Returns the configuration while this member leads, and null otherwise. */
  configuration(): Configuration | null;
  /** Whether the configuration is still the bootstrap configuration, which is in no log entry. */
  isUnrecorded(): boolean;
  observe(id: MemberId): Observation | undefined;
  /** Resolves when the change was committed or refused. */
  change(changes: readonly MemberChange[]): Promise<unknown>;
}

/** Periodically corrects the log while this member leads. Returns a function that stops this. */
export function startCorrections(
  clock: HostClock,
  { configuration, isUnrecorded, observe: seen, change }: CorrectionContext,
): Cancel {
  let isOver = false;
  let cancel: Cancel;
  const check = async (): Promise<void> => {
    const current = configuration();
    let changes = current === null ? [] : corrections(current, seen);
    if (current !== null && changes.length === 0 && isUnrecorded()) changes = firstRecord(current);
    if (changes.length > 0) await change(changes);
    if (!isOver) later();
  };
  const later = (): void => {
    cancel = clock.after(CHECK_INTERVAL_MS, () => void check());
  };
  later();
  return () => {
    isOver = true;
    cancel();
  };
}
