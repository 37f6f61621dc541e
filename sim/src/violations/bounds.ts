/**
 * How much time, work and space the checks allow the product. These are promises of the manual, and
 * not the product's tuning constants, so that a better back-off does not fail a check.
 */
export const BOUNDS = {
  /** Items in any list of the core's state, other than the log, at the end of a run. */
  listItems: 100,
  /** Writes until the store has deleted the entries or rows that it no longer needs. */
  writesUntilDeleted: 10,
  /** Longest election timeouts for which a replaced snapshot may stay unused. */
  snapshotTimeouts: 20,
  /** Longest election timeouts for which a temporary state may last under steady conditions. */
  stateTimeouts: 20,
  /** Elections under steady conditions, beside one for each doubling of the time. */
  steadyElections: 3,
  /** Longest election timeouts for which a read may wait for another member. */
  readTimeouts: 2,
  /** In how many rounds digests may differ without a majority, before a member stops serving. */
  disputedRounds: 5,
  /** Seconds from the operator's remedy until a disputed cluster serves again. */
  disputeSeconds: 5,
  /** How long a watch may lag behind a known commit, as a multiple of `electionTimeoutMax`. */
  watchTimeouts: 5,
  /**
   * One faulty member may delay a client by `serviceTimeouts` times `electionTimeoutMax`, plus the
   * time needed to send `serviceEntries` log entries.
   */
  serviceTimeouts: 8,
  serviceEntries: 3,
  /**
   * A member that has given up leadership because of overloaded links must wait this many times
   * `electionTimeoutMax`. Only then may it give up leadership for that reason again, or use its
   * priority to become leader.
   */
  backoffTimeouts: 30,
  /** The longest that such a member may let others lead, in the same unit. */
  longestBackoffTimeouts: 480,
  /** The ms for which a member with tables may put off work that could run, to do it in steps. */
  wakeUpDelay: 20,
  /** The ms for which a member may serve reads before it handles its other work. */
  readTime: 20,
  /** Sends of the same data within a heartbeat, or within an election timeout for a snapshot. */
  resends: 10,
  /** How many times the necessary work a member may do. */
  workFactor: 3,
  /** How many times the size of its values and its spare space a state on disk may take. */
  contentsFactor: 4,
  /** Writes that a full disk refuses within one heartbeat. */
  fullDiskWrites: 10,
  /** Fruitless requests of a client to one member within a second. */
  requestsPerSecond: 100,
  /**
   * Attempts of an operation that was refused permanently, perhaps because of others in its batch.
   */
  refusedAttempts: 5,
  /** Probes of one member within `timeouts.silence`. */
  probes: 10,
  /** Session timeouts without a write. Simulated clients pause for eight, so it must be less. */
  idleSessionTimeouts: 7,
  /** Longest election timeouts for which a member may wait if other voters have priority. */
  outrankedTimeouts: 10,
  /**
   * The minimum rate, in bytes per ms, at which a partly received message counts as a sign of life.
   */
  leastBandwidth: 16,
} as const;
