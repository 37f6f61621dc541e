/**
 * What a cluster replicates about itself from feature level 5 on. It is the third field of a
 * snapshot's header, and no part of the state's digest, which a restore must keep.
 */
import type { Index, Term } from '../../../core/src/index.ts';
import type { Switch } from './request.ts';

/**
 * One line of committed entries, like a timeline of PostgreSQL. A restore, a forced configuration
 * and a copied data directory each begin a new one.
 */
export interface History {
  /** 16 random hex digits. It is '' before the jump, if a restore has raised the level. */
  readonly id: string;
  /** The history from which this one was forked, or ''. */
  readonly parent: string;
  /**
   * The index of the last entry that this history shares with its parent. In a cluster started from
   * copied data directories, that is the last entry before the term of the leader that forked.
   */
  readonly forkIndex: Index;
  /** The first index at which the state has this id. */
  readonly firstIndex: Index;
}

export interface ClusterState {
  readonly history: History;
  /** This never has `effects`, whose switch is a row of the tables. */
  readonly paused?: readonly Switch[];
}

/**
 * An entry begins a history with this. It has no effect after another fork, or if a later leader
 * has appended it, who may have no reason to fork. A jump adds the leader's switches.
 */
export type Fork = readonly [
  id: string,
  parent: string,
  forkIndex: Index,
  term: Term,
  paused?: readonly Switch[],
];

export type SnapshotHeader = readonly [level: number, time: number, cluster?: ClusterState];

export function snapshotHeader(
  level: number,
  time: number,
  cluster?: ClusterState,
): SnapshotHeader {
  return cluster === undefined ? [level, time] : [level, time, cluster];
}
