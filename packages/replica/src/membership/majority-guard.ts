/**
 * Refuses a change of members after which the voters that can store entries are no majority. Raft
 * allows such a change, but it could never be committed, and neither could anything after it.
 *
 * A follower counts once it has answered after the request arrived, and has stored the log as it
 * was then. So the guard holds a request for about one heartbeat, and a new leader needs no
 * knowledge of earlier terms.
 */
import {
  type Configuration,
  type FollowerStatus,
  type Index,
  type MemberChange,
  type MemberId,
  memberOf,
} from '../../../core/src/index.ts';
import type { ClientReply } from '../contract/request.ts';
import type { Member } from '../member.ts';

/** How many of the shortest election timeouts a follower gets to answer. */
const WAITED_TIMEOUTS = 3;
/** Calls time out after 5 s or more, so beyond this many ms it gets only one. */
const LONG_WAIT_MS = 3000;

/** The refusal, or null if the change may be proposed. */
type Verdict = ClientReply | null;

interface HeldChange {
  readonly changes: readonly MemberChange[];
  readonly since: number;
  readonly lastIndex: Index;
  readonly onVerdict: (verdict: Verdict) => void;
}

type Health = 'stores' | 'unknown' | 'is silent' | 'does not store entries, or is far behind';

export class MajorityGuard {
  readonly #member: Member;
  readonly #wait: number;
  readonly #held: HeldChange[] = [];
  dueAt: number = Infinity;

  constructor(member: Member) {
    this.#member = member;
    const { electionTimeoutMin: timeout } = member.config;
    this.#wait = Math.max(timeout, Math.min(WAITED_TIMEOUTS * timeout, LONG_WAIT_MS));
  }

  /** Calls `onVerdict` once, and at once unless it must wait for a follower. */
  check(at: number, changes: readonly MemberChange[], onVerdict: HeldChange['onVerdict']): void {
    const { lastIndex } = this.#member.raft.log;
    this.#decide(at, { changes, since: at, lastIndex, onVerdict });
  }

  /** Call this after the core's tick, since the core measures silence up to its last input. */
  runDue(at: number): void {
    if (at < this.dueAt) return;
    this.dueAt = Infinity;
    for (const held of this.#held.splice(0)) this.#decide(at, held);
  }

  #decide(at: number, held: HeldChange): void {
    const verdict = this.#judge(at, held);
    if (verdict !== 'wait') {
      held.onVerdict(verdict);
      return;
    }
    this.#held.push(held);
    this.dueAt = Math.min(this.dueAt, at + Math.ceil(this.#member.config.heartbeatInterval / 4));
  }

  #judge(at: number, held: HeldChange): Verdict | 'wait' {
    const { raft, id: own, isLeader } = this.#member;
    const { configuration } = raft;
    const before = configuration.members.flatMap(({ id, role }) => (role === 'voter' ? id : []));
    const after = votersAfter(configuration, before, held.changes);
    // The core refuses these, with a more exact code.
    if (!isLeader || after === null || after.length === 0) return null;

    const { followers } = raft.status();
    const follower = (id: MemberId) => followers.find((one) => one.id === id);
    const health = (id: MemberId): Health =>
      id === own ? 'stores' : this.#health(at, held, follower(id));
    const stores = (id: MemberId): boolean => health(id) === 'stores';
    const fails = (id: MemberId): boolean => !stores(id) && health(id) !== 'unknown';
    const isMajority = (ids: readonly MemberId[]): boolean => 2 * ids.length > after.length;
    if (isMajority(after.filter(stores))) return null;

    const removed = before.filter((id) => !after.includes(id));
    const added = after.filter((id) => !before.includes(id));
    if (removed.every(fails) && added.every(stores)) return null;
    if (added.some((id) => follower(id)?.caughtUp === false))
      return { type: 'Refused', code: 'LAGGING', leader: own };

    const mayPass = isMajority(after.filter((id) => !fails(id)));
    if (mayPass || !(removed.some(stores) || added.some(fails))) return 'wait';

    const causes = after.filter(fails).map((id) => {
      const name = memberOf(configuration, id)?.name;
      return `member ${id}${name ? ` (${name})` : ''} ${health(id)}`;
    });
    // The client recognises this refusal by `--force`.
    const reason = `After this change, the voters that can store entries would be no majority, and the cluster would stop: ${causes.join('; ')}. Check the id with \`npx seedraft status\`. First restart, replace or remove the members that fail, and add new ones as learners. To change the members anyway, add --force to \`member remove\` or \`member replace\`, or give the option \`force\` to \`members.change\`, \`changeMembership\` or \`leave\`.`;
    return { type: 'Refused', code: 'LAGGING', leader: own, reason };
  }

  #health(at: number, { since, lastIndex }: HeldChange, follower?: FollowerStatus): Health {
    if (follower === undefined || follower.silentFor >= this.#wait) return 'is silent';
    const hasAnswered = follower.silentFor < at - since;
    if (hasAnswered && follower.matchIndex >= lastIndex) return 'stores';
    if (at - since < this.#wait) return 'unknown';
    return hasAnswered ? 'does not store entries, or is far behind' : 'is silent';
  }
}

/** Returns null if a change names a member that does not exist. */
function votersAfter(
  configuration: Configuration,
  before: readonly MemberId[],
  changes: readonly MemberChange[],
): readonly MemberId[] | null {
  const known = new Set(configuration.members.map(({ id }) => id));
  const voters = new Set(before);
  for (const change of changes) {
    if (change.type === 'add') {
      known.add(change.member.id);
      if (change.member.role === 'voter') voters.add(change.member.id);
    } else if (change.type !== 'update') {
      if (!known.has(change.id)) return null;
      if (change.type === 'promote') voters.add(change.id);
      else voters.delete(change.id);
    }
  }
  return [...voters];
}
