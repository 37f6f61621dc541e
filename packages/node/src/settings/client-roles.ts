/**
 * Client authorisation: maps tokens to roles, and roles to requests. Tokens are compared by their
 * hashes, in constant time.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { RequestFrame } from '../../../wire/src/index.ts';
import type { ClientRole, ClientSecurity } from './options.ts';

const RANK: Readonly<Record<ClientRole | 'none', number>> = {
  none: 0,
  read: 1,
  write: 2,
  admin: 3,
};

const NEEDED: Readonly<Record<RequestFrame['request']['type'], ClientRole>> = {
  Query: 'read',
  Watch: 'read',
  Status: 'read',
  OpenSession: 'write',
  CloseSession: 'write',
  Command: 'write',
  Batch: 'write',
  ChangeMembership: 'admin',
  TransferLeadership: 'admin',
  Snapshot: 'admin',
  RaiseLevel: 'admin',
  Pause: 'admin',
  Resume: 'admin',
  // These reveal all data, including sessions and their results.
  Backup: 'admin',
  Entries: 'admin',
};

export function isAllowed(role: ClientRole, request: RequestFrame['request']['type']): boolean {
  return RANK[role] >= RANK[NEEDED[request]];
}

export class Tokens {
  readonly #hashes: readonly { readonly hash: Uint8Array; readonly role: ClientRole }[];
  readonly #anonymous: ClientRole | 'none';

  constructor({ tokens = [], anonymous }: ClientSecurity) {
    this.#hashes = tokens.map(({ token, role }) => ({ hash: hashOf(token), role }));
    this.#anonymous = anonymous ?? (tokens.length === 0 ? 'admin' : 'none');
  }

  /** Returns the token's role, or 'none' if the token is unknown, or is required and missing. */
  roleOf(token: string): ClientRole | 'none' {
    if (token === '') return this.#anonymous;
    const hash = hashOf(token);
    let role: ClientRole | 'none' = 'none';
    for (const known of this.#hashes) if (timingSafeEqual(known.hash, hash)) role = known.role;
    return role;
  }
}

function hashOf(token: string): Uint8Array {
  return createHash('sha256').update(token, 'utf8').digest();
}
