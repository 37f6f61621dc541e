/** Issues certificates with any dates and extensions, including ones that `openssl` would not. */
import { createHash, generateKeyPairSync, type KeyObject, randomBytes, sign } from 'node:crypto';

export const DAY = 86_400_000;

export interface Issued {
  readonly subject: string;
  readonly keys: { readonly publicKey: KeyObject; readonly privateKey: KeyObject };
  readonly cert: string;
  readonly key: string;
}

export interface Profile {
  /** Without it, the certificate signs itself. */
  readonly by?: Issued;
  readonly keys?: Issued['keys'];
  /** The dates, in ms from now. */
  readonly from?: number;
  readonly to?: number;
  /** Null leaves out basicConstraints. */
  readonly isCa?: boolean | null;
  readonly pathLength?: number;
  /** Host names, and IPv4 addresses. A certificate that is no CA has 127.0.0.1 by default. */
  readonly hosts?: readonly string[];
  readonly permittedHosts?: readonly string[];
  readonly purposes?: readonly (keyof typeof PURPOSES)[];
  readonly usages?: readonly (keyof typeof USAGES)[];
  readonly hasKeyIds?: boolean;
  readonly unknownExtension?: 'critical' | 'optional';
  readonly digest?: keyof typeof SIGNATURES;
}

const PURPOSES = {
  server: '1.3.6.1.5.5.7.3.1',
  client: '1.3.6.1.5.5.7.3.2',
  code: '1.3.6.1.5.5.7.3.3',
  any: '2.5.29.37.0',
  gated: '2.16.840.1.113730.4.1',
};
const USAGES = { signature: 0x80, encipherment: 0x20, agreement: 0x08, certificates: 0x04 };
/** Issuers have keys on an elliptic curve. */
const SIGNATURES = { sha256: '1.2.840.10045.4.3.2', sha1: '1.2.840.10045.4.1' };

type Bytes = Uint8Array | readonly number[];

function der(tag: number, ...contents: Bytes[]): Buffer {
  const bytes = contents.flatMap((one) => [...one]);
  const digits = [bytes.length >> 8, bytes.length & 0xff].slice(bytes.length > 0xff ? 0 : 1);
  const prefix = bytes.length < 0x80 ? [] : [0x80 + digits.length];
  return Buffer.from([tag, ...prefix, ...digits, ...bytes]);
}

const list = (...contents: Bytes[]): Buffer => der(0x30, ...contents);
const TRUE = der(1, [0xff]);

function objectId(dotted: string): Buffer {
  const [first = 0, second = 0, ...rest] = dotted.split('.').map(Number);
  const base128 = (n: number, more = 0): number[] => [
    ...(n > 0x7f ? base128(n >> 7, 0x80) : []),
    (n & 0x7f) | more,
  ];
  return der(6, ...[40 * first + second, ...rest].map((n) => base128(n)));
}

const name = (text: string): Buffer =>
  list(der(0x31, list(objectId('2.5.4.3'), der(0x0c, Buffer.from(text)))));

function date(fromNow: number): Buffer {
  const digits = `${new Date(Date.now() + fromNow).toISOString().replace(/\D/g, '').slice(0, 14)}Z`;
  return digits < '2050' ? der(0x17, Buffer.from(digits.slice(2))) : der(0x18, Buffer.from(digits));
}

const host = (text: string, mask: number[] = []): Buffer =>
  /^[\d.]+$/.test(text)
    ? der(0x87, text.split('.').map(Number), mask)
    : der(0x82, Buffer.from(text));

const publicBytes = ({ publicKey }: Issued['keys']): Buffer =>
  publicKey.export({ type: 'spki', format: 'der' });
const keyId = (keys: Issued['keys']): Buffer =>
  createHash('sha1').update(publicBytes(keys)).digest();

function extensions(profile: Profile, own: Issued['keys'], issuer: Issued['keys']): Buffer {
  const { isCa = false, pathLength, purposes, usages, permittedHosts, unknownExtension } = profile;
  const { hasKeyIds = true, hosts = isCa ? [] : ['127.0.0.1'] } = profile;
  const flags = usages?.reduce((all, one) => all | USAGES[one], 0) ?? 0;
  const limit = pathLength === undefined ? [] : der(2, [pathLength]);
  const permitted = permittedHosts?.map((one) => list(host(one, [255, 255, 255, 255])));
  const all = {
    '2.5.29.19': isCa !== null && list(isCa ? TRUE : [], limit),
    '2.5.29.14': hasKeyIds && der(4, keyId(own)),
    '2.5.29.35': hasKeyIds && list(der(0x80, keyId(issuer))),
    '2.5.29.17': hosts.length > 0 && list(...hosts.map((one) => host(one))),
    '2.5.29.37': purposes && list(...purposes.map((one) => objectId(PURPOSES[one]))),
    '2.5.29.15': usages && der(3, [Math.log2(flags & -flags), flags]),
    '2.5.29.30': permitted && list(der(0xa0, ...permitted)),
    '1.2.3.4': unknownExtension && der(5),
  };
  const encoded = Object.entries(all).map(([id, value]) => {
    const isCritical = id === '1.2.3.4' && unknownExtension === 'critical';
    return value ? list(objectId(id), isCritical ? TRUE : [], der(4, value)) : [];
  });
  return der(0xa3, list(...encoded));
}

export function issue(subject: string, profile: Profile = {}): Issued {
  const { keys = generateKeyPairSync('ec', { namedCurve: 'P-256' }), digest = 'sha256' } = profile;
  const { by = { subject, keys }, from = -DAY, to = 365 * DAY } = profile;
  const algorithm = list(objectId(SIGNATURES[digest]));
  const signed = list(
    der(0xa0, der(2, [2])),
    der(2, [1], randomBytes(8)),
    algorithm,
    name(by.subject),
    list(date(from), date(to)),
    name(subject),
    publicBytes(keys),
    extensions(profile, keys, by.keys),
  );
  const whole = list(signed, algorithm, der(3, [0], sign(digest, signed, by.keys.privateKey)));
  const text = whole.toString('base64').replace(/.{1,64}/g, '$&\n');
  return {
    subject,
    keys,
    cert: `-----BEGIN CERTIFICATE-----\n${text}-----END CERTIFICATE-----\n`,
    key: String(keys.privateKey.export({ type: 'pkcs8', format: 'pem' })),
  };
}

/** Returns a member's three files. `chain` begins with its own certificate. */
export function files(chain: readonly Issued[], cas: readonly Pick<Issued, 'cert'>[]) {
  const joined = (all: readonly Pick<Issued, 'cert'>[]): string =>
    all.map(({ cert }) => cert).join('');
  return { cert: joined(chain), key: chain[0]!.key, ca: joined(cas) };
}
