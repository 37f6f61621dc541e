/** Describes the messages of a Raft cluster. */

import type { MemberMessage } from '../../../../packages/replica/src/index.ts';
import type { Submission, Submitted } from '../../clients/connection.ts';
import { LINK_TYPES } from '../../engine/link.ts';
import { formatContent } from '../../raft/trace.ts';
import { valueText } from '../diagnosis/text.ts';
import { runsOf } from '../format/log-runs.ts';
import type { MessageFacts } from '../format/recording.ts';
import type { Content, Contents } from './message-log.ts';

export const RAFT_CONTENTS: Contents = {
  types: LINK_TYPES,
  member: (message) => {
    const sent = message as MemberMessage;
    return { detail: formatContent(sent), facts: factsOf(sent) };
  },
  client: (message) => clientContent(message as Submission | Submitted),
};

function factsOf(message: MemberMessage): MessageFacts {
  const { term } = message;
  switch (message.type) {
    case 'RequestVote':
    case 'PreVote':
      return { term, lastIndex: message.lastLogIndex, lastTerm: message.lastLogTerm };
    case 'RequestVoteReply':
    case 'PreVoteReply':
      return { term, granted: message.voteGranted };
    case 'AppendEntries': {
      const { prevLogIndex, prevLogTerm, entries, leaderCommit, round } = message;
      const carried = { entries: runsOf(entries), commit: leaderCommit, round };
      return { term, prevIndex: prevLogIndex, prevTerm: prevLogTerm, ...carried };
    }
    case 'AppendEntriesReply': {
      const { success, matchIndex, round } = message;
      return { term, success, matchIndex, round };
    }
    case 'InstallSnapshot':
      return { term, snapshotIndex: message.snapshot.lastIncludedIndex, round: message.round };
    case 'InstallSnapshotReply':
      return { term, success: message.installed, matchIndex: message.matchIndex };
    default:
      return { term };
  }
}

function clientContent(message: Submission | Submitted): Content {
  if (!('submission' in message)) {
    return { detail: asked(message), facts: named(message) };
  }
  const { submission, reply } = message;
  const answer =
    reply.type === 'Ok'
      ? `Ok ${valueText(reply.value, 80)} at ${reply.index}`
      : `${reply.type} ${'code' in reply ? reply.code : ''}`.trimEnd();
  const refused = 'code' in reply ? { refused: reply.code } : {};
  return {
    detail: `${asked(submission)}: ${answer}`,
    facts: { ...named(submission), ...refused },
  };
}

function asked({ operation, request }: Submission): string {
  if (operation === null) return request.type;
  return `${operation.f} ${valueText(operation.input, 80)} (operation ${operation.id})`;
}

function named({ operation, attempt }: Submission): MessageFacts {
  return operation === null ? {} : { operation: operation.id, attempt };
}
