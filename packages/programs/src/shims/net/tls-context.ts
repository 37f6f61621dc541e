/** The settings of one side of TLS connections. */
import realTls from 'node:tls';
import { notSimulated } from '../../loader/refusal.ts';

type Pem = string | Uint8Array;

export interface Secrets {
  readonly cert?: Pem | readonly Pem[];
  readonly key?: unknown;
  readonly ca?: Pem | readonly Pem[];
  readonly minVersion?: string;
  readonly maxVersion?: string;
  readonly secureProtocol?: string;
}

/** The variables of the thread's `node:tls`. */
export interface Defaults {
  readonly DEFAULT_MIN_VERSION: string;
  readonly DEFAULT_MAX_VERSION: string;
}

const VERSIONS = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'];
/** These decide who may connect, so they cannot be ignored. */
const REFUSED = [
  'pfx',
  'crl',
  'pskCallback',
  'requestOCSP',
  'clientCertEngine',
  'privateKeyEngine',
];

export function refuseOptions(options: object): void {
  const name = REFUSED.find((one) => Reflect.get(options, one));
  if (name !== undefined) throw notSimulated(`uses the TLS option ${name}`);
}

/** Has the name and the method of Node's native object. */
class Context {
  secrets: Secrets;

  constructor(secrets: Secrets) {
    this.secrets = secrets;
  }

  addCACert(certificate: Pem): void {
    this.secrets = { ...this.secrets, ca: [this.secrets.ca ?? [], certificate].flat() };
  }
}

export class SecureContext {
  readonly context: Context;

  constructor(secrets: Secrets = {}) {
    this.context = new Context(secrets);
  }
}

export function createSecureContext(given?: Secrets | null): SecureContext {
  const options = { ...given };
  refuseOptions(options);
  // OpenSSL checks the options, such as that the key belongs to the certificate.
  realTls.createSecureContext(options as realTls.SecureContextOptions);
  return new SecureContext(options);
}

/** Lists the versions of TLS that one side accepts, the oldest first. */
export function versionsOf(secrets: Secrets, defaults: Defaults): string[] {
  const fixed = /^(TLSv1(?:_\d)?)_/.exec(secrets.secureProtocol ?? '')?.[1];
  if (secrets.secureProtocol?.startsWith('TLS_')) return VERSIONS;
  if (fixed !== undefined) return [fixed.replace('_', '.')];
  const { DEFAULT_MIN_VERSION: min, DEFAULT_MAX_VERSION: max } = defaults;
  const first = VERSIONS.indexOf(secrets.minVersion ?? min);
  return VERSIONS.slice(first, VERSIONS.indexOf(secrets.maxVersion ?? max) + 1);
}
