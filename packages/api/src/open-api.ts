/**
 * Opens a port for a protocol. There is one dialect per port, and all ports of a member share its
 * session.
 */

import type { Socket } from 'node:net';
import type { HideError, StateMachine } from '../../replica/src/index.ts';
import { Directory } from './directory.ts';
import type { Gateway } from './gateway.ts';
import { type ApiLimits, defaultApiLimits, RateGate } from './limits.ts';
import {
  type ApiAddress,
  type ApiListener,
  formatAddress,
  listen,
  type OpenGate,
} from './listener.ts';
import { hostName, type PageRules } from './origin.ts';
import type { Access, Membership, ProtocolContext, TestingControls } from './protocol.ts';
import { PROTOCOLS, type ProtocolName } from './protocols.ts';
import { type NativeAccept, withSniffing } from './sniff.ts';

export interface ApiOptions {
  readonly protocol: ProtocolName;
  readonly listen: ApiAddress;
  /** The member behind the port. */
  readonly gateway: Gateway;
  /** The host that is announced to others, if it differs from the one listened on. */
  readonly advertiseHost?: string;
  /**
   * All members serve this protocol at their client address from the configuration, so it need not
   * be announced.
   */
  readonly isClientAddress?: boolean;
  /** Accepts connections of members and native clients at this port. */
  readonly native?: NativeAccept;
  /** Handles connections before the protocol, for instance TLS. */
  readonly gate?: OpenGate;
  /** Returns the role of a token. By default all clients have full access. */
  readonly access?: (token: string) => Access;
  /**
   * Origins of web pages that have access (`https://host:port`; `*`: all). Default: only pages from
   * this port.
   */
  readonly origins?: readonly string[];
  /**
   * Whether a host name, which is given in lower case, belongs to this member. So do the hosts of
   * `listen`, `advertiseHost` and `origins`.
   */
  readonly isOwnHost?: (name: string) => boolean;
  readonly limits?: Partial<ApiLimits>;
  readonly membership?: Membership;
  readonly testing?: TestingControls;
  /** Where the original system's documentation and latest code differ, which one to follow. */
  readonly answers?: 'head' | 'doc';
}

export interface OpenedApi {
  readonly protocol: ProtocolName;
  /** `host:port`. */
  readonly address: string;
  /**
   * Stops accepting connections, and waits up to `within` ms (default 2000) for open requests.
   */
  stop(within?: number): Promise<void>;
}

const STOP_TIMEOUT_MS = 2000;

/** Opens a port for a protocol. Rejects if the port is in use. */
export async function openApi(options: ApiOptions): Promise<OpenedApi> {
  const { protocol, gateway } = options;

  const exactStall = options.limits?.stall === undefined ? {} : { kernelBytes: 0 };
  const limits = { ...defaultApiLimits, ...exactStall, ...options.limits };
  const directory = new Directory(gateway, protocol);
  let ownAddress = '';
  const context: ProtocolContext = {
    gateway,
    limits,
    gate: new RateGate(limits.requestsPerSecond),
    ...accessRules(options, () => listener),
    ownAddress: () => ownAddress,
    addresses: async () =>
      options.isClientAddress === true
        ? clientAddresses(gateway)
        : new Map(await directory.addresses()).set(gateway.status().id, ownAddress),
    membership: options.membership ?? null,
    testing: options.testing ?? null,
    answers: options.answers ?? 'head',
  };

  const dialect = (await PROTOCOLS[protocol]())(context);
  const served =
    options.native === undefined ? dialect : withSniffing(options.native, dialect, limits);
  const listener: ApiListener = await listen(options.listen, served, limits, options.gate);

  const address = formatAddress(listener);
  ownAddress = formatAddress({ host: options.advertiseHost ?? listener.host, port: listener.port });
  if (options.isClientAddress !== true) directory.announce(ownAddress).catch(() => {});
  return {
    protocol,
    address,
    stop: (within = STOP_TIMEOUT_MS) => {
      directory.stop();
      return listener.stop(within);
    },
  };
}

/** Opens a port for the HTTP API of a user's machine. Rejects if the port is in use. */
export async function openMachineApi(
  machine: StateMachine,
  gateway: Gateway,
  options: Pick<ApiOptions, 'listen' | 'gate' | 'access' | 'origins' | 'isOwnHost'> & {
    /** @internal Logs an exception, whose text visitors do not get. */
    readonly hideError?: HideError | undefined;
  },
): Promise<Omit<OpenedApi, 'protocol'>> {
  const { machineHttp } = await import('./machine/http.ts');
  const limits = defaultApiLimits;
  const dialect = machineHttp(machine, {
    gateway,
    limits,
    gate: new RateGate(limits.requestsPerSecond),
    ...accessRules(options, () => listener),
    hideError: options.hideError,
  });

  const listener: ApiListener = await listen(options.listen, dialect, limits, options.gate);
  return {
    address: formatAddress(listener),
    stop: (within = STOP_TIMEOUT_MS) => listener.stop(within),
  };
}

function accessRules(
  options: Pick<ApiOptions, 'listen' | 'advertiseHost' | 'access' | 'origins' | 'isOwnHost'>,
  listener: () => ApiListener,
): PageRules & Pick<ProtocolContext, 'access'> {
  const { listen: address, advertiseHost = address.host, origins = [], isOwnHost } = options;
  const access = options.access ?? (() => 'admin');
  const names = [address.host, advertiseHost].map(hostName);
  return {
    access,
    origins,
    servesHost: (name) => names.includes(name) || isOwnHost?.(name) === true,
    hasRemoteClients: () => !listener().isLoopback || access('') === 'none',
  };
}

function clientAddresses(gateway: Gateway): ReadonlyMap<number, string> {
  const { members } = gateway.status().configuration;
  // A reserved id has no address until its member joins.
  const known = members.filter(({ clientAddress }) => clientAddress !== '');
  return new Map(known.map(({ id, clientAddress }) => [id, clientAddress]));
}

/** Opens a port only for members and native clients; other connections are closed. */
export async function openNativePort(
  address: ApiAddress,
  accept: NativeAccept,
  within = STOP_TIMEOUT_MS,
): Promise<{ stop(): Promise<void> }> {
  const closeAll = {
    accept: (socket: Socket) => void socket.destroy(),
    drain: () => Promise.resolve(),
    close: () => {},
  };
  const listener = await listen(
    address,
    withSniffing(accept, closeAll, defaultApiLimits),
    defaultApiLimits,
  );
  return { stop: () => listener.stop(within) };
}
