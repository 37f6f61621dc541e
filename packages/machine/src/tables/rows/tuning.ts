/**
 * The sizes of pages, caches and steps of work. None of them changes a format or rejects a call, so
 * the simulator draws small ones, which a few rows reach (sim/src/plan/table-limits.ts).
 */
export const TUNING = {
  /**
   * Leaves are small, since changing one row rewrites its whole leaf. At this size a leaf and its
   * checksum still fit the codec's buffer pool.
   */
  leafBytes: 1000,
  /** A larger value is stored outside its leaf. */
  inlineBytes: 256,
  branchChildren: 64,
  /** The tree is saved once this many pages have changed, which bounds the pause of saving. */
  changedPages: 6000,
  /** A state in memory keeps its pages as bytes, and this much of the heap holds decoded ones. */
  cacheBytes: 32 << 20,
  snapshotChunkBytes: 64 * 1024,
  /** This many gaps suffice for the few queues from which one command takes rows. */
  overlayGaps: 8,
  /** This bounds the overlay while a slow disk keeps the leader from applying its entries. */
  pendingBytes: 16 << 20,

  /** An entry takes no more work after this many writes, since applying it blocks every member. */
  entryWrites: 2000,
  /** An entry takes no more commands after this many reads, so the leader can send heartbeats. */
  entryReads: 10_000,
  /**
   * This limits the timers of one entry, so that time remains for commands. The unit is rows read
   * or written, and each run of a timer counts as ten additional rows.
   */
  timerWork: 3000,
  /** This many failing rows of a timer have their own backoff. Others are retried once a minute. */
  failedRows: 100_000,
  /** A job ends after this many rows read or written, since every member must apply its entries. */
  jobWork: 5000,
  /** One entry migrates this many rows, and deletes this many expired idempotency keys. */
  migratedRows: 500,
  expiredKeys: 500,

  /** One step of a dry run, or of the check of indexes, takes this many rows. */
  checkedRows: 500,
  /** Commands wait until this many rows of each table are checked against their indexes. */
  sampledRows: 2000,
  /** This many of the rows that another leader writes are checked too. */
  sampledWrites: 10_000,
  /** A dry run has room for this many more unique keys than rows, before its hash table grows. */
  spareKeys: 1024,

  /** A larger read set of a live query is coarsened. */
  liveReads: 1000,
  /** Once all read sets together reach this size, each new one is limited to `fewLiveReads`. */
  allLiveReads: 300_000,
  fewLiveReads: 8,
  /** This limits the live queries of one turn, in rows read plus KiB sent. */
  liveWork: 5000,

  /** Whether the invariants that cost more than constant time are asserted too. */
  isAudited: false,
};

export type Tuning = Readonly<typeof TUNING>;
