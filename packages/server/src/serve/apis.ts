/** Opens the ports for other protocols of a member. They share one session. */
import { X509Certificate } from 'node:crypto';
import { MemberGateway, type OpenedApi, openApi, openMachineApi } from '../../../api/src/index.ts';
import {
  type Credentials,
  type ListenRefusal,
  listeningFailed,
  type NameRetry,
  parseAddress,
  type RunningNode,
  retryUnresolved,
} from '../../../node/src/index.ts';
import type { HideError, StateMachine } from '../../../replica/src/index.ts';
import { asClient, leaderAsker } from './ask-leader.ts';
import { connectionGate } from './connection-gate.ts';
import type { ApiSetting } from './setting-kinds.ts';
import { testingControls } from './testing.ts';
import { tlsGate } from './tls-gate.ts';

const ANY_HOST: ReadonlySet<string> = new Set(['0.0.0.0', '::']);

export interface ApiPorts {
  readonly apis: readonly ApiSetting[];
  /** Tokens and certificates for clients, and the member's own token for requests to the leader. */
  readonly credentials: Credentials;
  /** Refuses connections without TLS. Default: if there is a certificate for clients. */
  readonly isTlsOnly?: boolean | undefined;
  /** Origins of web pages with access. */
  readonly origins: readonly string[];
  /** The host names in the member's settings. */
  readonly hostNames?: readonly string[];
  /** Enables the routes that disconnect and reconnect the member. */
  readonly hasTesting: boolean;
  /** The machine that the protocol `http` serves. */
  readonly machine?: StateMachine;
  /** @internal Logs an exception of that machine, whose text visitors do not get. */
  readonly hideError?: HideError;
}

export interface Apis {
  /** The `host:port` of each protocol. */
  readonly addresses: Readonly<Record<string, string>>;
  /** Answers open requests, then closes all ports. Further calls have no effect. */
  stop(): Promise<void>;
}

/** A port could not be opened. */
export class ApiPortError extends Error {
  readonly code: ListenRefusal['code'];
  constructor(code: ListenRefusal['code'], message: string) {
    super(message);
    this.name = 'ApiPortError';
    this.code = code;
  }
}

/** Rejects with an ApiPortError if a port could not be opened, and then closes the others. */
export async function openApis(
  node: RunningNode,
  ports: ApiPorts,
  warn: (message: string) => void = () => {},
  retry: NameRetry = { warn },
): Promise<Apis> {
  const opened: Pick<OpenedApi, 'stop'>[] = [];
  const stop = async (): Promise<void> => {
    await Promise.all(opened.splice(0).map((api) => api.stop()));
  };

  const { credentials, origins, hostNames = [], hasTesting } = ports;
  const askLeader = leaderAsker(
    () => node.status({ digest: false }),
    () => asClient(credentials),
  );
  const gateway = new MemberGateway(node, { askLeader });
  const addresses: Record<string, string> = {};
  for (const { protocol, listen } of ports.apis) {
    // For a wildcard address, the member announces the host of its peer address.
    const advertiseHost = ANY_HOST.has(listen.host)
      ? (parseAddress(node.peerAddress)?.host ?? listen.host)
      : listen.host;
    const port = {
      listen,
      gate: connectionGate(credentials.clientTls ? tlsGate(protocol, ports, warn) : undefined),
      access: (token: string) => credentials.roleOf(token),
      origins,
      isOwnHost: (name: string) => hostNames.includes(name) || isCertified(name, credentials),
    };
    const open = (): Promise<Omit<OpenedApi, 'protocol'>> =>
      protocol === 'http'
        ? openMachineApi(ports.machine!, gateway, { ...port, hideError: ports.hideError })
        : openApi({
            ...port,
            protocol,
            gateway,
            advertiseHost,
            ...(hasTesting && { testing: testingControls(() => node) }),
          });
    try {
      const api = await retryUnresolved(listen.host, open, retry);
      opened.push(api);
      addresses[protocol] = api.address;
    } catch (error) {
      await stop();
      const { code, sentence: message } = listeningFailed(listen, error as NodeJS.ErrnoException);
      throw new ApiPortError(code, `${protocol}: ${message}`);
    }
  }
  return { addresses, stop };
}

/** Whether the member's current certificate for clients names this host. */
function isCertified(name: string, { clientTls }: Credentials): boolean {
  try {
    return clientTls !== null && new X509Certificate(clientTls.cert).checkHost(name) !== undefined;
  } catch {
    // OpenSSL throws for some malformed names, and a client can send any.
    return false;
  }
}
