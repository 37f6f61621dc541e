/** Scenarios that provoke the planted bugs of tables. */
const workload = { clients: 6, rate: 80, for: '3s' };

export const UPGRADE = {
  name: 'upgrade',
  cluster: { voters: 3, state: 'mixed', snapshot: { everyEntries: 30, keep: 2 } },
  workload: { ...workload, for: '5s' },
};

/** The leader evaluates commands that it cannot commit, and later leads again. */
export const CUT_OFF = {
  name: 'cut-off',
  cluster: { voters: 3 },
  workload,
  faults: [
    { at: 0, campaign: 'n1' },
    { at: '700ms', partition: 'isolate', target: 'n1', for: '700ms' },
    { at: '2s', transfer: 'n1' },
  ],
};

/** The core refuses entries, and sessions expire, between the evaluation and the commit. */
export const CROWDED = {
  name: 'crowded',
  cluster: { voters: 3, turn: '10ms', raft: { maxUncommittedBytes: 1500 } },
  workload: { clients: 24, callers: 1, rate: 400, for: '1500ms', sessionTimeout: '100ms' },
};

export const ROTTEN = {
  name: 'rotten',
  cluster: { voters: 3, state: 'disk' },
  bytes: true,
  workload,
  faults: [{ at: '1500ms', 'state-rot': 'leader', settle: '1s', restart: '100ms' }],
};

/** A backup and a snapshot for a follower read the old rows, which no checksum of theirs shows. */
export const ROTTEN_AND_READ = {
  ...ROTTEN,
  cluster: { ...ROTTEN.cluster, snapshot: { everyEntries: 30, keep: 2 } },
  workload: { ...workload, for: '6s' },
  faults: [
    { at: '800ms', crash: 'follower', restart: '1s' },
    { at: '1500ms', 'state-rot': 'leader', settle: '2s', restart: '100ms' },
    { at: '1600ms', backup: 'leader' },
  ],
};

/** Runs of effects outlast their leaders, so that two results of one effect meet. */
export const CHANGING = {
  name: 'changing',
  cluster: { voters: 3 },
  workload: { clients: 6, rate: 150, for: '2s' },
  faults: [
    { at: 0, campaign: 'n1' },
    { at: '600ms', transfer: 'n2' },
    { at: '1100ms', transfer: 'n3' },
    { at: '1500ms', crash: 'leader', restart: '100ms' },
  ],
};

/** Only the liveness phase has a fault: it cuts one member off, which its clients still reach. */
export const STRANDED = {
  name: 'stranded',
  cluster: { voters: 3 },
  workload: { clients: 4, rate: 80, for: '800ms' },
};

/** Nothing else could cause an election. */
export const slowHandlers = (kind, share, more = []) => ({
  name: 'slow-handlers',
  cluster: { voters: 3, turn: '2ms' },
  disk: { fsync: '10ms' },
  workload: { clients: 12, rate: 200, for: '2s' },
  faults:
    kind === undefined ? [] : [{ at: '700ms', 'slow-handlers': kind, share, for: '1s' }, ...more],
  liveness: false,
});

/** For alarms.ts. The seed draws the bad rows, and whether members have a CPU limit. */
export const badRows = (kind) => ({
  name: 'bad-rows',
  cluster: { voters: 3 },
  workload: { clients: 2, rate: 5, for: '15s' },
  faults: [{ at: '1s', 'slow-handlers': kind, share: '50%', for: '14s' }],
  liveness: false,
});
