/**
 * The three messages of a handshake, as in TLS 1.3. They negotiate the version and the protocol
 * (ALPN), and carry certificates, of which issuer, name and date are verified.
 */
import type { X509Certificate } from 'node:crypto';
import process from 'node:process';
import type { PeerCertificate } from 'node:tls';
import { certificatesIn, verifyChain } from '../../kernel/certificates.ts';
import { codedError } from '../../kernel/errors.ts';
import type { Endpoint } from '../../kernel/ports.ts';
import type { ThreadHost } from '../thread-host.ts';
import { plainError } from './net-errors.ts';
import { type Defaults, type Secrets, type SecureContext, versionsOf } from './tls-context.ts';

type OnContext = (error: Error | null, context?: SecureContext | SecureContext['context']) => void;

export interface TlsOptions extends Secrets {
  readonly secureContext?: SecureContext;
  readonly isServer?: boolean;
  readonly servername?: string | undefined;
  readonly rejectUnauthorized?: boolean;
  readonly requestCert?: boolean;
  readonly ALPNProtocols?: readonly string[] | Uint8Array | undefined;
  readonly ALPNCallback?: (offer: {
    servername: string;
    protocols: string[];
  }) => string | undefined;
  readonly SNICallback?: (name: string, done: OnContext) => void;
}

interface Message {
  readonly name?: string;
  readonly versions?: readonly string[];
  readonly protocols?: string[];
  readonly certificates?: string;
  readonly wantsCertificate?: boolean;
  /** OpenSSL's words for why the sender gives up. */
  readonly alert?: string;
}

/** The socket, as the handshake needs it. */
export interface HandshakeOwner {
  send(bytes: Buffer): void;
  fail(error: Error): void;
  /** `distrust` is why the peer's certificate is not valid. Returns false to end the handshake. */
  accepts(distrust: Error | null): boolean;
  /** Accepts the peer without a certificate. Returns false if the socket has been destroyed. */
  trust(): boolean;
  onSecure(): void;
}

/** Messages begin like TLS records, since servers tell TLS from other protocols by these bytes. */
const MAGIC = Buffer.from([0x16, 0x03, 0x01]);
const HEADER_BYTES = 7;

function sslError(reason: string): Error {
  const code = `ERR_SSL_${reason.toUpperCase().replaceAll(' ', '_')}`;
  const error = plainError(code, `SSL routines::${reason}`);
  return Object.assign(error, { library: 'SSL routines', reason });
}

/** Protocols are names, or bytes in which each name follows its length. */
function protocolsIn(given: TlsOptions['ALPNProtocols']): string[] {
  if (!(given instanceof Uint8Array)) return [...(given ?? [])];
  const names: string[] = [];
  for (let at = 0; at < given.length; at += given[at]! + 1) {
    names.push(Buffer.from(given.subarray(at + 1, at + 1 + given[at]!)).toString());
  }
  return names;
}

export class Handshake {
  isDone = false;
  servername: string | false = false;
  protocol: string | false = false;
  version: string | null = null;
  peers: X509Certificate[] = [];
  secrets: Secrets;
  readonly options: TlsOptions;
  readonly #host: ThreadHost;
  readonly #owner: HandshakeOwner;
  #isStarted = false;
  #received: Buffer = Buffer.alloc(0);

  constructor(host: ThreadHost, options: TlsOptions, owner: HandshakeOwner) {
    this.#host = host;
    this.#owner = owner;
    this.options = options;
    this.secrets = options.secureContext?.context.secrets ?? options;
    this.servername = options.servername || false;
  }

  get #versions(): string[] {
    return versionsOf(this.secrets, this.#host.builtin('tls') as Defaults);
  }

