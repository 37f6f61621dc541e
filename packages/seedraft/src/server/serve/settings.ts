/**
 * The settings of `serve`, as one table. Each is a flag, an environment variable and a key of the YAML
 * file (`--peer-listen`, SEEDRAFT_PEER_LISTEN, `peer-listen:`), in that order of precedence. An unknown
 * name is an error with a suggestion, so that a misspelt setting never silently leaves the default.
 */
import { PROTOCOLS, type ProtocolName } from 'seedraft/api/protocols';
import { MICROS, microsOf } from 'seedraft/codec';
import { type Address, parseAddress } from 'seedraft/node/address';
import { UsageError } from '../../support/exit-codes.ts';
import { didYouMean } from '../../support/nearest-names.ts';
import { ENCRYPTION_FORM, parseEncryption } from '../s3/encryption.ts';
import { readLocation } from '../s3/location.ts';
import { validateEndpoint } from '../s3/sdk.ts';

export type SettingValue = string | number | boolean | Address | readonly string[] | null;

export interface Kind<T extends SettingValue> {
  /** The placeholder after the flag in the help. Empty for a switch. */
  readonly operand: string;
  readonly isMany?: boolean;
  /** Parses a value. Returns undefined if it is invalid. */
  readonly read: (text: string) => T | undefined;
  /** Describes the valid values, for error messages. */
  readonly expected: string;
  /** Formats a value as a user would write it. */
  show?(value: T): string;
}

export interface Setting<T extends SettingValue = SettingValue> {
  readonly name: string;
  readonly kind: Kind<T>;
  readonly fallback: T;
  readonly help: string;
}

const text: Kind<string> = {
  operand: '<text>',
  read: (given) => (given.trim() === '' ? undefined : given),
  expected: 'some text',
};
const path: Kind<string> = { ...text, operand: '<path>', expected: 'a path' };
export const toggle: Kind<boolean> = {
  operand: '',
  read: (given) => (given === 'true' ? true : given === 'false' ? false : undefined),
  expected: 'true or false',
};
const address: Kind<Address> = {
  operand: '<host:port>',
  read: (given) => parseAddress(given) ?? undefined,
  expected: 'host:port, such as 127.0.0.1:7400 (port 0: any free one)',
};
const addressOrOff: Kind<Address | null> = {
  ...address,
  read: (given) => (given === 'off' ? null : (parseAddress(given) ?? undefined)),
  expected: 'host:port, or off',
};
/** A comma-separated list. */
function listOf(
  operand: string,
  isValid: (text: string) => boolean,
  expected: string,
): Kind<readonly string[]> {
  const read = (given: string) => {
    const all = given.split(',').map((one) => one.trim());
    return all.every(isValid) ? all : undefined;
  };
  return { operand, isMany: true, read, expected };
}
const addresses = listOf(
  '<host:port>',
  (one) => parseAddress(one) !== null,
  'one or more of host:port, with commas between them',
);
const members = listOf(
  '<id=peer/client>',
  (one) => parseFirstMember(one) !== null,
  'id=peer-address/client-address, such as 1=10.0.0.1:7400/10.0.0.1:7401',
);
const peers = listOf(
  '<id=host:port>',
  (one) => parsePeer(one) !== null,
  'id=host:port, such as 2=10.0.0.2:7400',
);
const apis = listOf(
  '<protocol=[host:]port>',
  (one) => parseApi(one) !== null,
  `one or more of protocol=port or protocol=host:port, such as raftnode=9001 (protocols: ${Object.keys(PROTOCOLS).join(', ')})`,
);
const isOrigin = (given: string): boolean => URL.canParse(given) && new URL(given).origin === given;
const origins = listOf(
  '<origin>',
  (one) => one === '*' || isOrigin(one),
  'one or more origins of web pages, such as https://console.example.org:8443, or *',
);
export const whole: Kind<number> = {
  operand: '<n>',
  read: (given) => (/^[1-9]\d{0,14}$/.test(given) ? Number(given) : undefined),
  expected: 'a whole number above 0',
};
const wholeOrZero: Kind<number> = {
  ...whole,
  read: (given) => (given === '0' ? 0 : whole.read(given)),
  expected: 'a whole number',
};
export const duration: Kind<number> = {
  operand: '<time>',
  read: (given) => {
    const milliseconds = (microsOf(given) ?? 0) / 1000;
    return milliseconds > 0 && Number.isInteger(milliseconds) ? milliseconds : undefined;
  },
  expected: 'a time in whole milliseconds with its unit, such as 200ms, 2s or 1.5h',
  show: (value) => inLargestUnit(1000 * value, MICROS),
};
const bucket: Kind<string> = {
  operand: '<s3://bucket/prefix>',
  read: (given) => {
    const location = readLocation(given);
    return typeof location === 'string' || location.isObject ? undefined : given;
  },
  expected: 's3://BUCKET/PREFIX/, without credentials, and a prefix rather than one backup',
};
const endpoint: Kind<string> = {
  operand: '<url>',
  read: (given) => (validateEndpoint(given) === null ? given : undefined),
  expected: 'the URL of a store without credentials, such as https://s3.example.org',
};
const encryption: Kind<string> = {
  operand: '<AES256|aws:kms|aws:kms=KEY>',
  read: (given) => (given !== '' && parseEncryption(given) !== null ? given : undefined),
  expected: ENCRYPTION_FORM,
};
const SIZES: Readonly<Record<string, number>> = { B: 1, KiB: 1024, MiB: 1 << 20, GiB: 1 << 30 };
export const size: Kind<number> = {
  operand: '<size>',
  read: (given) => {
    const match = /^(\d{1,9})(B|KiB|MiB|GiB)$/.exec(given);
    const value = match === null ? 0 : Number(match[1]) * SIZES[match[2]!]!;
    return value > 0 ? value : undefined;
  },
  expected: 'a size with its unit, such as 64MiB or 2GiB',
  show: (value) => inLargestUnit(value, SIZES),
};
function oneOf<T extends string>(...choices: readonly T[]): Kind<T> {
  return {
    operand: `<${choices.join('|')}>`,
    read: (given) => choices.find((choice) => choice === given),
    expected: `one of ${choices.join(', ')}`,
  };
}

