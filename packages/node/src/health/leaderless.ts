/** Explains why no leader is known, once that has lasted longer than an election should take. */
import { type Configuration, type MemberId, quorumSize } from 'seedraft/core';

/** Having no leader becomes a problem after this many election timeouts. */
const TIMEOUT = 5;

export interface Seen {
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
  readonly #patience: number;
  #since: number | null = null;

  /** `electionTimeout` is the longest election timeout, in ms. */
  constructor(electionTimeout: number) {
    this.#patience = TIMEOUT * electionTimeout;
  }

  /** Returns the problem's message, or null if there is a leader or may soon be one. */
  look(seen: Seen): string | null {
    if (seen.leader !== 0) {
      this.#since = null;
      return null;
    }
    this.#since ??= seen.now;
    return seen.now - this.#since < this.#patience ? null : sentence(seen);
  }
}

function sentence({ id, configuration, connected }: Seen): string {
  const { members, outgoing } = configuration;
  const voters = members.filter(({ role }) => role === 'voter').map((member) => member.id);
  const isHere = (member: MemberId): boolean => member === id || connected.has(member);
  const lacks = [voters, outgoing ?? voters].some(
    (half) => half.filter(isHere).length < quorumSize(half.length),
  );
  if (!lacks) {
    return 'no leader is known, though a majority of the voters is connected: run `npx seedraft status` to see the state of each';
  }

  const missing = members.filter((member) => !isHere(member.id) && member.role !== 'learner');
  const names = missing.map(({ name, peerAddress }) => `${name} at ${peerAddress}`).join(', ');
  const places = missing.map((member) => `${member.id}=HOST:PORT`).join();
  return (
    'no leader is known, and none can be elected without a majority of the voters: start the members that are missing, or repair the network to them ' +
    `(${names}). If all members have new addresses, start this one with --peers ${places}`
  );
}
