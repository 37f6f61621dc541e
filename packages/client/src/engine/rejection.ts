/**
 * The reason why a member, or another server at its address, permanently rejects this client.
 * Waiting does not help.
 */
import { FRAME_KIND, type Frame, type FrameError, type Goodbye } from 'seedraft/wire';
import { type FinalCode, isFinal } from './call.ts';

export interface Rejection {
  readonly code: FinalCode;
  /** '': the member gave no reason. */
  readonly reason: string;
}

/** Null: the member may accept the client later. */
export function rejectionOf(address: string, { code, reason }: Goodbye): Rejection | null {
  if (code === 'TLS_REQUIRED') {
    const what = `${address} speaks TLS; give the CA that signed its certificate (--tls-ca)`;
    return { code, reason: what };
  }
  return isFinal(code) ? { code, reason } : null;
}

/**
 * The rejection for a reply that is not a welcome, but a frame between members or another protocol.
 * Null: neither.
 */
export function wrongPort(address: string, came: Frame | FrameError): Rejection | null {
  const isPeers = came.ok && came.kind < FRAME_KIND.hello;
  const protocol = came.ok ? undefined : came.protocol;
  if (!isPeers && protocol === undefined) return null;
  const use = isPeers ? 'the port for members' : `a port for ${protocol}`;
  const reason = `${address} is ${use}; give the one where clients reach a member (--client-listen)`;
  return { code: 'WRONG_PORT', reason };
}
