/**
 * Reads the options of `createNode`, which often come from untyped JavaScript or the environment.
 * Strings are parsed as `seedraft serve` parses them. Invalid values cause only warnings, because
 * earlier versions started with them. Those that prevent a start are refused (unusable-options.ts).
 */
import { defaultConfig } from '#core';
import { didYouMean } from '#nearest';
import type { CreateNodeOptions } from './create-node.ts';
import { camelCase, OPTION_FOR } from './option-names.ts';
import {
  address,
  duration,
  type Kind,
  origins,
  type SettingValue,
  size,
  text,
  toggle,
  whole,
} from './serve/setting-kinds.ts';

type Warn = (message: string) => void;
/** Returns the value to use, or undefined for the default. `value` is never null or undefined. */
type Reader = (value: unknown, name: string, warn: Warn) => unknown;

/** The options, with sizes and times as numbers. */
export type ReadOptions = Omit<CreateNodeOptions, Amount> & { readonly [Name in Amount]?: number };
type Amount = 'stateCacheBytes' | 'maxStateBytes' | 'raiseLevelAfter';

export function readNodeOptions(options: CreateNodeOptions, warn: Warn): ReadOptions {
  const read = OPTIONS(options, '', warn) as ReadOptions;
  if (read.cluster !== undefined && (read.join ?? read.ticket) !== undefined)
    warn('cluster is ignored, since a member that joins learns the name. Leave it out.');
  if (read.secret !== undefined && read.security?.peers !== undefined)
    warn('secret is ignored, since security.peers is given. Give only one of them.');
  return read;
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

/** Infinity stands for no limit. Other numbers that `serve` refuses are used, with a warning. */
const positive =
  (reader: Reader): Reader =>
  (value, name, warn) => {
    const read = reader(value, name, warn) as number | undefined;
    if (read === 0 || (Number.isFinite(read) && !Number.isInteger(read)))
      warn(`${name}: ${shown(value)} is not ${whole.expected}.`);
    return read;
  };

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

/** A string that `serve` would parse as `kind`. It is passed on in any case. */
function written(kind: Kind<SettingValue>, expected: string): Reader {
  return (value, name, warn) => {
    if (typeof value === 'string' && value !== '' && kind.read(value) === undefined)
      warn(`${name}: ${shown(value)} is not ${expected}.`);
    return typed('string')(value, name, warn);
  };
}
const hostAndPort = written(address, 'host:port, such as 10.0.0.2:7400');

function listOf(item: Reader): Reader {
  return (value, name, warn) => {
    if (Array.isArray(value))
      return value.map((one, at) => one && item(one, `${name}[${at}]`, warn));
    warn(`${name} must be an array.`);
    return value;
  };
}

/** An array of strings, or one string with commas. */
const texts =
  (item: Reader): Reader =>
  (value, name, warn) =>
    listOf(item)(
      typeof value === 'string' ? value.split(',').map((one) => one.trim()) : value,
      name,
      warn,
    );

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
      const usual = camelCase(key);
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
const token: Reader = (value, name, warn) => {
  if (typeof value === 'string' && !/^\S+$/.test(value))
    warn(`${name} is empty or has white space. Give one word.`);
  return typed('string')(value, name, warn);
};
const tokenList = listOf(fields({ token, role: oneOf(ROLES, 'the token allows nothing') }));
const tokens: Reader = (value, name, warn) => {
  if (Array.isArray(value) && value.length === 0)
    warn(`${name} is empty. Add a token, or leave it out.`);
  return tokenList(value, name, warn);
};
const TLS = { cert: unchanged, key: unchanged, ca: unchanged };

const OPTIONS = fields(
  {
    id: orText(whole),
    address: unchanged,
    clientAddress: unchanged,
    advertise: fields(
      { peer: unchanged, client: unchanged },
      { address: 'peer', clientAddress: 'client' },
    ),
    httpAddress: unchanged,
    data: unchanged,
    machine: unchanged,
    apis: unchanged,
    apiOrigins: texts(written(origins, 'an origin, such as https://example.org, without a path')),
    apiTlsOnly: flag,
    peers: listOf(fields({ id: orText(whole), address: hostAndPort, clientAddress: hostAndPort })),
    join: texts(hostAndPort),
    ticket: unchanged,
    cluster: written(text, 'a name'),
    config: fields(
      Object.fromEntries(
        Object.entries(defaultConfig).map(([name, one]) => [name, raftSetting(name, one)]),
      ),
    ),
    snapshot: fields({
      everyEntries: positive(count),
      everyBytes: positive(bytes),
      mostBytes: positive(bytes),
      keep: count,
      keepBytes: bytes,
      storedBytes: bytes,
    }),
    durability: oneOf(['default', 'paranoid'], 'default is used'),
    state: oneOf(['memory', 'disk'], 'memory is used'),
    skipEntries: listOf(typed('string')),
    stateCacheBytes: positive(bytes),
    maxStateBytes: positive(bytes),
    raiseLevelAfter: positive(milliseconds),
    secret: typed('string'),
    tokens,
    security: fields({
      peers: fields({
        kind: oneOf(['open', 'secret', 'tls'], 'members are not authenticated'),
        secret: typed('string'),
        secondSecret: typed('string'),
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
  OPTION_FOR,
);
