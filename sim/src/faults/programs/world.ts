/**
 * The actions that only machines with programs have: a kernel, a wall clock, connections and DNS.
 */
import type { MemberId } from '../../../../packages/core/src/index.ts';
import type { FaultWorld, SimulatedWorld } from '../../engine/fault.ts';
import type { MemberView } from '../../plan/observer.ts';
import type { Micros } from '../../time/clock.ts';
import type { Draw } from '../../time/random.ts';
import { isNamed, MEMBER_NAME, resolve } from '../target.ts';

/** The ends of a connection that receive a reset. The client is the one that connected. */
export type ResetSide = 'both' | 'client' | 'server' | 'none';

export interface OpenConnection {
  readonly client: { readonly name: string };
  readonly server: { readonly name: string };
  readonly port: number;
  /** Drops all its segments. Once that is undone, a segment is answered with a reset. */
  cut(reset: ResetSide): () => void;
}

/** Which message a connection breaks at, and how. */
export interface TrafficCut {
  readonly message: 'request' | 'response' | 'statement' | 'result';
  readonly nth: number;
  readonly matching?: string | undefined;
  readonly when: 'before' | 'within' | 'after';
  readonly how: 'reset' | 'close' | 'drop';
}

export interface StruckMessage extends Omit<OpenConnection, 'cut'> {
  /** The request line or statement. Empty if the protocol is unknown. */
  readonly asked: string;
  /** In bytes. The length of a stream is what has been sent so far. */
  readonly arrived: number;
  readonly length: number;
}

/** What happens to lookups of a name. */
export interface DnsFault {
  readonly delay?: Micros;
  readonly code?: 'EAI_AGAIN' | 'ENOTFOUND';
}

/** A real PostgreSQL or Redis, on one machine or two. */
export interface Database {
  readonly primary: MemberView;
  readonly replica: MemberView | null;
  readonly canFailOver: boolean;
  failOver(): void;
}

export interface ProgramFaultWorld extends SimulatedWorld {
  /** Runs nothing of the program, while its kernel goes on. */
  hang(id: MemberId): () => void;
  /**
   * Calls `crash` inside the program, once it has changed its files `changes` times. The last write
   * may be partial. Returns a function that cancels this.
   */
  interruptWrites(id: MemberId, changes: number, crash: () => void): () => void;
  /** Like `interruptWrites`, but crashes during the next append that can be torn, and tears it. */
  tearAppend(id: MemberId, crash: () => void): () => void;
  /** See `DrivenMember.hasStored`. It is false for a program without a core. */
  hasStored(id: MemberId, write: 'truncation' | 'vote'): boolean;
  /** Returns a function that tells whether the program has since restarted, come up and written. */
  watchRecovery(id: MemberId): () => boolean;
  /**
   * If the program embeds the Raft core, calls `restart` once the cluster is healed and working.
   */
  restartAfterHealing(id: MemberId, restart: () => void): void;
  wallClockStep(id: MemberId, by: Micros): void;
  /** The working connections between this machine and others. */
  connectionsOf(id: MemberId): readonly OpenConnection[];
  /**
   * Cuts a connection to one of `servers` at a message. `position` is the share of it that arrives
   * if it is cut within. Returns a function that cancels that, or ends the silence.
   */
  cutTraffic(
    servers: readonly MemberView[],
    cut: TrafficCut,
    position: number,
    onCut: (struck: StruckMessage) => void,
  ): () => void;
  disturbDns(id: MemberId, fault: DnsFault): () => void;
  databases(): readonly Database[];
  /** Resets the connection with the next commit. Returns a function that cancels that. */
  cutAtCommit(
    id: MemberId,
    when: 'before' | 'after',
    onCut: (client: MemberView) => void,
  ): () => void;
}

/** The database that has the named machine. For any other target the seed chooses one. */
export function chooseServer(
  databases: readonly Database[],
  word: string,
  draw: Draw,
): Database | undefined {
  if (!MEMBER_NAME.test(word))
    return databases.length === 0 ? undefined : draw.pick('database', databases);
  return databases.find(
    ({ primary, replica }) =>
      isNamed(primary, word) || (replica !== null && isNamed(replica, word)),
  );
}

/** Like `resolve`, but `all` includes hosts that are down now. For faults that strike later. */
export const resolveWithDown = (
  world: FaultWorld,
  word: string,
  draw: Draw,
): readonly MemberView[] => (word === 'all' ? world.members : resolve(world, word, draw));
