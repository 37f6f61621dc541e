/**
 * Refuses an input of the wrong shape before a step changes anything. Whether a well-formed message
 * makes sense is for the rules to decide. Each field is named in the code and not in a table, since
 * a lookup by a varying key would slow every step.
 */
import type { ChangeMembership, Message, PeerMessage, Proposal } from './message.ts';
import {
  expectBytes,
  expectEntries,
  expectFlag,
  expectList,
  expectMember,
  expectNumber,
  expectObject,
  expectOneOf,
  expectSnapshot,
  expectText,
} from './shapes.ts';

const CHANGES = ['add', 'promote', 'demote', 'remove', 'update'];
const MODES = ['single', 'joint', 'explicit'];
const OUTCOMES = ['committed', 'rejected', 'superseded', 'unknown'];
const PROPOSALS_REMEDY = 'Give proposals: [{ id: 1, data: Buffer.from(text) }].';

/** Checks the shape of an input of `step`, and throws TypeError if it is malformed. */
export function validateInput(message: Message): void {
  expectObject(message, 'The input of step');
  const { at } = message;
  if (at !== undefined) expectNumber(at, 'at');
  switch (message.type) {
    case 'Receive':
      validatePeerMessage(message.rpc);
      break;
    case 'Persisted':
      expectNumber(message.seq, 'The seq of Persisted');
      break;
    case 'Propose':
      validateProposals(message.proposals);
      break;
    case 'Applied':
      expectNumber(message.index, 'The index of Applied');
      break;
    case 'Tick':
      if (at === undefined) throw new TypeError("Tick needs the time: { type: 'Tick', at }");
      break;
    case 'ChangeMembership':
      validateChanges(message);
      break;
    case 'TransferLeadership':
      expectNumber(message.target, 'The target of TransferLeadership');
      break;
    case 'PeerDown':
      expectNumber(message.id, 'The id of PeerDown');
      break;
    case 'Fitness':
      expectFlag(message.isFit, 'The isFit of Fitness');
      break;
    case 'Arriving':
      expectNumber(message.from, 'The from of Arriving');
      expectNumber(message.rate, 'The rate of Arriving');
      if (message.ledTerm !== undefined) expectNumber(message.ledTerm, 'ledTerm');
      break;
    case 'SnapshotStored':
      expectText(message.snapshotId, 'snapshotId');
      expectFlag(message.complete, 'complete');
      if (!message.complete) expectNumber(message.offset, 'The offset of SnapshotStored');
      if (message.stored !== undefined) expectSnapshot(message.stored);
      break;
    case 'SnapshotUnavailable':
      expectText(message.snapshotId, 'snapshotId');
      break;
    case 'Compact':
      expectSnapshot(message.snapshot);
      expectNumber(message.keep, 'The keep of Compact');
      break;
    case 'Resize':
      expectObject(message.limits, 'limits');
      break;
    case 'Read':
    case 'Campaign':
    case 'PersistFailed':
      break;
    default:
      throw new TypeError(
        `${(message as Message).type} is not an input of step. The usual inputs are Tick, Receive, Propose, Persisted and Applied. Wrap a message from a peer: { type: 'Receive', at, rpc }`,
      );
  }
}

function validateChanges({ changes, mode }: ChangeMembership): void {
  expectList(changes, 'changes');
  for (const change of changes) {
    expectObject(change, 'A change');
    expectOneOf(change.type, "A change's type", CHANGES);
    if (change.type === 'add' || change.type === 'update') expectMember(change.member);
    else expectNumber(change.id, "A change's id");
  }
  // The empty change leaves a joint configuration, whatever the mode.
  if (changes.length > 0) expectOneOf(mode, 'The mode of ChangeMembership', MODES);
}

function validateProposals(proposals: readonly Proposal[]): void {
  expectList(proposals, 'proposals', PROPOSALS_REMEDY);
  for (let i = 0; i < proposals.length; i += 1) {
    expectObject(proposals[i]!, 'A proposal', PROPOSALS_REMEDY);
    expectBytes(proposals[i]!.data, "A proposal's data", 'Encode it, as with Buffer.from(text).');
  }
}

