/**
 * Reads the options of `createNode`, which often come from untyped JavaScript or the environment.
 * Each value is checked by the kind of the same setting of `serve`. Combinations of values are
 * checked in member-options.ts.
 */

import { describeUnknownOption, didYouMean } from '../../basics/src/index.ts';
import { isFields, isObject } from '../../codec/src/index.ts';
import { defaultConfig } from '../../core/src/index.ts';
import { type ClientToken, flawOfToken } from '../../node/src/index.ts';
import { UsageError } from '../../support/src/index.ts';
import type { CreateNodeOptions } from './create-node.ts';
import { camelCase, OPTION_FOR } from './option-names.ts';
import { API_NAMES } from './serve/api-names.ts';
import * as kinds from './serve/setting-kinds.ts';

/** Returns the value to use, or throws UsageError. */
type Reader = (value: unknown, name: string) => unknown;
type Readers = Readonly<Record<string, Reader>>;

/** The options, with sizes and times as numbers. */
export type ReadOptions = Omit<CreateNodeOptions, Amount> & { readonly [Name in Amount]?: number };
type Amount = 'stateCacheBytes' | 'maxStateBytes' | 'raiseLevelAfter' | 'effectGrace';

/** Throws UsageError for an unknown option or an invalid value. Null stands for the default. */
export const readNodeOptions = (options: CreateNodeOptions): ReadOptions =>
  OPTIONS(options, '') as ReadOptions;

const isScalar = (value: unknown): boolean =>
  ['string', 'number', 'bigint', 'boolean'].includes(typeof value);

function refuse(name: string, value: unknown, expected: string, hint = ''): never {
  const shown = typeof value === 'string' ? JSON.stringify(value) : `${value}`;
  const given = isScalar(value) ? shown : `this ${typeof value}`;
  throw new UsageError(`${name}: ${given} is not ${expected}.${hint}`);
}

/** The message never shows the value, which may be a secret. */
const checked =
  (isValid: (value: unknown) => boolean, expected: string): Reader =>
  (value, name) => {
    if (isValid(value)) return value;
    throw new UsageError(`${name}: give ${expected}.`);
  };

/** A value that `serve` would read as `kind`, as the result of that parser. */
const parsed =
  (kind: kinds.Kind<kinds.SettingValue>): Reader =>
  (value, name) =>
    (isScalar(value) ? kind.read(`${value}`) : undefined) ?? refuse(name, value, kind.expected);

/** A string that `serve` would read as `kind`, as it is written. */
const written =
  (kind: kinds.Kind<kinds.SettingValue>): Reader =>
  (value, name) =>
    typeof value === 'string' && kind.read(value) !== undefined
      ? value
      : refuse(name, value, kind.expected);

/** A number, or a string of `kind`. Infinity stands for no limit. */
const amount =
  (kind: kinds.Kind<number>, number = kinds.whole): Reader =>
  (value, name) => {
    if (typeof value === 'number' && value >= 1) return Math.floor(value);
    const read = isScalar(value) ? (kind.read(`${value}`) ?? number.read(`${value}`)) : undefined;
    const expected = kind === number ? kind.expected : `${number.expected}, or ${kind.expected}`;
    return read ?? refuse(name, value, expected);
  };

const oneOf =
  (...choices: readonly string[]): Reader =>
  (value, name) =>
    choices.includes(value as string)
      ? value
      : refuse(name, value, kinds.oneOf(...choices).expected, didYouMean(`${value}`, choices));

const listOf =
  (item: Reader): Reader =>
  (value, name) =>
    (checked(Array.isArray, 'an array')(value, name) as unknown[]).map((one, at) =>
      item(one, `${name}[${at}]`),
    );

/** An array of strings, or one string. Each string may list several values, as a flag does. */
const texts =
  (kind: kinds.Kind<readonly string[]>): Reader =>
  (value, name) =>
    // An empty variable of the environment gives an empty string.
    [value].flat().flatMap((one, at) => (one === '' ? [] : parsed(kind)(one, `${name}[${at}]`)));

/** Reads an object. `others` maps names known from `serve` or the client to the option to suggest. */
function fields(
  required: Readers,
  optional: Readers = {},
  others: Readonly<Record<string, string>> = {},
): Reader {
  const readers = { ...required, ...optional };
  return (value, name) => {
    const names = Object.keys(readers);
    const given = checked(isFields, `an object with ${names.join(', ')}`)(value, name) as Readers;
    const prefix = name === '' ? '' : `${name}.`;

    const unknown = describeUnknownOption(given, readers, prefix, (key) => {
      const usual = camelCase(key);
      return Object.hasOwn(others, usual)
        ? ` Did you mean ${others[usual]}?`
        : didYouMean(usual, names);
    });
    if (unknown !== null) throw new UsageError(unknown);
    const missing = Object.keys(required).find((key) => given[key] == null);
    if (missing !== undefined) throw new UsageError(`${prefix}${missing} is missing.`);

    return Object.fromEntries(
      names
        .filter((key) => given[key] != null)
        .map((key) => [key, readers[key]!(given[key], prefix + key)]),
    );
  };
}

const flag = parsed(kinds.toggle);
const hostAndPort = written(kinds.address);
const advertised = written({
  ...kinds.address,
  read: (text) => (kinds.address.read(text)?.port ? text : undefined),
  expected: 'host:port, such as 10.0.0.1:7400',
});
const id = parsed(kinds.whole);
const bytes = amount(kinds.size);
const bytesOrZero = amount(kinds.size, kinds.wholeOrZero);

