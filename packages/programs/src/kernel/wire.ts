/**
 * Configures the links between machines. TCP and UDP detect damage by their checksums, so it counts
 * as loss, and packets are never encoded.
 */
import { CALM_NETWORK, type Wire } from '../../../../sim/src/index.ts';
import type { Segment } from './tcp-segment.ts';
import type { Datagram } from './udp-socket.ts';

export type Packet = Segment | Datagram;

const TYPES = ['Segment', 'ClientRequest', 'ClientReply', 'Datagram'] as const;

export const PROGRAM_WIRE: Wire = {
  types: TYPES,
  numberOf: (type) => TYPES.indexOf(type as (typeof TYPES)[number]),
  // Headers are not counted, so a link's bandwidth is what programs get.
  sizeOf: (packet) => (packet as Packet).bytes?.length ?? 0,
  hasFlowControl: (packet) => (packet as Packet).type === 'Segment',
  // A link with too many packets in flight drops one. Datagrams are exempt unless the capacity was
  // lowered: UDP does not retransmit, so a mere burst would lose data in a run without faults.
  isSpared: (packet, capacity) =>
    (packet as Packet).type === 'Datagram' && capacity >= CALM_NETWORK.capacity,
  encode: () => {
    throw new Error('packets are not encoded');
  },
  decode: () => ({ ok: false, reason: 'packets are not encoded' }),
};
