/** Live queries with the same key can share a run. */
import type { Request } from '../../protocol.ts';
import type { Call } from '../operations.ts';

export const toLatin1 = (bytes: Uint8Array | undefined): string =>
  bytes === undefined
    ? ''
    : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');

/** The lengths keep a client from forging another caller's key with a crafted name or input. */
export const keyOf = ([name, input]: Request): string =>
  `${name.length} ${input?.length} ${name}${toLatin1(input)}`;

/** This is the key of a query that reads its caller. */
export const ownKeyOf = ({ call, caller }: Call): string => `${keyOf(call)} ${toLatin1(caller)}`;
