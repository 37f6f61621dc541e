/**
 * Decides whether new certificates may replace those in use. Only a certificate that is worse than
 * the old one is refused. Other flaws are reported as problems.
 */
import { becomesValidAt, certificatesIn, type Port, whyRefused } from '../net/certificate-chain.ts';
import { type TlsMaterial, validateTls } from '../net/secure-context.ts';
import { verifyByHandshake } from '../net/self-handshake.ts';

/** Fields that are left out stay unchanged. */
export interface Renewal {
  readonly peers?: TlsMaterial;
  readonly clients?: TlsMaterial;
}

/** Where others connect to a member, which its certificates must name. */
export interface OwnAddresses {
  readonly peerAddress: string;
  readonly clientAddress: string;
}

interface InUse {
  readonly peerTls: TlsMaterial | null;
  readonly clientTls: TlsMaterial | null;
}

interface Change {
  readonly port: Port;
  readonly old: TlsMaterial;
  readonly next: TlsMaterial;
}

export class RefusedCertificate extends TypeError {
  /** When the certificate becomes valid, in ms since 1970, or null if waiting does not help. */
  readonly validAt: number | null;

  constructor({ port, next }: Change, flaw: string, checkedAt: number) {
    super(`The new certificate for ${port === 'peers' ? 'members' : port} ${flaw}.`);
    this.validAt = becomesValidAt(next, port, checkedAt);
  }
}

/** Throws for the flaws that show without a handshake. */
export function checkRenewal(inUse: InUse, renewal: Renewal): void {
  const now = Date.now();
  for (const change of listChanges(inUse, renewal)) {
    const flaw = whyRefused(change.next, change.port, now);
    if (flaw !== null && whyRefused(change.old, change.port, now) === null)
      throw new RefusedCertificate(change, flaw, now);
  }
}

/** Rejects if a new certificate gets less far in a handshake than the old one. */
export async function verifyRenewal(
  inUse: InUse,
  renewal: Renewal,
  own: OwnAddresses | undefined,
): Promise<void> {
  for (const change of listChanges(inUse, renewal)) {
    const { port, old, next } = change;
    const address = port === 'peers' ? own?.peerAddress : own?.clientAddress;
    const now = Date.now();
    const flaw = await verifyByHandshake(next, port, address);
    if (flaw === null) continue;
    const before = await verifyByHandshake(old, port, address);
    if (before === null || (before.isNameOnly && !flaw.isNameOnly))
      throw new RefusedCertificate(change, flaw.sentence, now);
  }
}

/**
 * Throws if a file cannot be read. A new CA file beside an unchanged certificate is no change, since
 * the removal of a CA must always take effect.
 */
function listChanges({ peerTls, clientTls }: InUse, { peers, clients }: Renewal): Change[] {
  const all = [
    { port: 'peers', old: peerTls, next: peers },
    { port: 'clients', old: clientTls, next: clients },
  ] as const;
  return all.flatMap(({ port, old, next }) => {
    if (next === undefined) return [];
    const error = validateTls(next);
    if (error !== null) throw new TypeError(`${port}.${error.part} ${error.sentence}`);
    if (old === null) return [];
    const isSame = certificatesIn(old.cert)?.join() === certificatesIn(next.cert)?.join();
    return isSame ? [] : [{ port, old, next }];
  });
}
