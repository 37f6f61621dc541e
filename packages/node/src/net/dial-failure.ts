/** Describes a failed connection between members: maps an error code to its cause and remedy. */
import { DNS_TIMEOUT } from '../../../client/src/resolver.ts';

/** `code` is an error code of Node or OpenSSL. Any other text is returned unchanged. */
export function describeFailure(code: string, host: string): string {
  switch (code) {
    case 'ECONNREFUSED':
      return 'nothing listens there: check that the member runs, and that this is its address';
    case 'ETIMEDOUT':
    case 'EHOSTUNREACH':
    case 'EHOSTDOWN':
    case 'ENETUNREACH':
      return 'no answer: check that its host is up, and that all firewalls allow this port';
    case 'ECONNRESET':
      return 'it closes the connection at once: it is starting or stopping, or is not a member. See its log';
    case 'ENOTFOUND':
      return `the host name ${host} was not found: check DNS, and the address`;
    case 'EAI_AGAIN':
    case DNS_TIMEOUT:
      return `DNS gives no answer for the host name ${host}: check the name servers of this host`;
    case 'CERT_HAS_EXPIRED':
      return 'its certificate has expired: renew it, and send that member SIGHUP';
    case 'CERT_NOT_YET_VALID':
      return 'its certificate is not valid yet: check the clocks of both hosts';
    case 'ERR_TLS_CERT_ALTNAME_INVALID':
      return `its certificate is not for ${host}: issue one for that name`;
    case 'DEPTH_ZERO_SELF_SIGNED_CERT':
    case 'SELF_SIGNED_CERT_IN_CHAIN':
    case 'UNABLE_TO_GET_ISSUER_CERT':
    case 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY':
    case 'UNABLE_TO_VERIFY_LEAF_SIGNATURE':
    case 'CERT_SIGNATURE_FAILURE':
      return 'its certificate is not signed by the CA that this member trusts: give all members certificates of the same CA';
    case 'ERR_SSL_WRONG_VERSION_NUMBER':
    case 'ERR_SSL_PACKET_LENGTH_TOO_LONG':
      return 'it does not use TLS, and this member does: configure all members alike';
    default:
      return describeAlert(code) ?? code;
  }
}

/**
 * Describes a TLS alert from the other side, such as ERR_SSL_TLSV1_ALERT_UNKNOWN_CA. Returns null
 * for other codes.
 */
function describeAlert(code: string): string | null {
  const [, alert] = /^ERR_SSL_.*?_ALERT_(\w+)$/.exec(code) ?? [];
  if (alert === undefined) return null;
  const description = alert.toLowerCase().replaceAll('_', ' ');
  return `it does not accept the certificate of this member (${description}): check that it is valid, and that all members have certificates of the same CA`;
}
