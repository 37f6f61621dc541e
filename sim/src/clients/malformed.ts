/** Malformed requests, which every member must refuse at once, whether it leads or not. */

import type { ClientReply } from '../../../packages/replica/src/index.ts';
import { msg } from '../violations/text.ts';
import { violated } from '../violations/violation.ts';
import type { Submission } from './connection.ts';

type Request = Submission['request'];

/**
 * Returns a copy of `request` with one invalid field, chosen by `word`, or null if it has no such
 * field.
 */
export function malformed(request: Request, word: number): Request | null {
  const wrong = FIELDS[request.type as keyof typeof FIELDS];
  if (wrong === undefined || ('sequence' in request && request.sessionId === 0)) return null;
  const change = wrong[word % wrong.length]!;
  return { ...request, ...(typeof change === 'function' ? change(request) : change) } as Request;
}

const notPositive = (name: string) => [0, -1, 0.5].map((value) => ({ [name]: value }));
const IN_A_SESSION = [
  ...notPositive('sequence'),
  { sessionId: -1 },
  { sessionId: 0.5 },
  { firstIncomplete: 0.5 },
  (request: Request) => ({ firstIncomplete: (request as { sequence: number }).sequence + 1 }),
];
const FIELDS = {
  OpenSession: notPositive('timeout'),
  CloseSession: notPositive('sessionId'),
  Command: [...IN_A_SESSION, { command: undefined }],
  Batch: [...IN_A_SESSION, { commands: 'none' }, { commands: [undefined] }],
} as const;

export function checkMalformedReply(
  { request }: Pick<Submission, 'request'>,
  reply: { readonly type: string },
): void {
  const { type } = reply;
  const { code = '' } = reply as Partial<Extract<ClientReply, { code: unknown }>>;
  if (code === 'BAD_REQUEST' || code === 'OVERLOADED') return;
  const asked = JSON.stringify(request);
  throw violated(
    'S23.malformed',
    msg`a malformed request was answered with ${type} ${code} instead of being refused as malformed: ${asked}`,
  );
}
