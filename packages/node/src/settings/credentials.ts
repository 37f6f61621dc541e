/**
 * A member's current certificates and tokens, shared by all its listeners and connections. Each
 * of the two is replaced by itself, so that a flawed certificate keeps no revoked token valid.
 */

import { expiryOf, type TlsMaterial } from '../net/secure-context.ts';
import { Tokens } from './client-roles.ts';
import type { ClientRole, ClientSecurity, ClientToken, PeerSecurity } from './options.ts';
import {
  checkRenewal,
  type OwnAddresses,
  RefusedCertificate,
  type Renewal,
  verifyRenewal,
} from './renewal.ts';

export interface Security {
  readonly peers?: PeerSecurity;
  readonly clients?: ClientSecurity;
}

/** The wall clock may be set meanwhile, so the wait for a date looks at it this often, in ms. */
const DATE_POLL_MS = 5000;

export class Credentials {
  /** @internal The running member sets this. */
  ownAddresses: () => OwnAddresses | undefined = () => undefined;
  #peers: PeerSecurity;
  #clients: ClientSecurity;
  #tokens: Tokens;
  readonly #listeners = new Set<() => void>();
  #certificateRefusal: string | null = null;
  #tokenRefusal: string | null = null;
  #retry: NodeJS.Timeout | undefined;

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

  /** What the last reload has refused, and why; null if all of it was applied. */
  get refusal(): string | null {
    return [this.#tokenRefusal, this.#certificateRefusal].filter(Boolean).join(' ') || null;
  }

  /**
   * @internal Records that `error` has refused new certificates, and returns the explanation. If a
   * certificate only is not valid yet, `again` is called once it is, unless another replacement
   * comes first.
   */
  noteRefusal(error: unknown, again: () => void): string {
    const validAt = error instanceof RefusedCertificate ? error.validAt : null;
    const sentences = [
      (error as Error).message.replace(/\.?$/, '.'),
      this.#describeKeptCertificates(),
      validAt === null ? '' : `The reload is tried again at ${new Date(validAt).toISOString()}.`,
    ];
    const explanation = sentences.filter((one) => one !== '').join(' ');
    clearTimeout(this.#retry);
    this.#certificateRefusal = `The last reload of certificates was refused: ${explanation}`;
    if (validAt !== null) this.#retryAt(validAt, again);
    return explanation;
  }

  #describeKeptCertificates(): string {
    const ends = Object.entries({ members: this.peerTls, clients: this.clientTls }).flatMap(
      ([whose, material]) => (material ? `for ${whose} until ${lastDay(material)}` : []),
    );
    return ends.length === 0 ? '' : `The old certificates stay in use, valid ${ends.join(', ')}.`;
  }

  #retryAt(time: number, again: () => void): void {
    const check = (): void => (Date.now() >= time ? again() : this.#retryAt(time, again));
    this.#retry = setTimeout(check, Math.min(Math.max(time - Date.now(), 0), DATE_POLL_MS));
    this.#retry.unref();
  }

  roleOf(token: string): ClientRole | 'none' {
    return this.#tokens.roleOf(token);
  }

  /**
   * Replaces the certificates. Throws if one of them cannot be read, or would replace a
   * working one although its dates, usage or issuer are wrong, and then changes nothing. One that
   * is not valid yet is tried again when it is. TLS cannot be turned on here if it was off at the
   * start.
   */
  replace({ peers, clients }: Renewal): void {
    // The caller may change its objects later.
    const renewal: Renewal = {
      ...(peers !== undefined && { peers: { ...peers } }),
      ...(clients !== undefined && { clients: { ...clients } }),
    };
    try {
      checkRenewal(this, renewal);
    } catch (error) {
      this.noteRefusal(error, () => {
        try {
          this.replace(renewal);
        } catch {
          // The new refusal has been recorded, and no caller waits for it.
        }
      });
      throw error;
    }
    this.#apply(renewal);
  }

  /**
   * @internal Like `replace`, but a handshake decides, and the caller records a refusal. Calls must
   * not overlap.
   */
  async replaceVerified(renewal: Renewal): Promise<void> {
    clearTimeout(this.#retry);
    await verifyRenewal(this, renewal, this.ownAddresses());
    this.#apply(renewal);
  }

  /**
   * Replaces the tokens, unless there are none: a file may be half written, and without tokens
   * everybody would be an admin. `flaws` are sentences about the lines that were left out. Returns
   * the refusal that these amount to, or null.
   */
  replaceTokens(tokens: readonly ClientToken[], flaws: readonly string[] = []): string | null {
    if (tokens.length > 0) {
      this.#clients = { ...this.#clients, tokens };
      this.#tokens = new Tokens(this.#clients);
      for (const listener of this.#listeners) listener();
    }
    const outcome =
      tokens.length > 0
        ? 'Only the tokens of the other lines work.'
        : 'The old tokens still work, also any that were removed.';
    this.#tokenRefusal = flaws.length > 0 ? [...flaws, outcome].join(' ') : null;
    return this.#tokenRefusal;
  }

  #apply({ peers, clients }: Renewal): void {
    if (peers !== undefined && this.#peers.kind === 'tls') this.#peers = { kind: 'tls', ...peers };
    if (clients !== undefined && this.#clients.tls !== undefined) {
      this.#clients = { ...this.#clients, tls: clients };
    }

    clearTimeout(this.#retry);
    this.#certificateRefusal = null;
    for (const listener of this.#listeners) listener();
  }

  /** Calls `listener` after each replacement, until the returned function is called. */
  onReplaced(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}

const lastDay = (material: TlsMaterial): string =>
  expiryOf(material)?.end.toISOString().slice(0, 10) ?? 'an unknown date';
