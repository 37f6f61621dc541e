/**
 * Reads a certificate's chain: its dates, and the flaws that show without a handshake. Only a
 * handshake decides that a certificate works (self-handshake.ts). So this file may miss a flaw, but
 * must never find one in a certificate that TLS accepts.
 */
import { X509Certificate } from 'node:crypto';

type Pem = string | Uint8Array;
type Chain = readonly X509Certificate[];
export type Port = 'peers' | 'clients';

/** Must not change once it has been read, since the results are cached. */
interface Certificates {
  readonly cert: Pem;
  readonly ca: Pem;
}

/** A certificate followed by its issuers, as far as they are known. */
interface Path {
  readonly chain: Chain;
  /** `marked` is a CA whose PEM header says TRUSTED CERTIFICATE, and which need not be a root. */
  readonly anchor: 'root' | 'marked' | null;
}

const BLOCK = /-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]*(-----END [A-Z0-9 ]*-----)?/g;
const USAGES = {
  // OpenSSL also accepts Netscape's and Microsoft's Server Gated Crypto.
  serverAuth: ['1.3.6.1.5.5.7.3.1', '2.16.840.1.113730.4.1', '1.3.6.1.4.1.311.10.3.3'],
  clientAuth: ['1.3.6.1.5.5.7.3.2'],
};
/** Members also use their certificate as a client certificate when they connect to each other. */
const USAGES_FOR = { peers: ['serverAuth', 'clientAuth'], clients: ['serverAuth'] } as const;
/** CAs that have all signed each other would form too many paths to list. */
const MAX_PATHS = 64;

/** Parses all certificates in a PEM text. Returns null if there are none or one is damaged. */
export function certificatesIn(text: Pem): Chain | null {
  const blocks = Buffer.from(text).toString('latin1').match(BLOCK) ?? [];
  try {
    return blocks.length === 0 ? null : blocks.map((block) => new X509Certificate(block));
  } catch {
    return null;
  }
}

export const validFrom = (one: X509Certificate): number => Date.parse(one.validFrom);
export const endOf = ({ validTo }: X509Certificate): number => Date.parse(validTo);
export const oneLine = (name = ''): string => name.replaceAll('\n', ', ');

const known = new WeakMap<Certificates, readonly Path[]>();

/** Lists every way from the certificate to a CA. A renewed or cross-signed CA gives several. */
function findPaths(material: Certificates): readonly Path[] {
  const cached = known.get(material);
  if (cached !== undefined) return cached;
  const [given, trusted] = [certificatesIn(material.cert) ?? [], certificatesIn(material.ca) ?? []];
  const unmarked = 'BEGIN CERT';
  const marked = certificatesIn(Buffer.from(material.ca).toString().replaceAll(unmarked, '')) ?? [];
  const has = (all: Chain, { raw }: X509Certificate): boolean =>
    all.some((one) => one.raw.equals(raw));

  const paths: Path[] = [];
  const extend = (chain: Chain): void => {
    if (paths.length >= MAX_PATHS) return;
    const last = chain.at(-1)!;
    const isRoot = (last.subject === last.issuer || last.checkIssued(last)) && has(trusted, last);
    const anchor = has(marked, last) ? 'marked' : isRoot ? 'root' : null;
    // Like OpenSSL, this looks among the certificate's own issuers only if the CA file has none.
    const issuers = [trusted, given]
      .map((all) => all.filter((one) => isSignedBy(last, one) && !has(chain, one)))
      .find((found) => found.length > 0);
    if (anchor !== null || issuers === undefined) paths.push({ chain, anchor });
    else for (const issuer of issuers) extend([...chain, issuer]);
  };
  if (given.length > 0) extend(given.slice(0, 1));
  known.set(material, paths);
  return paths;
}

const isSignedBy = (one: X509Certificate, issuer: X509Certificate): boolean =>
  one.checkIssued(issuer) && one.verify(issuer.publicKey);

