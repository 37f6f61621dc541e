/**
 * Configures the links between machines. TCP detects damaged segments by their checksum, so damage
 * counts as loss, and segments are never encoded.
 */
import type { Wire } from '#simulator';
import type { Segment } from './tcp.ts';

const TYPES = ['Segment', 'ClientRequest', 'ClientReply'] as const;

export const PROGRAM_WIRE: Wire = {
  types: TYPES,
  numberOf: (type) => TYPES.indexOf(type as (typeof TYPES)[number]),
  // Headers are not counted, so a link's bandwidth is what programs get.
  sizeOf: (segment) => (segment as Segment).bytes?.length ?? 0,
  hasFlowControl: true,
  encode: () => {
    throw new Error('segments are not encoded');
  },
  decode: () => ({ ok: false, reason: 'segments are not encoded' }),
};
