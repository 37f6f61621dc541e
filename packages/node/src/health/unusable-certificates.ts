/**
 * Warns about certificates that a new TLS handshake would reject. Open connections keep working,
 * and so hide the problem.
 */
import { nextChange, type Port } from '../net/certificate-chain.ts';
import { expiryOf, type TlsMaterial } from '../net/secure-context.ts';
import { verifyByHandshake } from '../net/self-handshake.ts';
import type { Credentials } from '../settings/credentials.ts';
import type { OwnAddresses } from '../settings/renewal.ts';

/**
 * Returns a check for `Problems.watch`. It begins a handshake only if the result may have changed,
 * and keeps its last answer until that has ended.
 */
export function watchCertificates(
  credentials: Credentials,
  self: () => OwnAddresses | undefined,
): () => string | null {
  let checked: readonly unknown[] = [];
  let message: string | null = null;
  return () => {
    const [{ peerTls, clientTls }, own] = [credentials, self()];
    if (peerTls === null && clientTls === null) return null;
    const changes = [peerTls, clientTls].map((one) => one && nextChange(one, Date.now()));
    const inputs = [peerTls, clientTls, own?.peerAddress, own?.clientAddress, ...changes];
    if (inputs.some((one, at) => one !== checked[at])) {
      checked = inputs;
      void describeUnusable(credentials, own).then((found) => {
        if (checked === inputs) message = found;
      });
    }
    return message;
  };
}

export async function describeUnusable(
  { peerTls, clientTls }: Credentials,
  own: OwnAddresses | undefined,
): Promise<string | null> {
  const peers = await findFlaw(peerTls, 'peers', own?.peerAddress);
  const clients = await findFlaw(clientTls, 'clients', own?.clientAddress);
  const flaws =
    (peers ? `The certificate for members ${peers}. ` : '') +
    (clients ? `The certificate for clients ${clients}. ` : '');
  return flaws === '' ? null : `${flaws}Then send SIGHUP.`;
}

async function findFlaw(
  material: TlsMaterial | null,
  port: Port,
  address?: string,
): Promise<string | undefined> {
  // An expired certificate is already reported as CERTIFICATE_ENDS.
  if (material === null || Date.now() >= (expiryOf(material)?.end.getTime() ?? 0)) return;
  return (await verifyByHandshake(material, port, address))?.sentence;
}
