/**
 * Warns about certificates that a new TLS handshake would reject. Open connections keep working,
 * and so hide the problem.
 */
import type { Member } from 'seedraft/core';
import { parseAddress } from '../net/address.ts';
import { namesHost, whyRefused } from '../net/certificate-chain.ts';
import { expiryOf, type TlsMaterial } from '../net/secure-context.ts';
import type { Credentials } from '../settings/credentials.ts';

/** The interval in ms between checks of unchanged certificates. Verifying signatures is costly. */
const INTERVAL = 60_000;

export function watchCertificates(
  credentials: Credentials,
  self: () => Member | undefined,
): () => string | null {
  let checked: readonly unknown[] = [];
  let message = '';
  return () => {
    const [{ peerTls, clientTls }, member] = [credentials, self()];
    const inputs = [peerTls, clientTls, member, Math.floor(Date.now() / INTERVAL)];
    if (inputs.some((one, at) => one !== checked[at])) {
      checked = inputs;
      const peers = peerTls && flawOf(peerTls, 'peers', member?.peerAddress);
      const clients = clientTls && flawOf(clientTls, 'clients', member?.clientAddress);
      message =
        (peers ? `The certificate for members ${peers}. ` : '') +
        (clients ? `The certificate for clients ${clients}. ` : '');
    }
    return message === '' ? null : `${message}Then send SIGHUP.`;
  };
}

function flawOf(material: TlsMaterial, port: 'peers' | 'clients', address = ''): string | null {
  const now = Date.now();
  // An expired certificate is already reported as CERTIFICATE_ENDS.
  if (now >= (expiryOf(material)?.end.getTime() ?? 0)) return null;
  const refusal = whyRefused(material, port, now);
  const host = parseAddress(address)?.host;
  if (refusal !== null || host === undefined || namesHost(material, host)) return refusal;
  return `does not name ${host}, which others use to connect to this member: add it to subjectAltName`;
}
