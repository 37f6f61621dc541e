/** The protocols that `--api` accepts, and the client for each. */
import { PROTOCOLS, type ProtocolName } from '../../api/src/protocols.ts';
import { openDistraft } from './clients/distraft.ts';
import { openNative } from './clients/native.ts';
import { openRaftify } from './clients/raftify.ts';
import { openRaftnode } from './clients/raftnode.ts';
import { openRedis } from './clients/redis.ts';
import { openUring } from './clients/uring.ts';
import type { OpenStore } from './store.ts';

export type ChaosApi = 'native' | ProtocolName;

export const STORES: Readonly<Record<ChaosApi, OpenStore>> = {
  native: openNative,
  raftnode: openRaftnode,
  distraft: openDistraft,
  uring: openUring,
  raftify: openRaftify,
  redis: openRedis,
};

export const CHAOS_APIS = ['native', ...Object.keys(PROTOCOLS)] as readonly ChaosApi[];

/**
 * Each protocol has its own shared keys, so that an error appears under the name of the protocol
 * that caused it.
 */
export function sharedKey(api: ChaosApi, at: number): string {
  return api === 'native' ? `k${at}` : `${api}/k${at}`;
}
