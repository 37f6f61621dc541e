/**
 * The settings of `serve`, as one table. Each is a flag, an environment variable and a key of the
 * YAML file (`--peer-listen`, SEEDRAFT_PEER_LISTEN, `peer-listen:`), in that order of precedence.
 * An unknown name is an error with a suggestion, so that a misspelt setting never silently leaves
 * the default.
 */

import { didYouMean } from '../../../basics/src/index.ts';
import type { Address } from '../../../node/src/index.ts';
import { PRODUCTION } from '../../../replica/src/index.ts';
import { UsageError } from '../../../support/src/index.ts';
import { ENCRYPTION_FORM } from '../s3/encryption.ts';
import {
  address,
  addresses,
  addressOrOff,
  apis,
  bucket,
  duration,
  encryption,
  endpoint,
  entries,
  type Kind,
  members,
  oneOf,
  origins,
  path,
  peers,
  type SettingValue,
  size,
  text,
  toggle,
  whole,
  wholeOrZero,
} from './setting-kinds.ts';

export interface Setting<T extends SettingValue = SettingValue> {
  readonly name: string;
  readonly kind: Kind<T>;
  readonly fallback: T;
  readonly help: string;
}

const DAY = 86_400_000;

function setting<T extends SettingValue>(kind: Kind<T>, fallback: T, help: string) {
  return { kind, fallback, help };
}

