/** The interface of a member that runs in this process. */
import type { Socket } from 'node:net';
import type { MemberId } from '../../core/src/index.ts';
import type { ClientReply, ClientRequest } from '../../replica/src/index.ts';
import type { MemberStatus } from '../../wire/src/index.ts';
import type { Notify } from './clients/clients.ts';
import type { NodeMetrics } from './health/status.ts';
import type { TlsMaterial } from './net/secure-context.ts';
import type { StopReason } from './runtime/fatal-error.ts';
import type { LocalBackup } from './storage/local-backup.ts';

export interface RunningNode {
  readonly id: MemberId;
  readonly clusterId: string;
  /** The addresses it listens on, `host:port`; clientAddress is '' without a client port. */
  readonly peerAddress: string;
  readonly clientAddress: string;
  /**
   * With `digest: false`, `stateDigest` is empty. A machine of `defineMachine` computes its digest
   * from the whole state.
   */
  status(options?: { readonly digest?: boolean }): MemberStatus;
  /**
   * Sends a request to this member as a client would. The reply is Unknown if the member stops
   * first.
   */
  request(request: ClientRequest): Promise<ClientReply>;
  /**
   * A backup of the whole state, including everything acknowledged so far. Only one at a time, also
   * counting those of clients (OVERLOADED). It must be read to its end, or closed.
   */
  backup(): Promise<LocalBackup>;
  /**
   * Watches changes, and returns a function that cancels the watch, or null if the state machine
   * does not know the query. `onLost` is called if changes were missed, or the member stays behind
   * the cluster or has stopped. No changes are delivered after that.
   */
  watch(query: unknown, notify: Notify, onLost: () => void): (() => void) | null;
  /**
   * Calls `notify` with each role that this member takes, and again with its role when the members or
   * `isStateWrong` change, until the returned function is called. `notify` runs in the middle of the member's
   * work, and must not throw.
   */
  onChange(notify: (role: MemberStatus['role']) => void): () => void;
  /** @internal Whether the member knows that its state is corrupt or has diverged. */
  readonly isStateWrong: boolean;
  /** The ms since a slow transfer to or from this member last made progress, or Infinity. */
  sinceSlowTransfer?(): number;
  /** @internal See `Gateway.clusterTimeNow`. */
  clusterTimeNow(): number;
  metrics(): Promise<NodeMetrics>;
  /**
   * Cuts this member off from the others, or reconnects it. Clients are still answered. For tests
   * and demonstrations.
   */
  setIsolated(isolated: boolean): void;
  /**
   * Takes over a plain TCP connection that was accepted elsewhere, and whose first bytes are those
   * of a member or a client (see the frame kinds in wire/src/frame.ts).
   */
  accept(from: 'peer' | 'client', socket: Socket): void;
  /**
   * Replaces the certificates for new connections. If one cannot be read, or has wrong dates, a wrong
   * usage or an unknown issuer, it throws and replaces none. One that is not valid yet is loaded
   * when it is. Other flaws become the problem CERTIFICATE_UNUSABLE.
   */
  reloadTls(material: { readonly peers?: TlsMaterial; readonly clients?: TlsMaterial }): void;
  /** Finishes effects, transfers leadership, waits for open requests, and closes in `limits.stop`. */
  stop(): Promise<void>;
  /** @internal Like `stop`, for a caller with ports of its own, whose clients still need the member. */
  stopWith(closePorts: () => Promise<void>): Promise<void>;
  /** Resolves when the member has stopped, by itself or by `stop` (code STOPPED). */
  readonly stopped: Promise<StopReason>;
}