function validatePeerMessage(rpc: PeerMessage): void {
  expectObject(rpc, 'rpc');
  switch (rpc.type) {
    case 'AppendEntries':
      expectNumber(rpc.prevLogIndex, 'rpc.prevLogIndex');
      expectNumber(rpc.prevLogTerm, 'rpc.prevLogTerm');
      expectNumber(rpc.leaderCommit, 'rpc.leaderCommit');
      expectNumber(rpc.round, 'rpc.round');
      expectEntries(rpc.entries, 'rpc.entries');
      if (rpc.repairUntil !== undefined) expectNumber(rpc.repairUntil, 'rpc.repairUntil');
      break;
    case 'AppendEntriesReply':
      expectFlag(rpc.success, 'rpc.success');
      expectNumber(rpc.matchIndex, 'rpc.matchIndex');
      expectNumber(rpc.rejectedIndex, 'rpc.rejectedIndex');
      expectNumber(rpc.conflictIndex, 'rpc.conflictIndex');
      expectNumber(rpc.conflictTerm, 'rpc.conflictTerm');
      expectNumber(rpc.round, 'rpc.round');
      expectNumber(rpc.lastIndex, 'rpc.lastIndex');
      expectNumber(rpc.promise, 'rpc.promise');
      break;
    case 'RequestVote':
    case 'PreVote':
      expectNumber(rpc.lastLogIndex, 'rpc.lastLogIndex');
      expectNumber(rpc.lastLogTerm, 'rpc.lastLogTerm');
      if (rpc.type === 'RequestVote') expectFlag(rpc.transfer, 'rpc.transfer');
      break;
    case 'RequestVoteReply':
    case 'PreVoteReply':
      expectFlag(rpc.voteGranted, 'rpc.voteGranted');
      break;
    case 'InstallSnapshot':
      expectSnapshot(rpc.snapshot);
      expectNumber(rpc.offset, 'rpc.offset');
      expectNumber(rpc.length, 'rpc.length');
      expectNumber(rpc.round, 'rpc.round');
      expectBytes(rpc.data, 'The data of InstallSnapshot', 'Its sender must fill in the bytes.');
      if (rpc.repairUntil !== undefined) expectNumber(rpc.repairUntil, 'rpc.repairUntil');
      break;
    case 'InstallSnapshotReply':
      expectText(rpc.snapshotId, 'rpc.snapshotId');
      expectFlag(rpc.installed, 'rpc.installed');
      expectNumber(rpc.offset, 'rpc.offset');
      expectNumber(rpc.matchIndex, 'rpc.matchIndex');
      expectNumber(rpc.round, 'rpc.round');
      break;
    case 'ReadIndex':
      expectNumber(rpc.id, 'rpc.id');
      break;
    case 'ReadIndexReply':
      expectNumber(rpc.id, 'rpc.id');
      expectNumber(rpc.index, 'rpc.index');
      if (rpc.refusal !== null) expectText(rpc.refusal, 'rpc.refusal, unless it is null,');
      break;
    case 'ForwardProposal':
      expectNumber(rpc.id, 'rpc.id');
      expectNumber(rpc.hops, 'rpc.hops');
      expectBytes(rpc.data, 'rpc.data');
      break;
    case 'ForwardProposalReply':
      expectNumber(rpc.id, 'rpc.id');
      expectOneOf(rpc.outcome?.outcome, 'rpc.outcome.outcome', OUTCOMES);
      break;
    case 'TimeoutNowReply':
      expectText(rpc.reason, 'rpc.reason');
      break;
    case 'Receipt':
      expectNumber(rpc.rate, 'rpc.rate');
      break;
    case 'TimeoutNow':
      break;
    default:
      throw new TypeError(
        `rpc.type is ${(rpc as PeerMessage).type}: give the decoded message of a peer.`,
      );
  }
  expectNumber(rpc.from, 'rpc.from');
  expectNumber(rpc.to, 'rpc.to');
  expectNumber(rpc.term, 'rpc.term');
}