const TABLE = {
  data: setting(
    path,
    'seedraft-data',
    'the data directory of this member; --bootstrap creates a cluster only at an absolute path',
  ),
  name: setting(text, '', 'name of this member (default: n<id>)'),
  machine: setting(
    path,
    '',
    'TypeScript or JavaScript file that exports your state machine, or a config with it (default: the key-value store)',
  ),
  'after-hard-stop': setting(
    oneOf('reload', 'continue'),
    'reload',
    'with tables, after a handler was terminated: reload the modules of --machine, or continue with them as they are',
  ),
  'frozen-timeout': setting(
    duration,
    20_000,
    'with tables: kill this process once your code has blocked it for this long, and for an election timeout, so that a supervisor can restart it',
  ),
  bootstrap: setting(
    toggle,
    false,
    'create a new cluster; give this to each initial member. With --join: only if it does not exist yet',
  ),
  cluster: setting(
    text,
    '',
    'with --bootstrap: the name of the cluster; use the same on each member',
  ),
  id: setting(
    whole,
    0,
    'with --bootstrap: the id of this member in --members; with --join: the id that `member add` printed',
  ),
  members: setting(members, [], 'with --bootstrap: all initial members; use the same list on each'),
  join: setting(addresses, [], 'join the cluster with these client addresses'),
  peers: setting(
    peers,
    [],
    'new addresses of the other members, if all addresses have changed; one member with this setting is enough',
  ),
  learner: setting(
    toggle,
    false,
    'with --join: stay a learner, which replicates the log and does not vote',
  ),
  // With `Address` inferred, the published declarations would import the node's source.
  'peer-listen': setting<Address>(
    address,
    { host: '127.0.0.1', port: 7400 },
    'address for other members',
  ),
  'client-listen': setting(addressOrOff, { host: '127.0.0.1', port: 7401 }, 'address for clients'),
  'http-listen': setting(
    addressOrOff,
    { host: '127.0.0.1', port: 7402 },
    'address for /metrics, /healthz, /readyz and /status',
  ),
  'peer-advertise': setting(
    text,
    '',
    'address that other members dial, if it differs from --peer-listen',
  ),
  'client-advertise': setting(
    text,
    '',
    'address that clients dial, if it differs from --client-listen',
  ),
  api: setting(
    apis,
    [],
    "also serve other systems' client protocols, each on its own port; with --machine, http=PORT serves its operations as JSON",
  ),
  'api-testing': setting(
    toggle,
    false,
    'with --api: enable routes that disconnect and reconnect this member',
  ),
  'api-tls-only': setting(
    { ...toggle, operand: '[true|false]' },
    false,
    'refuse clients without TLS on the ports of --api (default: true with --client-cert). With false, they also accept clients without TLS, except the port of the protocol http, and a member with tokens may have --peer-cert without --client-cert',
  ),
  'api-origin': setting(
    origins,
    [],
    'origins of web pages that may use the ports of --api. These ports and that of --http-listen also accept the host names of these origins',
  ),
  'election-timeout': setting(
    duration,
    PRODUCTION.raft.electionTimeoutMin,
    'time without a leader before an election; each wait is 1 to 2 times this',
  ),
  'heartbeat-interval': setting(
    duration,
    PRODUCTION.raft.heartbeatInterval,
    'time between two heartbeats of the leader',
  ),
  'lease-reads': setting(
    toggle,
    PRODUCTION.raft.leaseReads,
    'serve `lease` reads without asking other members, if a majority enables this; like --election-timeout, it can be changed one member at a time',
  ),
  durability: setting(
    oneOf('default', 'paranoid'),
    'default',
    'paranoid: one more fsync per commit',
  ),
  state: setting(
    oneOf('memory', 'disk'),
    'memory',
    'where this member keeps its state; on disk, the state may be larger than memory. Each member has its own setting, which you can change at a restart. A machine with tables uses disk unless you set this to memory',
  ),
  'state-cache': setting(
    size,
    PRODUCTION.rows.cacheBytes,
    'with tables or --state disk: size of the cache for recently used state',
  ),
  'snapshot-entries': setting(
    whole,
    PRODUCTION.snapshot.everyEntries,
    'take a snapshot after this many entries',
  ),
  'snapshot-bytes': setting(
    size,
    PRODUCTION.snapshot.everyBytes,
    'take a snapshot after this many bytes of entries, or the size of the state if that is larger',
  ),
  'snapshot-bytes-max': setting(
    size,
    PRODUCTION.snapshot.mostBytes,
    'take a snapshot after this many bytes of entries, whatever the size of the state',
  ),
  'max-state': setting(
    size,
    0,
    'refuse writes above this size of the state (default: until the volume is nearly full; with --state memory at most what fits into the memory of the host or container, and into the JavaScript heap)',
  ),
  'raise-level-after': setting(
    duration,
    PRODUCTION.raiseLevelAfter,
    'after an upgrade, raise the feature level beyond 6 once all members have supported the higher level for this long; after that, members can no longer be downgraded',
  ),
  'effect-grace': setting(
    duration,
    PRODUCTION.effectGrace,
    'how long the leader waits for running effects before it stops or hands over; more than 5s lengthens the 10s limit of a stop by the difference',
  ),
  'previous-machine': setting(
    text,
    '',
    'declare that this state machine continues the data of another one, such as class:Bank; IDENTITY_MISMATCH names the value',
  ),
  'skip-entries': setting(
    entries,
    [],
    'do not run the commands of these entries, at which the state machine throws or hangs; give every member the same list',
  ),
  backup: setting(
    bucket,
    '',
    'S3 prefix to which the leader writes scheduled backups (credentials and region come from the environment, as for the AWS tools)',
  ),
  'backup-every': setting(duration, DAY, 'with --backup: time between two backups'),
  'backup-keep': setting(
    wholeOrZero,
    0,
    'with --backup: keep the newest n complete backups of this cluster and delete older ones (default, or 0: keep all)',
  ),
  archive: setting(
    duration,
    0,
    'with --backup: archive the log, so that any moment of this time span can be restored, such as 7d',
  ),
  'archive-every': setting(
    duration,
    4000,
    'with --archive: time until a committed entry is uploaded',
  ),
  'ignore-backups': setting(
    toggle,
    false,
    'with --backup and --bootstrap: create an empty cluster even if backups exist under its name, or the store is unreachable',
  ),
  's3-endpoint': setting(
    endpoint,
    '',
    'with --backup: URL of the store, if it is not AWS (or AWS_ENDPOINT_URL_S3)',
  ),
  's3-encryption': setting(
    encryption,
    '',
    `with --backup: encryption headers, if the bucket's policy requires them: ${ENCRYPTION_FORM}`,
  ),
  'secret-file': setting(
    path,
    '',
    'file with a secret that all members share and prove to each other',
  ),
  'second-secret-file': setting(
    path,
    '',
    'file with a second secret that is also accepted, for rotating the secret',
  ),
  'peer-cert': setting(path, '', 'mutual TLS between members: certificate (PEM)'),
  'peer-key': setting(path, '', 'private key for --peer-cert'),
  'peer-ca': setting(path, '', "CA of the members' certificates (PEM)"),
  'client-cert': setting(path, '', 'TLS for clients: certificate (PEM)'),
  'client-key': setting(path, '', 'private key for --client-cert'),
  'client-ca': setting(path, '', 'CA of that certificate, for requests between members (PEM)'),
  'tokens-file': setting(
    path,
    '',
    'file with one client token per line: a role (read, write or admin), a space, and a token of at least 16 characters',
  ),
  insecure: setting(toggle, false, 'listen beyond loopback without secret, tokens or TLS'),
  'log-level': setting(
    oneOf('debug', 'info', 'warn', 'error', 'silent'),
    'info',
    'lowest level that is logged',
  ),
  'log-format': setting(oneOf('text', 'json'), 'text', 'json: one object per line'),
} as const;

