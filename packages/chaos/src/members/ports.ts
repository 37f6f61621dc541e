/** Where the members of `seedraft fuzz members` serve each protocol. */
export const MEMBERS = ['store-1', 'store-2', 'store-3'];
/**
 * The scenarios without faults, keyed by the value of `process.env.SCENARIO`. In them the client
 * sets the speed of the links, and starts only work that should finish within `lasts` ms.
 */
export const TIMED_RUNS: Readonly<Record<string, { areSlow: boolean; lasts: number }>> = {
  'slow-links': { areSlow: true, lasts: 75_000 },
  'fast-links': { areSlow: false, lasts: 12_000 },
};
export const isTimed = (scenario = ''): boolean => Object.hasOwn(TIMED_RUNS, scenario);
/** The scenario in which the first client demotes the last member. */
export const DEMOTIONS = 'demotions';
/** The scenario in which the first client replaces the disks one after the other. */
export const ROLLOUT = 'rollout';
/** The scenario in which the first client removes or demotes a member while another is down. */
export const WRONG_ID = 'wrong-id';
/** The scenario in which a member is cut off from the others, but not from its clients. */
export const CUT_OFF = 'cut-off';
/** In these a majority always works, and clients and joiners know only a balancer's address. */
export const isBalanced = (scenario = ''): boolean =>
  [ROLLOUT, WRONG_ID, CUT_OFF].includes(scenario);
/** The scenarios that change the members, which have `--join` from the first start. */
export const isJoining = (scenario = ''): boolean =>
  ['joins', 'promotions', DEMOTIONS].includes(scenario) || isBalanced(scenario);
/** The scenario whose place a long one sometimes takes. */
export const MIXED = 'mixed';
/** The scenario in which members only stop gracefully. */
export const STOPS = 'stops';
/** The scenario in which a user's machine meets every fault. */
export const ANY_MACHINE = 'machines';
/** The scenario in which the machine of one member miscounts, while another member is down. */
export const MISCOUNT = 'miscount';
export const MISCOUNTER = 'store-2';

export type MachineKind = 'store' | 'tables' | 'class' | 'replayed';
const MACHINES_OF: Readonly<Record<string, readonly MachineKind[]>> = {
  [STOPS]: ['store', 'tables', 'class', 'replayed'],
  [ANY_MACHINE]: ['tables', 'tables', 'class', 'replayed'],
  // With tables only the leader runs a command, so members cannot differ.
  [MISCOUNT]: ['class', 'replayed'],
};

/** What the members serve. `drawn` is the number that the seed gives to all hosts of a run. */
export function machineOf(scenario = '', drawn = 0): MachineKind {
  const kinds = MACHINES_OF[scenario] ?? ['store'];
  return kinds[drawn % kinds.length]!;
}

/** These run one cluster, without that of jobs.ts and without backups. */
export const isPlain = (scenario = ''): boolean =>
  isJoining(scenario) || ['restarts', 'cuts'].includes(scenario) || scenario in MACHINES_OF;
/** In these, clients wait only briefly, and most of the checks after healing are left out. */
export const isShort = (scenario = ''): boolean => isPlain(scenario) || scenario === MIXED;
/** The scenario in which the client often sends a query without awaiting the command before it. */
export const PIPELINING = 'pipelining';
/** The scenario in which more large writes are in flight than the members' links can queue. */
export const IMPORTS = 'imports';
/** The scenario in which several clusters have the same name. They use the `SPARE_` ports below. */
export const OTHER_CLUSTERS = 'other-clusters';
export const SPARE_PEER_PORTS = { own: 7200, stranger: 7210 };
export const SPARE_CLIENT_PORT = 7201;
export const HTTP_PORT = 7002;
/** The HTTP API of a machine of machines.ts. */
export const MACHINE_HTTP_PORT = 8080;
export const PEER_PORTS = [7000, 7010];
/**
 * The ports that preload.ts opens: the peer, client and HTTP ports of the cluster that runs
 * jobs.ts, and a control port for checks.
 */
export const JOBS_PORT = 7100;
export const JOBS_CLIENT_PORT = 7101;
export const JOBS_HTTP_PORT = 7103;
export const CONTROL_PORT = 7102;
/** The first client serves the bucket, so that no further machine draws faults to itself. */
export const BUCKET = { host: 'client-1', port: 9000 } as const;
/** It also runs the balancer, on the port of the members' clients. */
export const BALANCER: string = BUCKET.host;
export const PORTS = {
  native: 7001,
  redis: 6379,
  raftnode: 9001,
  distraft: 5001,
  uring: 8081,
  raftify: 8001,
} as const;
/** In bytes. Each start allocates the cache of rows at once, and the default is 128 MiB. */
export const STATE_CACHE = 1024 * 1024;
