/**
 * `node:tls` for one program. It simulates certificate verification (issuer, name and date) and
 * protocol negotiation (ALPN), in the usual round trip. Data is sent unencrypted, since real
 * encryption would draw real random numbers. So damaged or forged records, sessions and ciphers
 * cannot be tested.
 */
import type { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import realTls, { type PeerCertificate } from 'node:tls';
import { certificatesIn, checkKey, verifyChain } from '../../kernel/certificates.ts';
import { callbackOf, type NetHost, targetOf } from './net-host.ts';
import { SimulatedServer } from './server.ts';
import { SimulatedSocket } from './socket.ts';

type Pem = string | Uint8Array;
interface Secrets {
  readonly cert?: Pem | readonly Pem[];
  readonly key?: Pem;
  readonly passphrase?: string;
  readonly ca?: Pem | readonly Pem[];
}
interface Context {
  readonly context: Secrets;
}
type OnContext = (error: Error | null, context?: Context) => void;
export interface TlsOptions extends Secrets {
  readonly secureContext?: Context;
  readonly servername?: string;
  readonly host?: string;
  readonly socket?: SimulatedSocket;
  readonly isServer?: boolean;
  readonly rejectUnauthorized?: boolean;
  readonly requestCert?: boolean;
  readonly ALPNProtocols?: readonly string[];
  readonly checkServerIdentity?: (name: string, certificate: PeerCertificate) => Error | undefined;
  readonly SNICallback?: (name: string, done: OnContext) => void;
}

/**
 * Handshake messages begin like TLS records, since servers tell TLS from other protocols by these
 * bytes.
 */
const MAGIC = Buffer.from([0x16, 0x03, 0x01]);
const HEADER_BYTES = 7;

interface Hello {
  readonly name?: string;
  readonly protocols?: readonly string[];
  readonly certificates?: string;
  readonly protocol?: string | false;
  readonly failure?: string;
}

function frame(hello: Hello): Buffer {
  const body = Buffer.from(JSON.stringify(hello));
  const header = Buffer.alloc(HEADER_BYTES);
  MAGIC.copy(header);
  header.writeUInt32BE(body.length, MAGIC.length);
  return Buffer.concat([header, body]);
}

function textOf(cert: Secrets['cert']): string {
  return certificatesIn(cert ?? '').join('\n');
}

export interface Tls {
  /** `node:tls` */
  readonly module: Readonly<Record<string, unknown>>;
  connect(options: object): SimulatedSocket;
  listen(options: object): SimulatedServer;
}

export function tlsOf(
  host: NetHost,
  hostDate: DateConstructor,
  env: Readonly<Record<string, string>>,
): Tls {
  const isLax = env.NODE_TLS_REJECT_UNAUTHORIZED === '0';

  class TLSSocket extends SimulatedSocket {
    readonly encrypted = true;
    authorized = false;
    authorizationError: unknown = null;
    alpnProtocol: string | false | null = null;
    servername: string | false = false;
    secureConnecting = true;
    readonly #options: TlsOptions;
    #peers: X509Certificate[] = [];

    constructor(socket?: SimulatedSocket | null, options: TlsOptions = {}) {
      super(host, { allowHalfOpen: false });
      this.#options = options;
      this.handshake = (bytes) => this.#read(bytes);
      if (!socket) return;

      const take = (): void => {
        const { connection, peer, unread } = socket.detach();
        this.adopt(connection, peer);
        if (!this.#options.isServer) this.#sendClientHello();
        // The caller adds its listeners first.
        queueMicrotask(() => {
          if (unread !== null) this.onBytes(unread);
          connection.resume();
        });
      };
      if (socket.connecting) socket.once('connect', take);
      else take();
      socket.once('error', (error) => this.destroy(error));
    }

    get #secrets(): Secrets {
      return this.#options.secureContext?.context ?? this.#options;
    }

    protected override begin(): void {
      if (this.handshake === null) super.begin();
      else this.#sendClientHello();
    }

    #sendClientHello(): void {
      const { servername, host: name = '', ALPNProtocols: protocols = [] } = this.#options;
      this.servername = servername ?? (isIP(name) === 0 ? name : '');
      const certificates = textOf(this.#secrets.cert);
      this.writeHandshake(frame({ name: this.servername, protocols, certificates }));
    }

    #read(bytes: Buffer): Buffer | null {
      if (!MAGIC.subarray(0, bytes.length).equals(bytes.subarray(0, MAGIC.length))) {
        const error = new Error('SSL routines:ssl3_get_record:wrong version number');
        this.#fail(Object.assign(error, { code: 'EPROTO', syscall: 'write' }));
        return null;
      }

      const end =
        HEADER_BYTES + (bytes.length < HEADER_BYTES ? 0 : bytes.readUInt32BE(MAGIC.length));
      if (bytes.length < HEADER_BYTES || bytes.length < end) return null;
      const hello = JSON.parse(bytes.toString('utf8', HEADER_BYTES, end)) as Hello;
      if (this.#options.isServer) this.#onClientHello(hello);
      else this.#onServerHello(hello);
      return bytes.subarray(end);
    }

    #fail(error: Error): void {
      this.emit('_tlsError', error);
      this.destroy(error);
    }

    // --- as a server

    #onClientHello({ name = '', protocols = [], certificates = '' }: Hello): void {
      const { SNICallback: choose, ALPNProtocols: own = [], requestCert } = this.#options;
      this.servername = name || false;
      const answer = (secrets: Secrets): void => {
        const protocol = own.find((one) => protocols.includes(one)) ?? false;
        if (protocol === false && own.length > 0 && protocols.length > 0) {
          this.writeHandshake(frame({ failure: 'ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL' }));
          this.#fail(new Error('no application protocol'));
          return;
        }
        this.alpnProtocol = protocol;
        this.writeHandshake(frame({ certificates: textOf(secrets.cert), protocol }));
        this.#peers = certificatesIn(certificates);
        if (requestCert) this.#verifyPeer(secrets.ca);
        this.#secured('secure');
      };

      if (choose === undefined || name === '') answer(this.#secrets);
      else {
        choose(name, (error, context) => {
          if (error === null) answer(context?.context ?? this.#secrets);
          else this.#fail(error);
        });
      }
    }

    // --- as a client

    #onServerHello({ certificates = '', protocol = false, failure }: Hello): void {
      if (failure !== undefined) {
        this.#fail(
          Object.assign(new Error('tlsv1 alert no application protocol'), { code: failure }),
        );
        return;
      }

      this.alpnProtocol = protocol;
      this.#peers = certificatesIn(certificates);
      this.#verifyPeer(this.#secrets.ca);
      const { checkServerIdentity = realTls.checkServerIdentity, host: name } = this.#options;
      if (this.authorized) {
        const wrong = checkServerIdentity(this.servername || name || '', this.getPeerCertificate());
        this.#setAuthorization(wrong ?? null);
      }

      if (!this.authorized && (this.#options.rejectUnauthorized ?? !isLax)) {
        this.destroy(this.authorizationError as Error);
        return;
      }
      this.#secured('secureConnect');
    }

    // --- both

    #verifyPeer(ca: Secrets['ca']): void {
      if (this.#peers.length > 0)
        this.#setAuthorization(verifyChain(this.#peers, ca, hostDate.now()));
      else
        this.#setAuthorization(
          Object.assign(new Error('no certificate'), {
            code: 'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE',
          }),
        );
    }

    #setAuthorization(error: Error | null): void {
      this.authorized = error === null;
      this.authorizationError = error;
    }

    #secured(event: string): void {
      this.handshake = null;
      this.secureConnecting = false;
      this.emit(event);
      super.begin();
    }

    getPeerCertificate(): PeerCertificate {
      return (this.#peers[0]?.toLegacyObject() ?? {}) as PeerCertificate;
    }
    getPeerX509Certificate(): X509Certificate | undefined {
      return this.#peers[0];
    }
    getProtocol(): string {
      return 'TLSv1.3';
    }
    getCipher() {
      const name = 'TLS_AES_256_GCM_SHA384';
      return { name, standardName: name, version: 'TLSv1.3' };
    }
    getSession(): undefined {
      return undefined;
    }
    isSessionReused(): boolean {
      return false;
    }
    disableRenegotiation(): void {}
  }

  const createSecureContext = (options: Secrets = {}): Context => {
    const { cert, key, passphrase } = options;
    if (cert !== undefined && key !== undefined) checkKey(cert, key, passphrase);
    return { context: options };
  };

  const connect = (...args: unknown[]): TLSSocket => {
    const named = args.find((arg) => typeof arg === 'object' && arg !== null) as TlsOptions;
    const target = { host: 'localhost', ...targetOf(args), ...named };
    const onSecure = callbackOf(args);
    const socket = new TLSSocket(target.socket, target);
    if (onSecure !== undefined) socket.once('secureConnect', onSecure);
    if (target.socket == null) socket.connect(target);
    return socket;
  };

  /** Emits `secureConnection` for each connection that was accepted, or emitted as `connection`. */
  class Server extends SimulatedServer {
    #options: TlsOptions;
    readonly #contexts = new Map<string, Context>();

    constructor(...args: unknown[]) {
      super(host, typeof args[0] === 'object' ? [args[0]] : []);
      this.#options = (typeof args[0] === 'object' ? args[0] : {}) as TlsOptions;
      createSecureContext(this.#options);
      const onSecure = callbackOf(args);
      if (onSecure !== undefined) this.on('secureConnection', onSecure);
      this.on('connection', (socket: SimulatedSocket) => this.#secure(socket));
    }

    setSecureContext(options: Secrets): void {
      createSecureContext(options);
      this.#options = { ...this.#options, ...options };
    }

    addContext(name: string, context: Context | Secrets): void {
      this.#contexts.set(name, 'context' in context ? context : createSecureContext(context));
    }

    #secure(plain: SimulatedSocket): void {
      const SNICallback: TlsOptions['SNICallback'] =
        this.#options.SNICallback ?? ((name, done) => done(null, this.#contexts.get(name)));
      const socket = new TLSSocket(plain, { ...this.#options, SNICallback, isServer: true });
      const onError = (error: Error): void => void this.emit('tlsClientError', error, socket);
      socket.once('error', onError);
      socket.once('close', () => plain.destroy());
      socket.once('secure', () => {
        const { requestCert, rejectUnauthorized = true } = this.#options;
        if (requestCert && rejectUnauthorized && !socket.authorized) {
          socket.destroy(socket.authorizationError as Error);
          return;
        }
        socket.off('error', onError);
        this.emit('secureConnection', socket);
      });
    }
  }

  const createServer = (...args: unknown[]): Server => new Server(...args);
  const own = { TLSSocket, Server, connect, createServer, createSecureContext };
  return { module: { ...realTls, ...own }, connect, listen: createServer };
}
