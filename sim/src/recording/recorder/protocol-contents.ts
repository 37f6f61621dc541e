/** Describes the messages of a user's protocol. */

import { crc32c, encode } from '../../../../packages/codec/src/index.ts';
import { wireOf } from '../../protocol/contract.ts';
import { reasonOf } from '../../protocol/describe-event.ts';
import type { Answered, Submission } from '../../protocol/member.ts';
import type { Protocol } from '../../protocol/protocol.ts';
import { shown } from '../../values/show.ts';
import { fieldsIn } from '../subject/matcher.ts';
import type { Contents } from './message-log.ts';

/** Reports hold every message, and one may carry a whole state. */
const MAX_FIELDS = 16;

export function protocolContents(protocol: Protocol): Contents {
  return {
    types: wireOf(protocol).types,
    member: (message) => {
      const { type: _, ...content } = message as Readonly<Record<string, unknown>>;
      const fields = fieldsIn(content, 'message', MAX_FIELDS);
      const detail = Object.keys(content).length === 0 ? '' : shown(content, 200);
      const isWhole = !/…|\d bytes"/.test(detail);
      const checksum = isWhole ? null : { checksum: crc32c(encode(message)) };
      return { detail, facts: { ...(fields.length > 0 && { marks: fields }), ...checksum } };
    },
    client: (message) => {
      const sent = message as Submission | Answered;
      const { operation, attempt, f, input } = 'submission' in sent ? sent.submission : sent;
      const detail = `${f} ${shown(input, 80)} (operation ${operation})`;
      const facts = { operation, attempt };
      if (!('submission' in sent)) return { detail, facts };
      const { reply } = sent;
      if ('output' in reply) return { detail: `${detail}: ${shown(reply.output, 80)}`, facts };
      // A reply that names another member to ask is a redirection.
      const refused =
        reply.refused !== undefined && reply.ask === undefined ? { refused: reply.refused } : {};
      return { detail: `${detail}: ${reasonOf(reply)}`, facts: { ...facts, ...refused } };
    },
  };
}
