/** Where the members of `seedraft fuzz members` serve each protocol. */
export const MEMBERS = ['store-1', 'store-2', 'store-3'];
/** The name of the scenario in slow-links.ts. Programs compare it with `process.env.SCENARIO`. */
export const SLOW_LINKS = 'slow-links';
/** The name of the scenario in pipelining.ts. */
export const PIPELINING = 'pipelining';
export const HTTP_PORT = 7002;
export const PEER_PORTS = [7000, 7010];
/** The ports of preload.ts: for the peers of its cluster, and for the checks. */
export const JOBS_PORT = 7100;
export const CONTROL_PORT = 7102;
/** The first client serves the bucket, so that no further machine draws faults to itself. */
export const BUCKET = { host: 'client-1', port: 9000 } as const;
export const PORTS = {
  native: 7001,
  redis: 6379,
  raftnode: 9001,
  distraft: 5001,
  uring: 8081,
  raftify: 8001,
} as const;
