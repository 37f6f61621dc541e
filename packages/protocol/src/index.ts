/** The functions that the main entry point exports. Sockets and LevelDB are loaded on first use. */
import type { Protocol, ProtocolMessage, ProtocolOperation } from '../../../sim/src/index.ts';
import type { ConnectProtocolOptions, ServeProtocolOptions } from './options.ts';

export type { ConnectProtocolOptions, ServeProtocolOptions };

export interface ProtocolNode<S = unknown> extends AsyncDisposable {
  /** The result of the member's `state()`. */
  state(): S;
  /** Resolves once the member has stopped: with null after `stop`, and otherwise with the cause. */
  readonly stopped: Promise<Error | null>;
  /** Closes its port, and releases its directory. To the protocol this is a crash. */
  stop(): Promise<void>;
}

export interface ProtocolConnection extends Disposable {
  /**
   * Sends an operation, as a workload's `next` returns it, and resolves with its output. Calls may
   * overlap. Rejects with a `SeedraftError`, whose `outcome` says whether it may have taken effect.
   */
  call(operation: ProtocolOperation): Promise<unknown>;
  /** Closes the sockets. Open calls are rejected. */
  close(): void;
}

/**
 * Runs one member of a protocol on TCP and LevelDB. Throws NodeStartError.
 *
 * @example
 * ```ts
 * const members = { n1: '127.0.0.1:7501', n2: '127.0.0.1:7502', n3: '127.0.0.1:7503' };
 * const node = await serveProtocol(paxos, { name: 'n1', members, data: 'n1', bootstrap: true });
 * ```
 */
export async function serveProtocol<M extends ProtocolMessage, S>(
  protocol: Protocol<M, S>,
  options: ServeProtocolOptions,
): Promise<ProtocolNode<S>> {
  const { startServer } = await import('./start.ts');
  return (await startServer(protocol, options)) as ProtocolNode<S>;
}

/**
 * Creates a client of the members that `serveProtocol` runs. It connects when it is called. Throws
 * TypeError if an option is invalid.
 *
 * @example
 * ```ts
 * const client = await connectProtocol({ members });
 * await client.call({ f: 'put', input: { key: 'a', value: '1' }, retry: true });
 * ```
 */
export async function connectProtocol(
  options: ConnectProtocolOptions,
): Promise<ProtocolConnection> {
  const { Client } = await import('./client.ts');
  return new Client(options);
}
