/** Verifies certificate chains by issuer and validity period, with the errors of OpenSSL. */
import { X509Certificate } from 'node:crypto';
import { rootCertificates } from 'node:tls';

type Pem = string | Uint8Array;

const MESSAGES = {
  CERT_HAS_EXPIRED: 'certificate has expired',
  CERT_NOT_YET_VALID: 'certificate is not yet valid',
  DEPTH_ZERO_SELF_SIGNED_CERT: 'self-signed certificate',
  SELF_SIGNED_CERT_IN_CHAIN: 'self-signed certificate in certificate chain',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: 'unable to verify the first certificate',
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: 'unable to get local issuer certificate',
} as const;

function certificateError(code: keyof typeof MESSAGES): Error {
  return Object.assign(new Error(MESSAGES[code]), { code });
}

export function certificatesIn(pem: Pem | readonly Pem[]): X509Certificate[] {
  const text = [pem]
    .flat()
    .map((part) => Buffer.from(part as string).toString())
    .join('\n');
  const blocks = text.match(/-----BEGIN [^-]*CERTIFICATE-----[^-]+-----END [^-]*CERTIFICATE-----/g);
  return (blocks ?? []).map((block) => new X509Certificate(block));
}

let defaultRoots: X509Certificate[] | undefined;

/** Returns the error of an untrusted chain, or null. `ca` replaces Node's root certificates. */
export function verifyChain(
  chain: readonly X509Certificate[],
  ca: Pem | readonly Pem[] | undefined,
  now: number,
): Error | null {
  defaultRoots ??= certificatesIn(rootCertificates);
  const roots = ca === undefined ? defaultRoots : certificatesIn(ca);
  const issued = (by: X509Certificate, of: X509Certificate): boolean =>
    of.checkIssued(by) && of.verify(by.publicKey);

  let certificate = chain[0]!;
  for (let depth = 0; depth < chain.length; depth += 1) {
    if (now < Date.parse(certificate.validFrom)) return certificateError('CERT_NOT_YET_VALID');
    if (now > Date.parse(certificate.validTo)) return certificateError('CERT_HAS_EXPIRED');
    const current = certificate;
    const isRoot = roots.some(
      (root) => root.fingerprint256 === current.fingerprint256 || issued(root, current),
    );
    if (isRoot) return null;
    const issuer = chain.find((other) => other !== current && issued(other, current));
    if (issuer === undefined) {
      if (issued(current, current)) {
        return certificateError(
          depth === 0 ? 'DEPTH_ZERO_SELF_SIGNED_CERT' : 'SELF_SIGNED_CERT_IN_CHAIN',
        );
      }
      return certificateError(
        depth === 0 ? 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' : 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
      );
    }
    certificate = issuer;
  }
  return certificateError('SELF_SIGNED_CERT_IN_CHAIN');
}
