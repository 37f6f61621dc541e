/** A member holds a write back while the writes before it could together fill its memory. */
import { type AskedRequest, SPARE_BYTES } from '../../../../packages/replica/src/index.ts';
import type { SimMember } from '../member.ts';

type Request = AskedRequest['request'];

/** Whether these open requests could need more memory than a member always has for them. */
export function mayLackMemory({ machine }: SimMember, requests: Iterable<Request>): boolean {
  let bytes = 0;
  for (const request of requests) {
    if (request.type !== 'Command' && request.type !== 'Batch') continue;
    const commands = request.type === 'Command' ? [request.command] : request.commands;
    bytes += Array.isArray(commands) ? (machine!.mostBytesOf?.(commands) ?? 0) : 0;
  }
  return bytes > SPARE_BYTES;
}
