/** The kinds of values that settings can have, each with its parser. */
import { MICROS, microsOf } from '../../../basics/src/index.ts';
import { type Address, parseAddress } from '../../../node/src/net/address.ts';
import { ENCRYPTION_FORM, parseEncryption } from '../s3/encryption.ts';
import { readLocation } from '../s3/location.ts';
import { validateEndpoint } from '../s3/sdk.ts';
import { API_NAMES, type ApiName, isApiName } from './api-names.ts';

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

export const text: Kind<string> = {
  operand: '<text>',
  read: (given) => (given.trim() === '' ? undefined : given),
  expected: 'some text',
};

export const path: Kind<string> = { ...text, operand: '<path>', expected: 'a path' };
export const toggle: Kind<boolean> = {
  operand: '',
  read: (given) => (given === 'true' ? true : given === 'false' ? false : undefined),
  expected: 'true or false',
};

export const address: Kind<Address> = {
  operand: '<host:port>',
  read: (given) => parseAddress(given) ?? undefined,
  expected: 'host:port, such as 127.0.0.1:7400 (port 0: any free one)',
};

export const addressOrOff: Kind<Address | null> = {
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

export const addresses = listOf(
  '<host:port>',
  (one) => parseAddress(one) !== null,
  'one or more of host:port, with commas between them',
);

export const members = listOf(
  '<id=peer/client>',
  (one) => parseFirstMember(one) !== null,
  'id=peer-address/client-address, such as 1=10.0.0.1:7400/10.0.0.1:7401',
);

export const peers = listOf(
  '<id=host:port>',
  (one) => parsePeer(one) !== null,
  'id=host:port, such as 2=10.0.0.2:7400',
);

export const apis = listOf(
  '<protocol=[host:]port>',
  (one) => parseApi(one) !== null,
  `one or more of protocol=port or protocol=host:port, such as raftnode=9001 (protocols: ${API_NAMES.join(', ')})`,
);

const isOrigin = (given: string): boolean => URL.canParse(given) && new URL(given).origin === given;
export const origins = listOf(
  '<origin>',
  (one) => one === '*' || isOrigin(one),
  'one or more origins of web pages, without a path or a final slash, such as https://console.example.org:8443, or *',
);

export const entries = listOf(
  '<index:checksum,...>',
  (one) => /^[1-9]\d*:[0-9a-f]{8}$/.test(one),
  'entries as the message of a stopped member names them, such as 17:9f3a11c2',
);

export const whole: Kind<number> = {
  operand: '<n>',
  read: (given) => (/^[1-9]\d{0,14}$/.test(given) ? Number(given) : undefined),
  expected: 'a whole number above 0',
};

export const wholeOrZero: Kind<number> = {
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

export const bucket: Kind<string> = {
  operand: '<s3://bucket/prefix>',
  read: (given) => {
    const location = readLocation(given);
    return typeof location === 'string' || location.isObject ? undefined : given;
  },
  expected: 's3://BUCKET/PREFIX/, without credentials, and a prefix rather than one backup',
};

export const endpoint: Kind<string> = {
  operand: '<url>',
  read: (given) => (validateEndpoint(given) === null ? given : undefined),
  expected: 'the URL of a store without credentials, such as https://s3.example.org',
};

export const encryption: Kind<string> = {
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

/** The roles that a client's token can have. */
export const ROLES = ['read', 'write', 'admin'] as const;

export function oneOf<T extends string>(...choices: readonly T[]): Kind<T> {
  return {
    operand: `<${choices.join('|')}>`,
    read: (given) => choices.find((choice) => choice === given),
    expected: `one of ${choices.join(', ')}`,
  };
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
  readonly protocol: ApiName;
  readonly listen: Address;
}

/** Parses `raftnode=9001` or `raftnode=127.0.0.1:9001`. Returns null if it is invalid. */
export function parseApi(written: string): ApiSetting | null {
  const match = /^([a-z]+)=(.+)$/.exec(written);
  if (match === null || !isApiName(match[1]!)) return null;
  const where = match[2]!;
  const listen = parseAddress(/^\d+$/.test(where) ? `127.0.0.1:${where}` : where);
  return listen === null ? null : { protocol: match[1] as ApiName, listen };
}
