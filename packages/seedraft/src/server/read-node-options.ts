/**
 * Reads the options of `createNode`, which often come from untyped JavaScript or the environment.
 * Strings are parsed as `seedraft serve` parses them. Invalid values cause only warnings, because
 * earlier versions started with them. Those that prevent a start are refused (unusable-options.ts).
 */
import { defaultConfig } from 'seedraft/core';
import { didYouMean } from '../support/nearest-names.ts';
import type { CreateNodeOptions } from './create-node.ts';
import { duration, size, toggle, whole } from './serve/setting-kinds.ts';

type Warn = (message: string) => void;
/** Returns the value to use, or undefined for the default. `value` is never null or undefined. */
type Reader = (value: unknown, name: string, warn: Warn) => unknown;

/** The options, with sizes and times as numbers. */
export type ReadOptions = Omit<CreateNodeOptions, Amount> & { readonly [Name in Amount]?: number };
type Amount = 'stateCacheBytes' | 'maxStateBytes' | 'raiseLevelAfter';

export function readNodeOptions(options: CreateNodeOptions, warn: Warn): ReadOptions {
  return OPTIONS(options, '', warn) as ReadOptions;
}

const unchanged: Reader = (value) => value;

const shown = (value: unknown): string =>
  typeof value === 'string'
    ? JSON.stringify(value)
    : typeof value === 'number'
      ? `${value}`
      : `a ${typeof value}`;

function amount(kind: typeof size, unit: string): Reader {
  return (value, name, warn) => {
    if (typeof value === 'number' && value >= 0) return value;
    const text = typeof value === 'string' || typeof value === 'bigint' ? `${value}` : '';
    const read = kind.read(text) ?? (text.trim() === '' ? Number.NaN : Number(text));
    if (read >= 0) return read;
    warn(`${name}: ${shown(value)} is ignored. Give ${unit}${kind.expected}.`);
    return undefined;
  };
}
const bytes = amount(size, 'a number of bytes, or ');
const milliseconds = amount(duration, 'a number of ms, or ');
const count = amount(whole, '');

/** Parses a string if possible. The node itself refuses invalid values of these options. */
const orText =
  (kind: typeof size): Reader =>
  (value) =>
    typeof value === 'string' ? (kind.read(value) ?? whole.read(value) ?? value) : value;

const flag: Reader = (value, name, warn) => {
  const read = typeof value === 'boolean' ? value : toggle.read(`${value}`);
  if (read === undefined) warn(`${name}: ${shown(value)} is not true or false.`);
  return read ?? value;
};

/** An invalid value is passed on with a warning, in which `effect` says what it then does. */
function oneOf(choices: readonly string[], effect: string): Reader {
  return (value, name, warn) => {
    if (!choices.includes(value as string)) {
      const hint = didYouMean(`${value}`, choices);
      warn(`${name}: ${shown(value)} is not one of ${choices.join(', ')}; ${effect}.${hint}`);
    }
    return value;
  };
}

/** Checks the type. The warning never shows the value, which may be a secret. */
function typed(type: 'string' | 'function'): Reader {
  return (value, name, warn) => {
    if (typeof value !== type) warn(`${name} must be a ${type}, not a ${typeof value}.`);
    return value;
  };
}

function listOf(item: Reader): Reader {
  return (value, name, warn) => {
    if (Array.isArray(value))
      return value.map((one, at) => one && item(one, `${name}[${at}]`, warn));
    warn(`${name} must be an array.`);
    return value;
  };
}

/** An array of strings, or one string with commas. */
const texts: Reader = (value, name, warn) =>
  typeof value === 'string'
    ? value.split(',').map((one) => one.trim())
    : listOf(typed('string'))(value, name, warn);

/**
 * Reads an object. `others` maps names known from `serve` or the client to the option to suggest.
 */
function fields(
  readers: Readonly<Record<string, Reader>>,
  others: Readonly<Record<string, string>> = {},
): Reader {
  return (value, name, warn) => {
    if (typeof value !== 'object' || Array.isArray(value)) {
      warn(`${name} must be an object.`);
      return value;
    }

    const given = value as Record<string, unknown>;
    const prefix = name === '' ? '' : `${name}.`;
    for (const key of Object.keys(given)) {
      if (Object.hasOwn(readers, key) || given[key] === undefined) continue;
      const usual = key.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
      const hint = Object.hasOwn(others, usual)
        ? ` Did you mean ${others[usual]}?`
        : didYouMean(usual, Object.keys(readers));
      warn(`${prefix}${key} is not an option, and is ignored.${hint}`);
    }

    const read: Record<string, unknown> = {};
    for (const [key, reader] of Object.entries(readers)) {
      const one = given[key] == null ? given[key] : reader(given[key], prefix + key, warn);
      if (one !== undefined) read[key] = one;
    }
    return read;
  };
}

function raftSetting(name: string, fallback: unknown): Reader {
  if (typeof fallback === 'boolean') return flag;
  return orText(name.endsWith('Bytes') ? size : /Timeout|Interval/.test(name) ? duration : whole);
}

const ROLES = ['read', 'write', 'admin'];
const tokens = listOf(
  fields({ token: typed('string'), role: oneOf(ROLES, 'the token allows nothing') }),
);
const TLS = { cert: unchanged, key: unchanged, ca: unchanged };

const OPTIONS = fields(
  {
    id: orText(whole),
    address: unchanged,
    clientAddress: unchanged,
    httpAddress: unchanged,
    data: unchanged,
    machine: unchanged,
    apis: unchanged,
    apiOrigins: texts,
    peers: listOf(
      fields({ id: orText(whole), address: typed('string'), clientAddress: typed('string') }),
    ),
    join: texts,
    ticket: unchanged,
    cluster: typed('string'),
    config: fields(
      Object.fromEntries(
        Object.entries(defaultConfig).map(([name, one]) => [name, raftSetting(name, one)]),
      ),
    ),
    snapshot: fields({
      everyEntries: count,
      everyBytes: bytes,
      mostBytes: bytes,
      keep: count,
      keepBytes: bytes,
      storedBytes: bytes,
    }),
    durability: oneOf(['default', 'paranoid'], 'default is used'),
    state: oneOf(['memory', 'disk'], 'memory is used'),
    stateCacheBytes: bytes,
    maxStateBytes: bytes,
    raiseLevelAfter: milliseconds,
    skipEntries: listOf(typed('string')),
    secret: typed('string'),
    tokens,
    security: fields({
      peers: fields({
        kind: oneOf(['open', 'secret', 'tls'], 'members are not authenticated'),
        secret: typed('string'),
        ...TLS,
      }),
      clients: fields({
        anonymous: oneOf([...ROLES, 'none'], 'such clients may do nothing'),
        tokens,
        tls: unchanged,
      }),
    }),
    insecure: flag,
    log: typed('function'),
  } satisfies Record<keyof CreateNodeOptions, Reader>,
  {
    directory: 'data',
    members: 'peers',
    peerListen: 'address',
    clientListen: 'clientAddress',
    http: 'httpAddress',
    httpListen: 'httpAddress',
    electionTimeout: 'config.electionTimeoutMin',
    heartbeatInterval: 'config.heartbeatInterval',
    leaseReads: 'config.leaseReads',
    snapshotEntries: 'snapshot.everyEntries',
    snapshotBytes: 'snapshot.everyBytes',
    snapshotBytesMax: 'snapshot.mostBytes',
    maxState: 'maxStateBytes',
    stateCache: 'stateCacheBytes',
    tls: 'security',
  },
);
