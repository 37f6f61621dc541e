/**
 * A member's current certificates and tokens, shared by all its listeners and connections. A
 * replacement is validated first, and then applied entirely or not at all.
 */

import { certificatesIn, whyRefused } from '../net/certificate-chain.ts';
import { type TlsMaterial, validateTls } from '../net/secure-context.ts';
import { Tokens } from './client-roles.ts';
import type { ClientRole, ClientSecurity, PeerSecurity } from './options.ts';

export interface Security {
  readonly peers?: PeerSecurity;
  readonly clients?: ClientSecurity;
}

/** Fields that are left out stay unchanged. */
export interface Renewal {
  readonly peers?: TlsMaterial;
  readonly clients?: TlsMaterial;
  readonly tokens?: ClientSecurity['tokens'];
}

export class Credentials {
  #peers: PeerSecurity;
  #clients: ClientSecurity;
  #tokens: Tokens;
  readonly #listeners = new Set<() => void>();
  #refusal: string | null = null;

  constructor({ peers = { kind: 'open' }, clients = {} }: Security = {}) {
    this.#peers = peers;
    this.#clients = clients;
    this.#tokens = new Tokens(clients);
  }

  get peers(): PeerSecurity {
    return this.#peers;
  }

  get clients(): ClientSecurity {
    return this.#clients;
  }

  /** The TLS material for connections between members, or null without TLS. */
  get peerTls(): TlsMaterial | null {
    return this.#peers.kind === 'tls' ? this.#peers : null;
  }

  /** The TLS material for client connections, or null without TLS. */
  get clientTls(): TlsMaterial | null {
    return this.#clients.tls ?? null;
  }

  /**
   * A token with which this member can send requests to others as a client; '' if none is known.
   */
  get adminToken(): string {
    return this.#clients.tokens?.find(({ role }) => role === 'admin')?.token ?? '';
  }

  /** Why the last replacement was refused; null if it was applied. */
  get refusal(): string | null {
    return this.#refusal;
  }

  /** Records that a replacement could not be read. */
  refuse(message: string): void {
    this.#refusal = message;
  }

  roleOf(token: string): ClientRole | 'none' {
    return this.#tokens.roleOf(token);
  }

  /**
   * Replaces certificates and tokens. Throws if a certificate cannot be used, and then changes
   * nothing. TLS cannot be turned on here if it was off at the start.
   */
  replace({ peers, clients, tokens }: Renewal): void {
    for (const [name, material] of Object.entries({ peers, clients })) {
      const error = material === undefined ? null : validateTls(material);
      if (error !== null) throw new TypeError(`${name}.${error.part} ${error.sentence}`);
    }
    assertNoWorse('peers', this.peerTls, peers);
    assertNoWorse('clients', this.clientTls, clients);

    if (peers !== undefined && this.#peers.kind === 'tls') this.#peers = { kind: 'tls', ...peers };
    if (clients !== undefined && this.#clients.tls !== undefined) {
      this.#clients = { ...this.#clients, tls: clients };
    }
    if (tokens !== undefined) {
      // Revoking the last token must not make everybody an admin.
      const isClosed = tokens.length === 0 && this.#tokens.roleOf('') === 'none';
      this.#clients = { ...this.#clients, tokens, ...(isClosed && { anonymous: 'none' }) };
      this.#tokens = new Tokens(this.#clients);
    }

    this.#refusal = null;
    for (const listener of this.#listeners) listener();
  }

  /** Calls `listener` after each replacement, until the returned function is called. */
  onReplaced(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}

/**
 * Throws if a working certificate would be replaced by an unusable one. Other flaws are only
 * reported as health problems. Throwing rejects the whole reload of credentials, so client tokens
 * that the reload should revoke stay valid.
 */
function assertNoWorse(
  port: 'peers' | 'clients',
  old: TlsMaterial | null,
  next?: TlsMaterial,
): void {
  if (old === null || next === undefined) return;
  if (certificatesIn(old.cert)?.join() === certificatesIn(next.cert)?.join()) return;
  const flaw = whyRefused(next, port, Date.now());
  if (flaw === null || whyRefused(old, port, Date.now()) !== null) return;
  throw new TypeError(`The new certificate for ${port === 'peers' ? 'members' : port} ${flaw}.`);
}
