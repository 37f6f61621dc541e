/**
 * Converts the settings of `serve` to the options of a member: reads files and checks combinations.
 * Does not access the data directory or the network.
 */

import {
  type ClientToken,
  Credentials,
  formatAddress,
  type JoinRequest,
  type PeerSecurity,
  type Renewal,
  type Security,
  type Start,
  type TlsMaterial,
  validateTls,
} from '../../../node/src/index.ts';
import { timeoutsFor } from '../../../replica/src/index.ts';
import { readInput, readText, UsageError } from '../../../support/src/index.ts';
import type { MemberOptions, SettingNames } from '../member-options.ts';
import { parseApi, parseFirstMember, parsePeer } from './setting-kinds.ts';
import type { ServeSettings, SettingName } from './settings.ts';
import { readTokensFile } from './tokens-file.ts';

type Given = ReadonlySet<SettingName>;

const FLAG_NAMES: SettingNames = {
  peerListen: '--peer-listen',
  clientListen: '--client-listen',
  apis: '--api',
  api: (protocol, address) => `--api ${protocol}=${address}`,
  secret: '--secret-file (or --peer-cert, --peer-key and --peer-ca)',
  tokens: '--tokens-file',
  tlsOnly: '--api-tls-only',
  allowPlainText: 'give --api-tls-only=false',
  certificate: '--client-cert, --client-key and --client-ca',
  insecure: 'give --insecure',
  members: '--members',
};

/** Turns settings into a member's options. Conflicts and unreadable files throw UsageError. */
export function nodeOptions(settings: ServeSettings, given: Given): Omit<MemberOptions, 'log'> {
  const security = securityOf(settings);
  const advertise = {
    ...(settings['peer-advertise'] !== '' && { peer: settings['peer-advertise'] }),
    ...(settings['client-advertise'] !== '' && { client: settings['client-advertise'] }),
  };
  return {
    directory: settings.data,
    durability: settings.durability,
    ...(given.has('state') && { state: settings.state }),
    stateCacheBytes: settings['state-cache'],
    peerListen: settings['peer-listen'],
    clientListen: settings['client-listen'],
    httpListen: settings['http-listen'],
    apis: settings.api.map((one) => parseApi(one)!),
    ...(given.has('api-tls-only') && { isTlsOnly: settings['api-tls-only'] }),
    origins: settings['api-origin'],
    hasTesting: settings['api-testing'],
    advertise,
    ...(settings.name !== '' && { name: settings.name }),
    peers: settings.peers.map((one) => parsePeer(one)!),
    start: startOf(settings, given),
    raft: {
      ...timeoutsFor(settings['election-timeout']),
      heartbeatInterval: settings['heartbeat-interval'],
      leaseReads: settings['lease-reads'],
    },
    snapshot: {
      everyEntries: settings['snapshot-entries'],
      everyBytes: settings['snapshot-bytes'],
      mostBytes: settings['snapshot-bytes-max'],
    },
    ...(settings['max-state'] !== 0 && { maxStateBytes: settings['max-state'] }),
    raiseLevelAfter: settings['raise-level-after'],
    effectGrace: settings['effect-grace'],
    ...(given.has('skip-entries') && { skipEntries: settings['skip-entries'] }),
    ...(settings['previous-machine'] !== '' && { previousMachine: settings['previous-machine'] }),
    credentials: new Credentials(security),
    insecure: settings.insecure,
    names: FLAG_NAMES,
  };
}

/**
 * The same flags serve the first start and all later ones: a member in the directory is started,
 * and only an empty directory needs the flags for its creation.
 */
function startOf(settings: ServeSettings, given: Given): Start {
  for (const name of ['cluster', 'members'] as const) {
    if (given.has(name) && !settings.bootstrap) {
      throw new UsageError(
        `--${name} is used only when a cluster is created: add --bootstrap, or leave it out.`,
      );
    }
  }
  if (given.has('id') && !settings.bootstrap && settings.join.length === 0) {
    throw new UsageError(
      '--id needs --bootstrap or --join; a member that exists has its id in its data directory. Leave out --id.',
    );
  }

  if (settings.bootstrap) return bootstrap(settings, given);
  const request = joinRequest(settings);
  if (request === null) return { how: 'existing' };
  return { how: 'join', ...request, ...(settings.id !== 0 && { id: settings.id }) };
}

function joinRequest(settings: ServeSettings): JoinRequest | null {
  if (settings.join.length === 0) return null;
  return {
    endpoints: settings.join,
    promote: !settings.learner,
    ...(settings.cluster !== '' && { clusterId: settings.cluster }),
    ...(settings.name !== '' && { name: settings.name }),
    ...(process.env.SEEDRAFT_TOKEN && { token: process.env.SEEDRAFT_TOKEN }),
  };
}

function bootstrap(settings: ServeSettings, given: Given): Start {
  if (settings.cluster === '') {
    throw new UsageError('--bootstrap needs --cluster NAME, the same on every initial member.');
  }
  const listed = settings.members.map((one) => parseFirstMember(one)!);
  const members = listed.length > 0 ? listed : [onlyMember(settings)];
  const ids = members.map(({ id }) => id);
  const id = settings.id === 0 && members.length === 1 ? ids[0]! : settings.id;
  const request = joinRequest(settings);
  if (!ids.includes(id)) {
    // A member that joins with a reserved id.
    if (request !== null && settings.id !== 0) return { how: 'join', ...request };
    throw new UsageError(
      `--id: give the id that this member has in --members (${ids.join(', ')}).`,
    );
  }

  assertListensAsListed(members[ids.indexOf(id)]!, settings, given);

  // Any member's list may become the cluster's first configuration, so all lists must be the same.
  // Each member then announces its own name, and the leader records it.
  const soleName = members.length === 1 ? settings.name : '';
  const named = members.map((member) => ({ ...member, name: soleName || `n${member.id}` }));
  const begin = { how: 'bootstrap', clusterId: settings.cluster, id, members: named } as const;
  return request === null ? begin : { ...begin, unlessBegun: request };
}

