/** What the benchmark of slow links needs from a system, and the ports of its members. */
import { connect, type Socket } from 'node:net';
import type { MemberProcess } from '../../tools/members/process.ts';

export const HOST = '127.0.0.1';
/** The benchmark watches the members from this address, whose packets no link limits. */
export const OBSERVER = '127.0.0.2';
export const FOUNDERS = [1, 2, 3];
export const JOINER = 4;
export const PORTS_PER_MEMBER = 5;

interface Ports {
  readonly peer: number;
  readonly client: number;
  readonly http: number;
  /** The ports that others dial, which are those of proxies unless the kernel limits the links. */
  readonly dialledPeer: number;
  readonly dialledClient: number;
}

export interface Progress {
  readonly isLeader: boolean;
  readonly isVoter: boolean;
  readonly term: number;
  readonly appliedIndex: number;
}

export interface Site {
  readonly folder: string;
  portsOf(id: number): Ports;
}

export function siteAt(folder: string, firstPort: number, hasProxies: boolean): Site {
  return {
    folder,
    portsOf(id) {
      const peer = firstPort + (id - 1) * PORTS_PER_MEMBER;
      const dialledPeer = hasProxies ? peer + 3 : peer;
      return {
        peer,
        client: peer + 1,
        http: peer + 2,
        dialledPeer,
        dialledClient: dialledPeer + 1,
      };
    },
  };
}

/** A client that follows the leader. Timeouts are in ms. */
export interface Caller {
  put(key: string, value: Uint8Array, timeout: number): Promise<unknown>;
  get(key: string, timeout: number): Promise<unknown>;
  scan(prefix: string, limit: number, timeout: number): Promise<object>;
}

/**
 * A system under test: seedraft or etcd, with default settings. All requests go through the slowed
 * links, except those of `progress`.
 */
export interface System {
  /** Creates the process of an initial member, or of the joining one after `announceJoiner`. */
  process(id: number): MemberProcess;
  /** Null if the member does not answer. */
  progress(id: number): Promise<Progress | null>;
  /** Makes the client talk to this member. */
  connect(leader: number): Promise<void>;
  put(key: string, value: Uint8Array): Promise<void>;
  /** Opens a further client, which stays open until its thread ends. */
  caller(): Promise<Caller>;
  backup(): Promise<void>;
  /** The operator's steps: add the joining member before it starts, then promote it to a voter. */
  announceJoiner(): Promise<void>;
  promoteJoiner(): Promise<void>;
  removeJoiner(): Promise<void>;
}

/** Resolves with the first member that says that it leads, without waiting for a slow one. */
export function leaderOf(system: System): Promise<number | null> {
  const ifLeader = async (id: number): Promise<number> =>
    (await system.progress(id))?.isLeader ? id : Promise.reject();
  return Promise.any(FOUNDERS.map(ifLeader)).catch(() => null);
}

export const observe = (port: number): Socket =>
  connect({ host: HOST, port, localAddress: OBSERVER });