/** Prefers the paths that end at a CA, then those that are valid now, then the longest lived. */
function rankPaths(material: Certificates, now: number): readonly Path[] {
  const isTrusted = ({ anchor }: Path): number => Number(anchor !== null);
  const isValid = ({ chain }: Path): number =>
    Number(chain.every((one) => validFrom(one) <= now && now < endOf(one)));
  const ends = ({ chain }: Path): number[] => chain.map(endOf).sort((a, b) => a - b);
  // Paths share their first certificates, so the earliest ends are often equal.
  const outlives = (a: number[], b: number[]): number =>
    a.map((end, at) => end - (b[at] ?? end)).find((difference) => difference !== 0) ?? 0;
  return [...findPaths(material)].sort(
    (a, b) => isTrusted(b) - isTrusted(a) || isValid(b) - isValid(a) || outlives(ends(b), ends(a)),
  );
}

/** Returns the certificate and those of its issuers that are found in `cert` or `ca`. */
export function chainOf(material: Certificates, now: number): Chain {
  return rankPaths(material, now)[0]?.chain ?? [];
}

/** Returns the next time at which a handshake may get another result, or Infinity. */
export function nextChange(material: Certificates, now: number): number {
  const all = findPaths(material).flatMap(({ chain }) => chain);
  return Math.min(...[...all.map(validFrom), ...all.map(endOf)].filter((time) => time > now));
}

/** Returns when a certificate that is not valid yet will work, or null if waiting does not help. */
export function becomesValidAt(material: Certificates, port: Port, now: number): number | null {
  const times = findPaths(material)
    .map(({ chain }) => Math.max(...chain.map(validFrom)))
    .filter((time) => time > now && whyRefused(material, port, time) === null);
  return times.length === 0 ? null : Math.min(...times);
}

/** Returns why peers would reject the certificate, as text to follow "The certificate", or null. */
export function whyRefused(material: Certificates, port: Port, now: number): string | null {
  const flaws = rankPaths(material, now).map((path) => findFlaw(path, port, now));
  return flaws.includes(null) ? null : (flaws[0] ?? null);
}

function findFlaw({ chain, anchor }: Path, port: Port, now: number): string | null {
  for (const [at, one] of chain.entries()) {
    const whose = at === 0 ? '' : `has an issuer (${oneLine(one.subject)}) that `;
    if (now >= endOf(one)) return `${whose}expired on ${one.validTo}: renew it`;
    if (now < validFrom(one))
      return `${whose}is not valid before ${one.validFrom}: wait, or set this host's clock`;
    const isLast = at === chain.length - 1;
    // The mark overrides the usages of a CA.
    if (isLast && anchor === 'marked') return null;
    // Node calls the extended key usage `keyUsage`. A certificate without that extension may be
    // used for any purpose.
    const lacking = USAGES_FOR[port].find(
      (use) => one.keyUsage?.some((id) => USAGES[use].includes(id)) === false,
    );
    if (lacking !== undefined)
      return `${whose}lacks ${lacking}: issue it with extendedKeyUsage=serverAuth,clientAuth`;
    if (at === 0 && !allowsHandshakes(one, port))
      return 'lacks digitalSignature: issue it with keyUsage=digitalSignature';
    if (at > 0 && !isLast && !one.ca)
      return `${whose}is not a CA: issue it with basicConstraints=CA:TRUE`;
  }
  if (anchor !== null) return null;
  return `does not chain to a CA in the CA file: add the certificate of ${oneLine(chain.at(-1)?.issuer)} to that file on all members or, if it is an intermediate, to the end of the certificate's own file`;
}

/**
 * Matches the DER encoding of the key usage extension, and captures its first byte of flags. Node
 * has no API for reading this extension.
 */
const KEY_USAGE = /0603551d0f(?:0101ff)?040[45]030[23]0[0-7](..)/;
const [DIGITAL_SIGNATURE, KEY_ENCIPHERMENT, KEY_AGREEMENT] = [0x80, 0x20, 0x08];

/** If a certificate has the key usage extension, OpenSSL requires one of the `accepted` flags. */
function allowsHandshakes({ raw }: X509Certificate, port: Port): boolean {
  const flags = KEY_USAGE.exec(raw.toString('hex'))?.[1];
  const accepted = DIGITAL_SIGNATURE | KEY_AGREEMENT | (port === 'clients' ? KEY_ENCIPHERMENT : 0);
  return flags === undefined || (Number.parseInt(flags, 16) & accepted) !== 0;
}
