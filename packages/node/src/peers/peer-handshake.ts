/** A member's identity towards its peers, and the proof that it knows the cluster secret. */
import { createHmac, scryptSync } from 'node:crypto';
import type { MemberId } from 'seedraft/core';
import { type Authentication, proofInput } from 'seedraft/wire';
import type { PeerSecurity } from '../settings/options.ts';

/** The identity that a member sends in its handshake. */
export interface OwnIdentity {
  readonly clusterId: string;
  readonly id: MemberId;
  readonly incarnation: string;
  readonly address: string;
}

/**
 * Proves knowledge of the cluster secret, with a key derived from it and salted with the cluster
 * id. The proof covers only the handshake: later frames need TLS against tampering.
 */
export class Prover {
  readonly authentication: Authentication;
  readonly #key: Uint8Array | null;

  constructor(security: PeerSecurity, clusterId: string) {
    this.authentication = security.kind;
    this.#key =
      security.kind === 'secret'
        ? scryptSync(security.secret, clusterId, 32, { N: 16_384, r: 8, p: 1 })
        : null;
  }

  get isSecret(): boolean {
    return this.#key !== null;
  }

  prove(prover: 'dialler' | 'acceptor', dialler: Uint8Array, acceptor: Uint8Array): Uint8Array {
    const input = proofInput(prover, dialler, acceptor);
    return new Uint8Array(createHmac('sha256', this.#key!).update(input).digest());
  }
}