const DAY = 86_400_000;

function setting<T extends SettingValue>(kind: Kind<T>, fallback: T, help: string) {
  return { kind, fallback, help };
}

const TABLE = {
  data: setting(path, 'seedraft-data', 'the data directory of this member'),
  name: setting(text, '', 'name of this member (default: n<id>)'),
  bootstrap: setting(
    toggle,
    false,
    'create a new cluster, on each of its first members. With --join: only if it does not exist yet',
  ),
  cluster: setting(text, '', 'with --bootstrap: the name of the cluster, the same on all'),
  id: setting(
    whole,
    0,
    'with --bootstrap: the id of this member in --members; with --join: the id that `member add` printed',
  ),
  members: setting(members, [], 'with --bootstrap: all first members, the same on all'),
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
  'peer-listen': setting(address, { host: '127.0.0.1', port: 7400 }, 'address for other members'),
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
  api: setting(apis, [], "speak other systems' client protocols too, each on a port of its own"),
  'api-testing': setting(
    toggle,
    false,
    'with --api: routes that disconnect the member from the others and connect it again',
  ),
  'api-tls-only': setting(
    toggle,
    false,
    'with --api and --client-cert: refuse clients that speak plain text there',
  ),
  'api-origin': setting(
    origins,
    [],
    'with --api: origins of web pages that may use HTTP and WebSocket there',
  ),
  'election-timeout': setting(
    duration,
    1000,
    'start an election after one to two times this without a leader',
  ),
  'heartbeat-interval': setting(duration, 200, 'time between two heartbeats of the leader'),
  'lease-reads': setting(
    toggle,
    false,
    'serve `lease` reads without asking other members, while most members have this on; this and --election-timeout may be changed member by member',
  ),
  durability: setting(
    oneOf('default', 'paranoid'),
    'default',
    'paranoid: one more fsync per commit',
  ),
  state: setting(
    oneOf('memory', 'disk'),
    'memory',
    'disk: the state may be larger than the memory; may differ between members, and change at each start',
  ),
  'state-cache': setting(
    size,
    128 << 20,
    'with --state disk: memory for the parts of the state that were used last',
  ),
  'snapshot-entries': setting(whole, 200_000, 'take a snapshot after this many entries'),
  'snapshot-bytes': setting(
    size,
    16 << 20,
    'take a snapshot after this many bytes of entries, or the size of the state if that is larger',
  ),
  'snapshot-bytes-max': setting(
    size,
    64 << 20,
    'take a snapshot after this many bytes of entries, whatever the size of the state',
  ),
  'max-state': setting(
    size,
    0,
    'refuse writes above this size of the state (default: what fits into the memory of the host or container, and at most the limit of the JavaScript heap; with --state disk no limit)',
  ),
  'raise-level-after': setting(
    duration,
    0,
    'raise the feature level by itself when all members have supported it for this long (default: only `level raise` does)',
  ),
  backup: setting(
    bucket,
    '',
    'the leader writes backups there (credentials and region come from the environment, as for the AWS tools)',
  ),
  'backup-every': setting(duration, DAY, 'with --backup: time between two backups'),
  'backup-keep': setting(
    wholeOrZero,
    0,
    'with --backup: keep the newest n complete backups of this cluster and delete older ones (default, or 0: keep all)',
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
  'peer-cert': setting(path, '', 'mutual TLS between members: certificate (PEM)'),
  'peer-key': setting(path, '', 'its private key'),
  'peer-ca': setting(path, '', "CA of the members' certificates (PEM)"),
  'client-cert': setting(path, '', 'TLS for clients: certificate (PEM)'),
  'client-key': setting(path, '', 'its private key'),
  'client-ca': setting(path, '', 'CA of that certificate, for requests between members (PEM)'),
  'tokens-file': setting(
    path,
    '',
    'file with one client token per line: role (read, write or admin), token',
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
 * Returns the value of every setting, and which ones were given. Throws UsageError with the source of
 * an invalid value.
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
      throw new UsageError(`${found.place}: ${shown} is not ${kind.expected}.`);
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
  if (flag !== undefined) return { text: flag, place: `--${name}` };
  const variable = environment[environmentName(name)];
  if (variable !== undefined) return { text: variable, place: environmentName(name) };
  const key = file?.keys.get(name);
  if (key === undefined) return null;
  return { text: key, place: `${file!.name}, ${name}`, converted: file!.converted?.get(name) };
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

/** Formats a value in the largest unit that divides it. `units` are in ascending order. */
function inLargestUnit(value: number, units: Readonly<Record<string, number>>): string {
  const [unit, size] = Object.entries(units).findLast(([, of]) => value % of === 0)!;
  return `${value / size}${unit}`;
}

/** Parses `1=10.0.0.1:7400/10.0.0.1:7401`. Returns null if it is invalid. */
export function parseFirstMember(
  written: string,
): { readonly id: number; readonly peerAddress: string; readonly clientAddress: string } | null {
  const match = /^([1-9]\d{0,8})=([^/]+)\/([^/]+)$/.exec(written);
  if (match === null) return null;
  const [peerAddress, clientAddress] = [match[2]!, match[3]!];
  if (parseAddress(peerAddress) === null || parseAddress(clientAddress) === null) return null;
  return { id: Number(match[1]), peerAddress, clientAddress };
}

/** Parses `2=10.0.0.2:7400`. Returns null if it is invalid. */
export function parsePeer(
  written: string,
): { readonly id: number; readonly address: string } | null {
  const match = /^([1-9]\d{0,8})=(.+)$/.exec(written);
  const address = match?.[2] ?? '';
  return parseAddress(address) === null ? null : { id: Number(match![1]), address };
}

export interface ApiSetting {
  readonly protocol: ProtocolName;
  readonly listen: Address;
}

/** Parses `raftnode=9001` or `raftnode=127.0.0.1:9001`. Returns null if it is invalid. */
export function parseApi(written: string): ApiSetting | null {
  const match = /^([a-z]+)=(.+)$/.exec(written);
  if (match === null || !Object.hasOwn(PROTOCOLS, match[1]!)) return null;
  const where = match[2]!;
  const listen = parseAddress(/^\d+$/.test(where) ? `127.0.0.1:${where}` : where);
  return listen === null ? null : { protocol: match[1] as ProtocolName, listen };
}
