/** Whose time a command or query takes: its caller's, or without one its operation's. */
import { checkedBy, isRequest } from '../../../protocol.ts';
import { decodeWritten } from '../../../values/cbor.ts';
import { fieldsOf } from '../../operations.ts';

/** A client can send a name of any length. */
const MAX_NAME_LENGTH = 200;

/** A call that waits is asked for its owner in each turn. */
const callers = new WeakMap<Uint8Array, string>();

/** A live query of several callers pays for itself, so that none of them waits for another. */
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