/**
 * The listed address cannot be the default of --peer-listen, since a restart needs no --members,
 * and would then listen elsewhere.
 */
function assertListensAsListed(
  { peerAddress, clientAddress }: ReturnType<typeof onlyMember>,
  settings: ServeSettings,
  given: Given,
): void {
  if (given.has('peer-listen') || given.has('peer-advertise')) return;
  const listening = formatAddress(settings['peer-listen']);
  if (peerAddress.replace(/^localhost:/, '127.0.0.1:') === listening) return;
  const isClientKnown = given.has('client-listen') || given.has('client-advertise');
  const client = isClientKnown ? '' : ` --client-listen ${clientAddress}`;
  throw new UsageError(
    `--members has this member at ${peerAddress}, but it would listen on ${listening}. Add --peer-listen ${peerAddress}${client} to every start. If that address is forwarded to this host, add --peer-listen ${listening} instead.`,
  );
}

/** Without --members, --bootstrap creates a cluster of one, which others can join. */
function onlyMember(settings: ServeSettings) {
  const peerAddress = settings['peer-advertise'] || formatAddress(settings['peer-listen']);
  const client = settings['client-listen'];
  const clientAddress =
    settings['client-advertise'] || (client === null ? '' : formatAddress(client));
  return { id: settings.id === 0 ? 1 : settings.id, peerAddress, clientAddress };
}

// --- authentication

/** Reads the current files. Throws UsageError with the name of the file. */
function securityOf(settings: ServeSettings): Required<Security> {
  const peers = checkedPeerSecurity(settings);
  const tls = clientTls(settings);
  const file = settings['tokens-file'];
  return {
    peers,
    clients: { ...(file !== '' && { tokens: allTokens(file) }), ...(tls && { tls }) },
  };
}

/** The certificates that SIGHUP reads again. A secret changes only at a restart. */
export function renewalOf(settings: ServeSettings): Renewal {
  const peers = checkedPeerSecurity({ ...settings, 'secret-file': '', 'second-secret-file': '' });
  const clients = clientTls(settings);
  return { ...(peers.kind === 'tls' && { peers }), ...(clients && { clients }) };
}

function checkedPeerSecurity(settings: ServeSettings): PeerSecurity {
  const peers = peerSecurity(settings);
  if (peers.kind === 'tls') checkTls(settings, 'peer', peers);
  return peers;
}

function checkTls(settings: ServeSettings, side: 'peer' | 'client', tls: TlsMaterial): void {
  const error = validateTls(tls);
  if (error === null) return;
  const name = `${side}-${error.part}` as const;
  throw new UsageError(`${settings[name]} (--${name}) ${error.sentence}.`);
}

export function peerSecurity(
  settings: Pick<ServeSettings, 'peer-cert' | 'peer-key' | 'peer-ca' | 'secret-file'> &
    Partial<Pick<ServeSettings, 'second-secret-file'>>,
): PeerSecurity {
  const [cert, key, ca] = [settings['peer-cert'], settings['peer-key'], settings['peer-ca']];
  const tls = [cert, key, ca].filter((file) => file !== '').length;
  if (tls > 0 && settings['secret-file'] !== '') {
    throw new UsageError(
      '--secret-file and --peer-cert are two ways to authenticate members: give one of them.',
    );
  }
  if (tls > 0 && tls < 3) {
    throw new UsageError('Mutual TLS needs all of --peer-cert, --peer-key and --peer-ca.');
  }

  const { 'secret-file': file, 'second-secret-file': second = '' } = settings;
  if (second !== '' && file === '') {
    throw new UsageError('--second-secret-file needs --secret-file: give both, or neither.');
  }

  if (tls === 3) {
    return {
      kind: 'tls',
      cert: read('peer-cert', cert),
      key: read('peer-key', key),
      ca: read('peer-ca', ca),
    };
  }

  if (file === '') return { kind: 'open' };
  return {
    kind: 'secret',
    secret: readSecret('secret-file', file),
    ...(second !== '' && { secondSecret: readSecret('second-secret-file', second) }),
  };
}

/**
 * Always decodes UTF-8, even if a byte-order mark names another encoding, because members of every
 * version must get the same secret from the same file.
 */
function readSecret(flag: string, file: string): string {
  return readInput(file, MAX_SECRET_MEBIBYTES, `--${flag} ${file}`).toString('utf8').trim();
}

const MAX_SECRET_MEBIBYTES = 1;

function clientTls(settings: ServeSettings): TlsMaterial | null {
  const names = ['client-cert', 'client-key', 'client-ca'] as const;
  const named = names.filter((name) => settings[name] !== '').length;
  if (named > 0 && named < 3) {
    throw new UsageError(
      'TLS for clients needs all of --client-cert, --client-key and --client-ca.',
    );
  }
  if (named === 0) return null;
  const [cert, key, ca] = names.map((name) => read(name, settings[name]));
  const tls = { cert: cert!, key: key!, ca: ca! };
  checkTls(settings, 'client', tls);
  return tls;
}

/** At the start, every line must be valid. */
function allTokens(file: string): readonly ClientToken[] {
  const { tokens, flaws } = readTokensFile(file);
  if (flaws.length > 0) throw new UsageError(flaws.join('\n'));
  return tokens;
}

/** PEM files need not be UTF-8, since their comments may be anything. */
function read(name: SettingName, file: string): string {
  return readText(file, { name: `--${name} ${file}`, isLenient: true });
}