  /** OpenSSL completes a single certificate with the issuers that `ca` has, but for the root. */
  get #certificates(): string {
    const chain = certificatesIn(this.secrets.cert ?? '');
    const known = chain.length === 1 ? certificatesIn(this.secrets.ca ?? '') : [];
    for (const last of chain) {
      const issuer = known.find((one) => last.checkIssued(one) && !one.checkIssued(one));
      if (issuer !== undefined && !chain.includes(issuer)) chain.push(issuer);
    }
    return chain.join('\n');
  }

  #send(message: Message): void {
    const body = Buffer.from(JSON.stringify(message));
    const header = Buffer.alloc(HEADER_BYTES);
    MAGIC.copy(header);
    header.writeUInt32BE(body.length, MAGIC.length);
    this.#owner.send(Buffer.concat([header, body]));
  }

  #giveUp(alert: string, reason: string): void {
    this.#send({ alert });
    this.#owner.fail(sslError(reason));
  }

  /** Takes bytes of the peer. `unread` gets those that follow a message. */
  read(bytes: Buffer, unread: (rest: Buffer) => void): void {
    const all = Buffer.concat([this.#received, bytes]);
    this.#received = all;
    if (!MAGIC.subarray(0, all.length).equals(all.subarray(0, MAGIC.length))) {
      const isHttp = this.options.isServer && /^(GET |POST|HEAD|PUT )/.test(all.toString('latin1'));
      this.#owner.fail(sslError(isHttp ? 'http request' : 'wrong version number'));
      return;
    }
    const end =
      all.length < HEADER_BYTES ? Infinity : HEADER_BYTES + all.readUInt32BE(MAGIC.length);
    if (all.length < end) return;

    this.#received = Buffer.alloc(0);
    if (all.length > end) unread(all.subarray(end));
    const message = parse(all.toString('utf8', HEADER_BYTES, end));
    if (message.alert !== undefined) this.#owner.fail(sslError(message.alert));
    else if (!this.options.isServer) this.#onServerHello(message);
    else if (this.version === null) this.#onClientHello(message);
    else this.#onFinished(message);
  }

  peerCertificate(isDetailed: boolean): PeerCertificate {
    const chain = (isDetailed ? this.#chain() : this.peers.slice(0, 1)).map((one) => ({
      one,
      legacy: one.toLegacyObject(),
    }));
    for (const { one, legacy } of isDetailed ? chain : []) {
      const issuer = chain.find((other) => one.checkIssued(other.one));
      if (issuer !== undefined) Object.assign(legacy, { issuerCertificate: issuer.legacy });
    }
    return (chain[0]?.legacy ?? {}) as PeerCertificate;
  }

  #chain(): X509Certificate[] {
    return this.peers.length === 0 ? [] : [...this.peers, ...certificatesIn(this.secrets.ca ?? '')];
  }

  #verify(certificates = ''): boolean {
    this.peers = certificatesIn(certificates);
    return this.#owner.accepts(
      this.peers.length === 0
        ? plainError('UNABLE_TO_GET_ISSUER_CERT', 'unable to get issuer certificate')
        : verifyChain(this.peers, this.secrets.ca, this.#host.wallMillis()),
    );
  }

  #finish(): void {
    this.isDone = true;
    this.#owner.onSecure();
  }

  // --- as a client

  start(server: Endpoint | null): void {
    if (this.#isStarted || this.options.isServer) return;
    this.#isStarted = true;
    const protocols = protocolsIn(this.options.ALPNProtocols);
    if (server !== null && this.#host.resolve(server.address)?.offloadsTls(server.port))
      process.nextTick(() => this.#skip(protocols));
    else this.#send({ name: this.servername || '', versions: this.#versions, protocols });
  }

  /** A stand-in cannot have its provider's certificate, so it is trusted without a handshake. */
  #skip(protocols: readonly string[]): void {
    this.version = this.#versions.at(-1) ?? null;
    this.protocol = protocols.includes('http/1.1') ? 'http/1.1' : (protocols[0] ?? false);
    if (this.#owner.trust()) this.#finish();
  }

  #onServerHello({ versions, protocols, certificates, wantsCertificate }: Message): void {
    this.version = versions?.[0] ?? null;
    this.protocol = protocols?.[0] ?? false;
    if (!this.#verify(certificates)) return;
    this.#send({ certificates: wantsCertificate ? this.#certificates : '' });
    this.#finish();
  }

  // --- as a server

  #onClientHello(hello: Message): void {
    const { SNICallback: choose } = this.options;
    this.servername = hello.name || false;
    this.version = this.#versions.findLast((one) => hello.versions?.includes(one)) ?? null;
    if (this.version === null) this.#giveUp('tlsv1 alert protocol version', 'unsupported protocol');
    else if (choose === undefined || !hello.name) this.#answer(hello);
    else {
      choose(hello.name, (error, chosen) => {
        const context = chosen && ('context' in chosen ? chosen.context : chosen);
        if (error) this.#owner.fail(error);
        else if (context && !context.secrets) this.#owner.fail(new Error('Invalid SNI context'));
        else {
          this.secrets = context?.secrets ?? this.secrets;
          this.#answer(hello);
        }
      });
    }
  }

  #answer({ name = '', protocols: offered = [] }: Message): void {
    const { ALPNCallback: choose, ALPNProtocols, requestCert = false } = this.options;
    const own = protocolsIn(ALPNProtocols);
    if (offered.length > 0 && (choose !== undefined || own.length > 0)) {
      const chosen = choose
        ? choose({ servername: name, protocols: offered })
        : own.find((one) => offered.includes(one));
      if (chosen === undefined) {
        this.#giveUp('tlsv1 alert no application protocol', 'no application protocol');
        return;
      }
      if (!offered.includes(chosen)) {
        const message = `The ALPN callback returned ${chosen}, which the client did not offer`;
        throw codedError(TypeError, 'ERR_TLS_ALPN_CALLBACK_INVALID_RESULT', message);
      }
      this.protocol = chosen;
    }

    const certificates = this.#certificates;
    if (certificates === '') this.#giveUp('sslv3 alert handshake failure', 'no shared cipher');
    else {
      const protocols = this.protocol === false ? [] : [this.protocol];
      this.#send({
        versions: [this.version!],
        protocols,
        certificates,
        wantsCertificate: requestCert,
      });
    }
  }

  #onFinished({ certificates }: Message): void {
    const { requestCert, rejectUnauthorized } = this.options;
    if (requestCert && rejectUnauthorized && !certificates) {
      this.#owner.fail(sslError('peer did not return a certificate'));
    } else if (!requestCert || this.#verify(certificates)) this.#finish();
  }
}

/** The peer may be no simulated TLS socket, and send anything. */
function parse(text: string): Message {
  try {
    return { ...JSON.parse(text) };
  } catch {
    return { alert: 'unexpected message' };
  }
}
