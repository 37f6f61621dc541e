/** A member's identity towards its peers, and the proof that it knows the cluster secret. */
import { createHmac, scryptSync, timingSafeEqual } from 'node:crypto';
import type { MemberId } from '../../../core/src/index.ts';
import { type Authentication, proofInput } from '../../../wire/src/index.ts';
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
  /** This member authenticates itself with the first key, and accepts either key from its peers. */
  readonly #keys: readonly Uint8Array[];

  constructor(security: PeerSecurity, clusterId: string) {
    this.authentication = security.kind;
    const secrets = security.kind === 'secret' ? [security.secret] : [];
    if (security.kind === 'secret' && security.secondSecret) secrets.push(security.secondSecret);
    this.#keys = secrets.map((one) => scryptSync(one, clusterId, 32, { N: 16_384, r: 8, p: 1 }));
  }

  get isSecret(): boolean {
    return this.#keys.length > 0;
  }

  prove(prover: 'dialler' | 'acceptor', dialler: Uint8Array, acceptor: Uint8Array): Uint8Array {
    return macOf(this.#keys[0]!, proofInput(prover, dialler, acceptor));
  }

  accepts(proof: Uint8Array, ...proven: Parameters<Prover['prove']>): boolean {
    return this.#keys.some((key) => timingSafeEqual(proof, macOf(key, proofInput(...proven))));
  }
}

function macOf(key: Uint8Array, input: Uint8Array): Uint8Array {
  return new Uint8Array(createHmac('sha256', key).update(input).digest());
}
