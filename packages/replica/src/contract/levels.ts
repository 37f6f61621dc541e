/**
 * Feature levels: they decide what members may write to the log, to snapshots and to disks. A log
 * begins at level 1, and its first leader raises it to `FLOOR_LEVEL`. Beyond that, the level rises
 * only when every member supports the next one (raise-level.ts), so anything that such a level brings
 * must be guarded by `replica.level >= N`. The levels below the floor remain in stored data, which
 * keeps its meaning, and under a leader of 0.10.0.
 */
export const LEVELS = [
  { level: 1, since: '0.1.0', brings: 'commands, sessions, cluster time, snapshots' },
  {
    level: 2,
    since: '0.2.0',
    brings:
      'the level itself, in the log and in snapshots; a demoted member stays a learner until it is promoted, also with `autoPromote`',
  },
  {
    level: 3,
    since: '0.4.0',
    brings:
      'for a definition: entries record which commands were valid, so a member stops at one that it cannot read; a command that a voter lacks is rejected; inputs may hold any string; `time` never decreases in timers',
  },
  {
    level: 4,
    since: '0.4.0',
    brings: 'tables: entries that hold the rows which the leader has computed',
  },
  {
    level: 5,
    since: '0.6.0',
    brings: 'the id of the history, which the archive of the log needs; paused commands and timers',
  },
  {
    level: 6,
    since: '0.10.0',
    brings:
      'transactions of the key-value store are all or nothing; Redis scripts and `WATCH` notice keys that come and go; owners, bounds and cancellation of effects',
  },
] as const;

/** The highest level that this build supports. */
export const HIGHEST_LEVEL: number = LEVELS.length;

/**
 * The lowest level at which a leader takes commands. Every release that is accepted as a peer
 * supports it (wire's releases.ts), so the leader raises the level to it without asking the others.
 */
export const FLOOR_LEVEL = 6;

/** From this level on, entries of a definition record how their commands were validated. */
export const VALIDATION_LEVEL = 3;

/** The level of evaluated entries. A cluster with tables begins with one. */
export const EVALUATION_LEVEL = 4;

/** From this level on, the state includes a `ClusterState`. */
export const HISTORY_LEVEL = 5;

/** From this level on, the key-value store undoes a failed transaction, and remembers deletions. */
export const ISOLATION_LEVEL = 6;
