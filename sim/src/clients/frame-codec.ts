/** In runs with bytes, frames between clients and members pass through the production codec. */
import type { ClientReply, ClientRequest } from '../../../packages/replica/src/index.ts';
import {
  type ClientFrame,
  encodeClient,
  type ReplyFrame,
  readClientFrame,
} from '../../../packages/wire/src/index.ts';
import { roundTrip } from '../engine/frames.ts';
import { addressOf } from '../plan/addresses.ts';

/** Returns `sent` as its receiver decodes it. */
export function throughCodec(sent: ClientFrame, bytes = encodeClient(sent)): ClientFrame {
  return roundTrip(sent, bytes, readClientFrame, freeFieldOf(sent));
}

/** Returns an operator's request as a member decodes it. Operators connect as clients. */
export function requestThroughCodec(request: ClientRequest): ClientRequest {
  const frame = throughCodec({ type: 'request', requestId: 1, request });
  return (frame as Extract<ClientFrame, { type: 'request' }>).request as ClientRequest;
}

/** Returns the position of the field that accepts any value (in a credit, any number), or -1. */
function freeFieldOf(frame: ClientFrame): number {
  if (frame.type === 'request') return FREE[frame.request.type] ?? -1;
  if (frame.type === 'reply') return frame.reply.type === 'Ok' ? 3 : -1;
  return FREE[frame.type] ?? -1;
}

const FREE: Readonly<Record<string, number>> = {
  Command: 5,
  Batch: 5,
  Query: 3,
  Watch: 2,
  event: 2,
  credit: 0,
};

/** Wraps a reply in a frame, as a member does. */
export function replyFrame(requestId: number, reply: ClientReply): ReplyFrame {
  if (reply.type !== 'Refused') {
    return { type: 'reply', requestId, reply, reason: '', leaderAddress: '' };
  }
  const { type, code, leader, reason = '' } = reply;
  const leaderAddress = addressOf(leader);
  return { type: 'reply', requestId, reply: { type, code, leader }, reason, leaderAddress };
}
