/** Why a member, or another server at its address, rejects this client permanently. */
import { FRAME_KIND, type Frame, type FrameError, type Goodbye } from '../../../wire/src/index.ts';
import { type FinalCode, isFinal } from './call.ts';

export interface Rejection {
  readonly code: FinalCode;
  /** The member's reason, or '' if it gave none. */
  readonly reason: string;
}

export const OTHER_CLUSTER: Rejection = {
  code: 'WRONG_CLUSTER',
  reason:
    "Another cluster now answers at the addresses of this client's cluster. If members were started on the wrong data directories, restart them on the right directories. To use the other cluster, call connect again.",
};

export const ROLLED_BACK: Rejection = {
  code: 'WRONG_CLUSTER',
  reason:
    'The cluster has lost entries that this client saw committed, so its data directories were rolled back. To use the older data, call connect again.',
};

/**
 * Returns the rejection that a goodbye stands for, or null if the member may accept the client
 * later.
 */
export function rejectionOf(address: string, { code, reason }: Goodbye): Rejection | null {
  if (code === 'TLS_REQUIRED') {
    const what = `${address} speaks TLS; give the CA that signed its certificate (--tls-ca)`;
    return { code, reason: what };
  }
  return isFinal(code) ? { code, reason } : null;
}

/**
 * Returns the rejection for a first reply that belongs to the peer protocol or to a foreign one,
 * and null for any other.
 */
export function wrongPort(address: string, received: Frame | FrameError): Rejection | null {
  const isPeers = received.ok && received.kind < FRAME_KIND.hello;
  const protocol = received.ok ? undefined : received.protocol;
  if (!isPeers && protocol === undefined) return null;
  const use = isPeers ? 'the port for members' : `a port for ${protocol}`;
  const reason = `${address} is ${use}; give the client address of a member (--client-listen)`;
  return { code: 'WRONG_PORT', reason };
}
