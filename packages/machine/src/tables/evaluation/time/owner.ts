/**
 * The time of a command or query is charged to its owner. The owner is the caller, or the operation
 * if the call has no caller.
 */
import { checkedBy, isRequest } from '../../../protocol.ts';
import { decodeWritten } from '../../../values/cbor.ts';
import { fieldsOf } from '../../operations.ts';

/** Names are truncated, since a client can send one of any length. */
const MAX_NAME_LENGTH = 200;

/** Caches the owner of each encoded caller, since waiting calls are sorted again in every turn. */
const callers = new WeakMap<Uint8Array, string>();

/** A shared live query is its own owner, so that one caller's usage does not delay the others. */
export class SharedQuery {
  readonly owner: string;

  constructor(key: string) {
    this.owner = `query ${key}`;
  }
}

/** Returns '' for a built-in request, such as an import, which is never held back. */
export function ownerOf(operation: unknown): string {
  if (operation instanceof SharedQuery) return operation.owner;
  const { caller } = fieldsOf(operation);
  if (caller === undefined) return operationOwnerOf(operation);
  let owner = callers.get(caller);
  if (owner === undefined) {
    const id = (decodeWritten(caller) as { readonly id?: unknown } | null)?.id;
    owner = `caller ${typeof id} ${String(id)}`;
    callers.set(caller, owner);
  }
  return owner;
}

/** The owner that a call would have without its caller. */
export function operationOwnerOf(operation: unknown): string {
  const request = fieldsOf(operation).call ?? checkedBy(operation) ?? operation;
  return isRequest(request) ? `operation ${request[0].slice(0, MAX_NAME_LENGTH)}` : '';
}

export const isCaller = (owner: string): boolean => owner.startsWith('caller ');