export type SettingName = keyof typeof TABLE;
export type ServeSettings = {
  readonly [Name in SettingName]: (typeof TABLE)[Name] extends { kind: Kind<infer T> } ? T : never;
};

export const SETTINGS: readonly Setting[] = Object.entries(TABLE).map(
  ([name, one]) => ({ name, ...one }) as unknown as Setting,
);

/** The settings of scheduled backups. The others need `backup`. */
export const BACKUP_SETTINGS = [
  'backup',
  'backup-every',
  'backup-keep',
  'archive',
  'archive-every',
  'ignore-backups',
  's3-endpoint',
  's3-encryption',
] as const;

export const environmentName = (name: string): string =>
  `SEEDRAFT_${name.toUpperCase().replaceAll('-', '_')}`;

/** SEEDRAFT_* variables that other commands read, and that are therefore not misspelt settings. */
const OTHER_VARIABLES = [
  'SEEDRAFT_ENDPOINTS',
  'SEEDRAFT_TOKEN',
  'SEEDRAFT_TLS_CA',
  'SEEDRAFT_CONFIG',
  'SEEDRAFT_REQUIRE',
  'SEEDRAFT_PROPERTIES',
  'SEEDRAFT_LOCK_TOKEN',
  'SEEDRAFT_JOB',
];

export interface Sources {
  /** The flags that were given, by setting. The values of a list are joined by commas. */
  readonly flags: Readonly<Record<string, string>>;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly file: SettingsFile | null;
}

/** A settings file, as settings-file.ts reads it. */
export interface SettingsFile {
  readonly name: string;
  /** Its keys, and their values as a flag would give them. */
  readonly keys: ReadonlyMap<string, string>;
  /** The values that YAML's typing would change, after that change: `7` for `007`. */
  readonly converted?: ReadonlyMap<string, string>;
}

export interface MergedSettings {
  readonly settings: ServeSettings;
  readonly given: ReadonlySet<SettingName>;
  /** As in SettingsFile, for the settings that come from the file. */
  readonly converted: ReadonlyMap<string, string>;
}

/**
 * Returns the value of every setting, and which ones were given. Throws UsageError with the source
 * of an invalid value.
 */
export function mergeSettings(sources: Sources): MergedSettings {
  refuseUnknownVariables(sources.environment);

  const values: Record<string, SettingValue> = {};
  const given = new Set<SettingName>();
  const converted = new Map<string, string>();
  for (const { name, kind, fallback } of SETTINGS) {
    const found = find(name, sources);
    if (found === null) {
      values[name] = fallback;
      continue;
    }

    let value = kind.read(found.text);
    if (found.converted !== undefined) {
      converted.set(name, found.converted);
      if (value === undefined) value = kind.read(found.converted);
    }
    if (value === undefined) {
      // Credentials in a URL are not echoed.
      const shown = JSON.stringify(found.text.replace(/\/\/.*@/, '//...@'));
      throw new UsageError(`${found.source}: ${shown} is not ${kind.expected}.`);
    }
    values[name] = value;
    given.add(name as SettingName);
  }
  return { settings: values as ServeSettings, given, converted };
}

/** Reads only these settings from the environment, for commands that have no flags for them. */
export function settingsOfEnvironment(names: readonly SettingName[]): MergedSettings {
  const variables = names.map((name) => environmentName(name));
  const environment = Object.fromEntries(variables.map((name) => [name, process.env[name]]));
  return mergeSettings({ flags: {}, environment, file: null });
}

function find(name: string, { flags, environment, file }: Sources) {
  const flag = flags[name];
  if (flag !== undefined) return { text: flag, source: `--${name}` };
  const variable = environment[environmentName(name)];
  if (variable !== undefined) return { text: variable, source: environmentName(name) };
  const key = file?.keys.get(name);
  if (key === undefined) return null;
  return { text: key, source: `${file!.name}, ${name}`, converted: file!.converted?.get(name) };
}

function refuseUnknownVariables(environment: Sources['environment']): void {
  const known = [...SETTINGS.map(({ name }) => environmentName(name)), ...OTHER_VARIABLES];
  for (const name of Object.keys(environment)) {
    if (!name.startsWith('SEEDRAFT_') || known.includes(name)) continue;
    throw new UsageError(
      `${name} (environment): there is no such setting.${didYouMean(name, known)}`,
    );
  }
}