/** The core checks the ranges of its numbers. */
function raftSetting(name: string, fallback: unknown): Reader {
  if (typeof fallback === 'boolean') return flag;
  if (!Number.isInteger(fallback)) return checked(Number.isFinite, 'a number');
  const isTime = /Timeout|Interval/.test(name);
  const fromText = amount(
    name.endsWith('Bytes') ? kinds.size : isTime ? kinds.duration : kinds.whole,
  );
  return (value, path) => (typeof value === 'number' ? value : fromText(value, path));
}

const isTextOrBytes = (value: unknown): boolean =>
  typeof value === 'string' || value instanceof Uint8Array;
const secret = checked(isTextOrBytes, 'a string of at least 16 characters');
const pem = checked(isTextOrBytes, 'the contents of a PEM file');
const TLS = { cert: pem, key: pem, ca: pem };

const token: Reader = (value, name) => {
  const flaw = typeof value === 'string' ? flawOfToken(value) : 'is not a string. Give one word';
  if (flaw === null) return value;
  throw new UsageError(`${name} ${flaw}.`);
};
const tokenList: Reader = (value, name) => {
  const list = listOf(fields({ token, role: oneOf(...kinds.ROLES) }))(value, name) as ClientToken[];
  for (const [at, one] of list.entries()) {
    const first = list.findIndex((other) => other.token === one.token);
    if (list[first]!.role === one.role) continue;
    throw new UsageError(
      `${name}[${at}] gives the token of ${name}[${first}] another role. Keep one of the two.`,
    );
  }
  return list;
};
/** An empty list would admit everybody. */
const tokens: Reader = (value, name) =>
  checked((list) => Object(list).length > 0, 'at least one, or leave the option out')(
    tokenList(value, name),
    name,
  );

const peerKind = oneOf('open', 'secret', 'tls');
const PEER_SECURITY: Readers = {
  open: fields({ kind: peerKind }),
  secret: fields({ kind: peerKind, secret }, { secondSecret: secret }),
  tls: fields({ kind: peerKind, ...TLS }),
};
const peerSecurity: Reader = (value, name) =>
  PEER_SECURITY[peerKind(Object(value).kind ?? '', `${name}.kind`) as string]!(value, name);

const REQUIRED = {
  address: hostAndPort,
  data: checked((value) => typeof value === 'string' && /^[^\0]+$/.test(value), 'a directory'),
};

const OPTIONS = fields(
  REQUIRED,
  {
    id,
    clientAddress: hostAndPort,
    advertise: fields(
      {},
      { peer: advertised, client: advertised },
      { address: 'peer', clientAddress: 'client' },
    ),
    httpAddress: hostAndPort,
    machine: checked(
      (value) => typeof value === 'function' && !/^class[\s{]/.test(`${value}`),
      'a function that creates the state machine: () => new Machine()',
    ),
    machineFile: checked(
      (value) =>
        value instanceof URL
          ? value.protocol === 'file:'
          : typeof value === 'string' && value !== '',
      "the file of the definition, as in new URL('./machine.ts', import.meta.url)",
    ),
    afterHardStop: oneOf('reload', 'continue'),
    apis: fields({}, Object.fromEntries(API_NAMES.map((name) => [name, hostAndPort]))),
    apiOrigins: texts(kinds.origins),
    apiTlsOnly: flag,
    peers: listOf(
      fields(
        { id, address: hostAndPort },
        // A member without a port for clients has this address in `members`.
        { clientAddress: (value, name) => (value === '' ? value : hostAndPort(value, name)) },
      ),
    ),
    join: texts(kinds.addresses),
    ticket: checked(
      (value) => Array.isArray(Object(value).peers) && Object(value).peers.every(isObject),
      'the object that requestId returned',
    ),
    cluster: written({ ...kinds.text, expected: 'a name' }),
    config: fields(
      {},
      Object.fromEntries(
        Object.entries(defaultConfig).map(([name, one]) => [name, raftSetting(name, one)]),
      ),
    ),
    snapshot: fields(
      {},
      {
        everyEntries: amount(kinds.whole),
        everyBytes: bytes,
        mostBytes: bytes,
        keep: amount(kinds.wholeOrZero, kinds.wholeOrZero),
        keepBytes: bytesOrZero,
        storedBytes: bytesOrZero,
      },
    ),
    durability: oneOf('default', 'paranoid'),
    state: oneOf('memory', 'disk'),
    skipEntries: texts(kinds.entries),
    previousMachine: written({ ...kinds.text, expected: 'a state machine, such as class:Bank' }),
    stateCacheBytes: bytes,
    maxStateBytes: bytes,
    raiseLevelAfter: amount(kinds.duration, kinds.wholeOrZero),
    effectGrace: amount(kinds.duration, kinds.wholeOrZero),
    secret,
    tokens,
    security: fields(
      {},
      {
        peers: peerSecurity,
        clients: fields(
          {},
          { anonymous: oneOf(...kinds.ROLES, 'none'), tokens: tokenList, tls: fields(TLS) },
        ),
      },
    ),
    insecure: flag,
    log: checked(
      (value) => typeof value === 'function',
      'a function, such as (event) => console.log(event)',
    ),
  } satisfies Record<Exclude<keyof CreateNodeOptions, keyof typeof REQUIRED>, Reader>,
  OPTION_FOR,
);
