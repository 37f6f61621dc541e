/**
 * Feature levels: they decide what members may write to the log, to snapshots and to disks. A
 * log begins at level 1, and the leader raises the level only when every member supports the next one
 * (raise-level.ts). Anything that members of an older level cannot read must be guarded by
 * `replica.level >= N`.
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

/** From this level on, entries of a definition record how their commands were validated. */
export const VALIDATION_LEVEL = 3;

/** The level of evaluated entries. A cluster with tables begins with one. */
export const EVALUATION_LEVEL = 4;

/** From this level on, the state includes a `ClusterState`. */
export const HISTORY_LEVEL = 5;

/** The highest level of the releases before 0.10.0. A raise beyond it ends the way back to them. */
export const ROLLBACK_LEVEL = 5;

/** From this level on, the key-value store undoes a failed transaction, and remembers deletions. */
export const ISOLATION_LEVEL = 6;

/** From this level on, an effect has an owner, and may be bounded and cancelled. */
export const EFFECT_OWNERS_LEVEL = 6;
