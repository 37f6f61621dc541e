/**
 * All protocols by name. Each is loaded when a port for it is opened, so that members start without
 * the others.
 */
import type { Dialect } from './listener.ts';
import type { Protocol, ProtocolContext } from './protocol.ts';

export const PROTOCOLS = {
  raftnode: async () => acceptDoor((await import('./raftnode/index.ts')).raftnode),
  distraft: async () => acceptDoor((await import('./distraft/index.ts')).distraft),
  uring: async () => acceptDoor((await import('./uring/index.ts')).uring),
  raftify: async () => acceptDoor((await import('./raftify/index.ts')).raftify),
  redis: async () => acceptDoor((await import('./resp/index.ts')).redis),
} as const satisfies Readonly<Record<string, () => Promise<Protocol>>>;
export type ProtocolName = keyof typeof PROTOCOLS;

/** Lets a protocol take a context that has the gateway only under its deprecated name. */
function acceptDoor(protocol: (context: ProtocolContext) => Dialect): Protocol {
  return (context) => protocol({ ...context, gateway: context.gateway ?? context.door });
}
