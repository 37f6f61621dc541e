/** Where the members of `seedraft fuzz members` serve each protocol. */
export const MEMBERS = ['store-1', 'store-2', 'store-3'];
export const HTTP_PORT = 7002;
export const PORTS = {
  native: 7001,
  redis: 6379,
  raftnode: 9001,
  distraft: 5001,
  uring: 8081,
  raftify: 8001,
} as const;
