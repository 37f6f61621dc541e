/**
 * Validates a certificate as a peer would in a TLS handshake. Working connections do not prove that
 * a certificate is still valid, because TLS checks it only when a connection opens.
 */
import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';

type Pem = string | Uint8Array;
type Chain = readonly X509Certificate[];

interface Certificates {
  readonly cert: Pem;
  readonly ca: Pem;
}

const BLOCK = /-----BEGIN (?:TRUSTED |X509 )?CERTIFICATE-----[^-]*(-----END [A-Z0-9 ]*-----)?/g;
const USAGES = { serverAuth: '1.3.6.1.5.5.7.3.1', clientAuth: '1.3.6.1.5.5.7.3.2' };
/** Members also use their certificate as a client certificate when they connect to each other. */
const USAGES_FOR = { peers: ['serverAuth', 'clientAuth'], clients: ['serverAuth'] } as const;

/** Parses all certificates in a PEM text. Returns null if there are none or one is damaged. */
export function certificatesIn(text: Pem): Chain | null {
  const blocks = Buffer.from(text).toString('latin1').match(BLOCK) ?? [];
  try {
    return blocks.length === 0 ? null : blocks.map((block) => new X509Certificate(block));
  } catch {
    return null;
  }
}

export const endOf = ({ validTo }: X509Certificate): number => Date.parse(validTo);

const isSignedBy = (one: X509Certificate, issuer: X509Certificate): boolean =>
  one.checkIssued(issuer) && one.verify(issuer.publicKey);

/** Returns the certificate and those of its issuers that are found in `cert` or `ca`. */
export function chainOf({ cert, ca }: Certificates, now: number): Chain & { isTrusted: boolean } {
  const [given, trusted] = [certificatesIn(cert) ?? [], certificatesIn(ca) ?? []];
  const isInBundle = ({ raw }: X509Certificate): boolean =>
    trusted.some((one) => one.raw.equals(raw));
  const chain = given.slice(0, 1);
  const isLater = (one: X509Certificate): number => Number(Date.parse(one.validFrom) > now);
  // A CA whose PEM header says TRUSTED CERTIFICATE ends a chain, even if it is not a root CA.
  const marked = certificatesIn(Buffer.from(ca).toString().replaceAll('BEGIN CERT', '')) ?? [];
  for (const last of chain) {
    if (marked.some(({ raw }) => raw.equals(last.raw)))
      return Object.assign(chain, { isTrusted: true });
    if (last.subject === last.issuer && last.verify(last.publicKey))
      return Object.assign(chain, { isTrusted: isInBundle(last) });
    // Like OpenSSL, prefer an issuer from the CA file. A renewed issuer may have several
    // certificates, so prefer one that is valid now.
    const [issuer] = [trusted, given].flatMap((all) =>
      all
        .filter((one) => !chain.includes(one) && isSignedBy(last, one))
        .sort((one, other) => isLater(one) - isLater(other) || endOf(other) - endOf(one)),
    );
    if (issuer !== undefined) chain.push(issuer);
  }
  return Object.assign(chain, { isTrusted: false });
}

/** Returns why peers would reject the certificate, as text to follow "The certificate", or null. */
export function whyRefused(
  material: Certificates,
  port: keyof typeof USAGES_FOR,
  now: number,
): string | null {
  const chain = chainOf(material, now);
  for (const [at, one] of chain.entries()) {
    const whose = at === 0 ? '' : `has an issuer (${oneLine(one.subject)}) that `;
    if (now >= endOf(one)) return `${whose}expired on ${one.validTo}: renew it`;
    if (now < Date.parse(one.validFrom))
      return `${whose}is not valid before ${one.validFrom}: wait, or set this host's clock`;
    // Node calls the extended key usage `keyUsage`. A certificate without that extension may be
    // used for any purpose.
    const lacking = USAGES_FOR[port].find((use) => one.keyUsage?.includes(USAGES[use]) === false);
    if (lacking !== undefined)
      return `${whose}lacks ${lacking}: issue it with extendedKeyUsage=serverAuth,clientAuth`;
    if (at > 0 && at < chain.length - 1 && !one.ca)
      return `${whose}is not a CA: issue it with basicConstraints=CA:TRUE`;
  }
  if (chain[0] !== undefined && !allowsHandshakes(chain[0], port))
    return 'lacks digitalSignature: issue it with keyUsage=digitalSignature';
  if (chain.isTrusted) return null;
  return `does not chain to a CA in the CA file: add the certificate of ${oneLine(chain.at(-1)?.issuer)} to that file on all members or, if it is an intermediate, to the end of the certificate's own file`;
}

/**
 * Matches the DER encoding of the key usage extension, and captures its first byte of flags. Node
 * has no API for reading this extension.
 */
const KEY_USAGE = /0603551d0f(?:0101ff)?040[45]030[23]0[0-7](..)/;
const [DIGITAL_SIGNATURE, KEY_ENCIPHERMENT, KEY_AGREEMENT] = [0x80, 0x20, 0x08];

/** If a certificate has the key usage extension, OpenSSL requires one of the `accepted` flags. */
function allowsHandshakes({ raw }: X509Certificate, port: keyof typeof USAGES_FOR): boolean {
  const flags = KEY_USAGE.exec(raw.toString('hex'))?.[1];
  const accepted = DIGITAL_SIGNATURE | KEY_AGREEMENT | (port === 'clients' ? KEY_ENCIPHERMENT : 0);
  return flags === undefined || (Number.parseInt(flags, 16) & accepted) !== 0;
}

export function namesHost({ cert }: Certificates, host: string): boolean {
  const own = certificatesIn(cert)?.[0];
  const bare = host.replace(/%.*|\.$/, '');
  return (isIP(bare) === 0 ? own?.checkHost(bare) : own?.checkIP(bare)) !== undefined;
}

const oneLine = (name = ''): string => name.replaceAll('\n', ', ');
