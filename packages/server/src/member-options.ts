/** The options of `startMember`, and the checks that hold however a member is started. */
import {
  type Address,
  type Credentials,
  formatAddress,
  joinRequestOf,
  type NodeEvent,
  type NodeOptions,
} from '../../node/src/index.ts';
import { isLoopbackHost } from '../../node/src/net/address.ts';
import type { StateMachine } from '../../replica/src/index.ts';
import { unfitApi } from './serve/api-names.ts';
import type { ApiPorts } from './serve/apis.ts';
import type { BackupSchedule } from './serve/backup-schedule.ts';
import type { Logger } from './serve/log.ts';

export interface MemberOptions
  extends Omit<NodeOptions, 'machine' | 'security' | 'credentials' | 'log'>,
    Partial<Omit<ApiPorts, 'machine' | 'credentials' | 'hostNames'>> {
  /** Default: the built-in key-value store. */
  readonly machine?: (() => StateMachine) | undefined;
  readonly credentials: Credentials;
  /** Allows ports beyond loopback without authentication. */
  readonly insecure: boolean;
  /** The port for monitoring, which needs no authentication. */
  readonly httpListen?: Address | null;
  /** It begins and stops with the member. After a refusal the caller must stop it. */
  readonly backups?: BackupSchedule | null;
  readonly log: (event: NodeEvent) => void;
  /** For messages about ports, which are not events. */
  readonly logger?: Logger;
  /** Default: as `createNode` names them. */
  readonly names?: SettingNames;
}

/** How the user writes each setting, so that a remedy works word for word. */
export interface SettingNames
  extends Readonly<
    Record<
      | 'peerListen'
      | 'clientListen'
      | 'apis'
      | 'secret'
      | 'tokens'
      | 'tlsOnly'
      | 'allowPlainText'
      | 'certificate'
      | 'insecure'
      | 'members',
      string
    >
  > {
  api(protocol: string, address: string): string;
}

const OPTION_NAMES: SettingNames = {
  peerListen: 'address',
  clientListen: 'clientAddress',
  apis: 'apis',
  api: (protocol) => `apis.${protocol}`,
  secret: 'secret',
  tokens: 'tokens (at least one)',
  tlsOnly: 'apiTlsOnly',
  allowPlainText: 'set apiTlsOnly: false',
  certificate: 'security.clients.tls',
  insecure: 'set insecure: true',
  members: 'id and peers',
};

/** Returns why no member may start with these options, or null. `startNode` checks its own part. */
export function problemOf(options: Omit<MemberOptions, 'log'>): string | null {
  const { apis = [], machine, isTlsOnly, credentials, insecure, start } = options;
  const { names = OPTION_NAMES } = options;
  const protocols = apis.map(({ protocol }) => protocol);
  const unfit = unfitApi(protocols, machine !== undefined);
  if (unfit !== null) return `${names.apis}: ${unfit}.`;
  if (isTlsOnly && apis.length > 0 && credentials.clientTls === null)
    return `${names.tlsOnly} needs a certificate. Give ${names.certificate}, or leave it out.`;
  const hasTokens = Boolean(credentials.clients.tokens?.length || joinRequestOf(start)?.token);
  if (hasTokens && credentials.peerTls && !credentials.clientTls && isTlsOnly !== false)
    return `This member has a certificate only for its peer port, so tokens would travel in plain text, among them the admin token with which members join and call each other. Give ${names.certificate}, which may be those of the peer port. To keep the other ports without TLS, as behind an ingress, ${names.allowPlainText}.`;
  const ids = start.how === 'bootstrap' ? start.members.map(({ id }) => id) : [];
  if (new Set(ids).size < ids.length)
    return `${names.members}: two members have the same id. Give each its own.`;
  return insecure ? null : openPort(options, names);
}

/** Finds a port beyond loopback without authentication, where anyone could vote or write. */
function openPort(
  { peerListen, clientListen, apis = [], credentials }: Omit<MemberOptions, 'log'>,
  names: SettingNames,
): string | null {
  const refusal = (port: string, harm: string, remedy: string): string =>
    `${port}: anyone who can reach it could ${harm}. Give ${remedy}, or ${names.insecure} if everybody on this network may have full access.`;

  if (isExposed(peerListen) && (credentials.peers.kind ?? 'open') === 'open') {
    const port = `${names.peerListen} ${formatAddress(peerListen)}`;
    return refusal(port, 'act as a member', names.secret);
  }
  // With an empty list of tokens everybody is an admin, unless `anonymous` names another role.
  const { tokens, anonymous = 'admin' } = credentials.clients;
  if (tokens !== undefined && (tokens.length > 0 || anonymous !== 'admin')) return null;
  if (isExposed(clientListen)) {
    return refusal(`${names.clientListen} ${formatAddress(clientListen)}`, 'write', names.tokens);
  }
  const api = apis.find(({ listen }) => isExposed(listen));
  if (api === undefined) return null;
  return refusal(names.api(api.protocol, formatAddress(api.listen)), 'write', names.tokens);
}

const isExposed = (address: Address | null | undefined): address is Address =>
  address != null && !isLoopbackHost(address.host);
