/** Recognises connection errors that waiting does not resolve: wrong TLS settings. */
import type { Rejection } from './engine/index.ts';

const UNTRUSTED: ReadonlySet<string> = new Set([
  'CERT_SIGNATURE_FAILURE',
  'CERT_UNTRUSTED',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'INVALID_CA',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);

/** Returns the rejection for a permanent error, or null if the error may be temporary. */
export function permanentFailure(address: string, error: NodeJS.ErrnoException): Rejection | null {
  const { code = '', message } = error;
  if (/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/.test(code) || /wrong version/.test(message)) {
    const reason = `${address} does not speak TLS; connect without a CA (remove --tls-ca), or check the port`;
    return { code: 'TLS_UNSUPPORTED', reason };
  }
  const problem = describeCertificateError(code, message);
  return problem === null
    ? null
    : { code: 'CERTIFICATE_REFUSED', reason: `${address}: ${problem}` };
}

function describeCertificateError(code: string, message: string): string | null {
  if (UNTRUSTED.has(code)) {
    return 'its certificate is not signed by the CA that was given (--tls-ca)';
  }
  switch (code) {
    case 'ERR_TLS_CERT_ALTNAME_INVALID':
      return `its certificate is for another name; connect by a host name that the certificate lists. ${message}`;
    case 'CERT_HAS_EXPIRED':
      return 'its certificate has expired; renew it, and send the member SIGHUP';
    case 'CERT_NOT_YET_VALID':
      return "its certificate is not valid yet; check this host's clock";
    default:
      return null;
  }
}
