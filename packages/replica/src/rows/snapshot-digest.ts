/** The digest of a replicated state, and how to compute it from the pieces of a snapshot. */
import { type Digest, Hash64 } from '../../../codec/src/index.ts';
import type { SnapshotHeader } from '../contract/cluster-state.ts';
import type { ComputedDigest, Digester } from '../contract/rows.ts';
import { HEADER, type Piece, SESSIONS } from '../contract/snapshot-stream.ts';
import { type FrozenSession, Sessions } from '../sessions/sessions.ts';

const hash = new Hash64();

export function combineDigests(
  machine: Digest,
  sessions: Digest,
  clusterTime: number,
  level: number,
): Digest {
  hash.reset(machine.hi, machine.lo).word(sessions.hi).word(sessions.lo).number(clusterTime);
  // At level 1, digests and snapshots must equal those of versions without feature levels.
  if (level > 1) hash.number(level);
  return hash.digest();
}

/** It holds one piece at a time. Its methods throw if a piece is malformed. */
export class SnapshotDigest {
  readonly #machine: Digester;
  readonly #sessions = { hi: 0, lo: 0 };
  #header: SnapshotHeader = [1, 0];

  constructor(machine: Digester) {
    this.#machine = machine;
  }

  take({ kind, value }: Piece): void {
    if (kind === HEADER) this.#header = value as SnapshotHeader;
    else if (kind === SESSIONS) this.#addSessions(value as readonly FrozenSession[]);
    else this.#machine.take(value);
  }

  end(): ComputedDigest {
    const [level, clusterTime] = this.#header;
    const { digest, firstChunk } = this.#machine.end();
    return { digest: combineDigests(digest, this.#sessions, clusterTime, level), firstChunk };
  }

  /** The digest that the state would have if its machine had none. */
  withoutMachine(): Digest {
    const [level, clusterTime] = this.#header;
    return combineDigests({ hi: 0, lo: 0 }, this.#sessions, clusterTime, level);
  }

  #addSessions(frozen: readonly FrozenSession[]): void {
    const sessions = new Sessions();
    for (const session of frozen) sessions.restore(session);
    const { hi, lo } = sessions.digest();
    this.#sessions.hi = (this.#sessions.hi + hi) >>> 0;
    this.#sessions.lo = (this.#sessions.lo + lo) >>> 0;
  }
}
