/** Explains why no leader is known, once that has lasted longer than an election should take. */
import { type Configuration, type MemberId, quorumSize } from '../../../core/src/index.ts';

/** Having no leader becomes a problem after this many election timeouts. */
const ELECTION_TIMEOUTS = 5;

export interface ClusterView {
  /** Monotonic time in ms. */
  readonly now: number;
  readonly id: MemberId;
  /** The known leader, or 0. */
  readonly leader: MemberId;
  readonly configuration: Configuration;
  /** The other members that are connected. */
  readonly connected: ReadonlySet<MemberId>;
}

export class Leaderless {
  readonly #timeout: number;
  #since: number | null = null;

  /** `electionTimeout` is the longest election timeout, in ms. */
  constructor(electionTimeout: number) {
    this.#timeout = ELECTION_TIMEOUTS * electionTimeout;
  }

  /** Returns the problem's message, or null if there is a leader or may soon be one. */
  check(view: ClusterView): string | null {
    if (view.leader !== 0) {
      this.#since = null;
      return null;
    }
    this.#since ??= view.now;
    return view.now - this.#since < this.#timeout ? null : describe(view);
  }
}

function describe({ id, configuration, connected }: ClusterView): string {
  const { members, outgoing } = configuration;
  const voters = members.filter(({ role }) => role === 'voter').map((member) => member.id);
  const isConnected = (member: MemberId): boolean => member === id || connected.has(member);
  const lacksQuorum = [voters, outgoing ?? voters].some(
    (half) => half.filter(isConnected).length < quorumSize(half.length),
  );
  if (!lacksQuorum) {
    return 'no leader is known, though a majority of the voters is connected: run `npx seedraft status` to see the state of each member';
  }

  const missing = members.filter((member) => !isConnected(member.id) && member.role !== 'learner');
  const names = missing.map(({ name, peerAddress }) => `${name} at ${peerAddress}`).join(', ');
  const peersFlag = missing.map((member) => `${member.id}=HOST:PORT`).join();
  return (
    'no leader is known, and none can be elected without a majority of the voters: start the members that are missing, or repair the network to them ' +
    `(${names}). If all members have new addresses, start this member with --peers ${peersFlag}`
  );
}
