/**
 * Namespaces of the protocols. Those that begin with a dollar sign are reserved: clients can read
 * them, and change them only through the commands for that purpose.
 */

/**
 * The namespace of protocols that have none. They share it with `seedraft kv`, so that each can
 * read what the others wrote.
 */
export const DEFAULT_NAMESPACE = 'default';
/** Addresses of members by protocol (directory.ts). */
export const DIRECTORY_NAMESPACE = '$api';
/** The ring of uring. */
export const RING_NAMESPACE = '$uring';

export function isReserved(namespace: string): boolean {
  return namespace.startsWith('$');
}
