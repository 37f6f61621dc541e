/** In runs with bytes, frames between clients and members pass through the production codec. */
import type { ClientRequest } from 'seedraft/replica';
import { type ClientFrame, encodeClient, readClientFrame } from 'seedraft/wire';
import { arrived } from '../engine/frames.ts';

/** What the receiver of `sent` reads. */
export function passed(sent: ClientFrame, bytes = encodeClient(sent)): ClientFrame {
  return arrived(sent, bytes, readClientFrame, freeFieldOf(sent));
}

/** What a member reads of an operator's request, which all come over connections of clients. */
export function passedRequest(request: ClientRequest): ClientRequest {
  const frame = passed({ type: 'request', requestId: 1, request });
  return (frame as Extract<ClientFrame, { type: 'request' }>).request as ClientRequest;
}

/**
 * The position of the field that may have any value, or in a credit any number; -1: there is none.
 */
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
