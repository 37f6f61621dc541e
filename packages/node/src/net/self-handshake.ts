/**
 * Decides whether a certificate works, by a TLS handshake of a member with itself, in memory. Open
 * connections prove nothing, because TLS checks a certificate only when a connection opens.
 */
import { isIP } from 'node:net';
import { Duplex } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { connect, createServer } from 'node:tls';
import { parseAddress } from './address.ts';
import { chainOf, type Port, whyRefused } from './certificate-chain.ts';
import { secureContext, type TlsMaterial } from './secure-context.ts';

export interface CertificateFlaw {
  /** The text follows "The certificate". */
  readonly sentence: string;
  /** True if the certificate is trusted, but is for another host. */
  readonly isNameOnly: boolean;
}

type Failure = Pick<NodeJS.ErrnoException, 'code' | 'message'>;

/** OpenSSL reads whole seconds from a coarse clock, which may be behind `Date.now`. */
const MAX_CLOCK_LAG_MS = 1000;

/** `address` is where others connect to the port. Without it, the name is not checked. */
export async function verifyByHandshake(
  material: TlsMaterial,
  port: Port,
  address = '',
): Promise<CertificateFlaw | null> {
  const host = parseAddress(address)?.host;
  // OpenSSL reads the clock during the handshake, so the explanation must not be of a later time.
  const began = Date.now();
  let failure = await shakeHands(material, port, host);
  if (failure?.code === 'CERT_NOT_YET_VALID' && whyRefused(material, port, began) === null) {
    await pause(MAX_CLOCK_LAG_MS);
    failure = await shakeHands(material, port, host);
  }
  if (failure === null) return null;
  const plain = whyRefused(material, port, began) ?? whyRefused(material, port, Date.now());
  if (plain !== null) return { sentence: plain, isNameOnly: false };
  if (failure.code !== 'ERR_TLS_CERT_ALTNAME_INVALID')
    return { sentence: describeRejection(material, failure), isNameOnly: false };

  // The client has given up before the server could judge the same certificate.
  const graver = await verifyByHandshake(material, port);
  const sentence = `does not name ${host}, which others use to connect to this member: add it to subjectAltName`;
  return graver ?? { sentence, isNameOnly: true };
}

function describeRejection(material: TlsMaterial, { code, message }: Failure): string {
  const [own] = chainOf(material, Date.now());
  const remedy =
    code === 'DEPTH_ZERO_SELF_SIGNED_CERT' && own?.subject === own?.issuer
      ? 'it has the same subject as its CA, so issue it with another subject'
      : 'correct it or its CA, until `openssl verify -CAfile CA -untrusted CERT CERT` accepts it';
  return `is rejected in a TLS handshake (${message.trim()}): ${remedy}`;
}

/** Both sides have the settings of `dial` and `TlsAcceptor`. */
function shakeHands(material: TlsMaterial, port: Port, host?: string): Promise<Failure | null> {
  const [near, far] = streamPair();
  return new Promise<Failure | null>((resolve) => {
    const settings = secureContext(material);
    const requestCert = port === 'peers';
    createServer({ ...settings, requestCert, rejectUnauthorized: false })
      .on('tlsClientError', resolve)
      .on('secureConnection', (socket) => {
        socket.on('error', () => {});
        const code = String(socket.authorizationError);
        resolve(!requestCert || socket.authorized ? null : { code, message: code });
      })
      .emit('connection', far);

    const name =
      host === undefined
        ? { checkServerIdentity: () => undefined }
        : { host, ...(isIP(host) === 0 && { servername: host }) };
    connect({ ...settings, ...name, socket: near, rejectUnauthorized: true }).on('error', resolve);
  })
    .catch((error: Failure) => error)
    .finally(() => {
      near.destroy();
      far.destroy();
    });
}

/** Returns the two ends of a connection in memory. */
function streamPair(): [Duplex, Duplex] {
  const end = (other: () => Duplex): Duplex =>
    new Duplex({
      read() {},
      write(chunk, _, done) {
        // OpenSSL must not be entered again from within its own write.
        setImmediate(() => {
          other().push(chunk);
          done();
        });
      },
    });
  const pair: [Duplex, Duplex] = [end(() => pair[1]), end(() => pair[0])];
  return pair;
}
