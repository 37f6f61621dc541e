/**
 * The configuration in force: the latest in the log, committed or not (dissertation 4.1), kept as a
 * stack of (index, configuration). Appending pushes, truncation pops, compaction folds into the
 * base, a snapshot replaces it. Also computes the value on which a quorum of it agrees. Invariant:
 * `peers`, voters and slots always belong to the top of the stack.
 */
import { type Configuration, incomingVoters, isVoterIn, type MemberId } from './configuration.ts';
import type { Index } from './message.ts';
import { event } from './outbox.ts';
import { Progress } from './progress.ts';
import { hasMajority, quorumScratch, quorumValue } from './quorum.ts';
import { type RaftState, SELF } from './state.ts';

export function configurationInForce(raft: RaftState): Configuration {
  return raft.configurations[raft.configurations.length - 1]!;
}

export function configurationIndexInForce(raft: RaftState): Index {
  return raft.configurationIndexes[raft.configurationIndexes.length - 1]!;
}

/** The position in the stack of the configuration that is in force at `index`. */
function positionAt(raft: RaftState, index: Index): number {
  let position = raft.configurationIndexes.length - 1;
  while (position > 0 && raft.configurationIndexes[position]! > index) position -= 1;
  return position;
}

/**
 * The configuration at `index` and the index of its entry, as a snapshot taken there must contain
 * them.
 */
export function configurationAt(
  raft: RaftState,
  index: Index,
): { readonly index: Index; readonly configuration: Configuration } {
  const position = positionAt(raft, index);
  return {
    index: raft.configurationIndexes[position]!,
    configuration: raft.configurations[position]!,
  };
}

export function pushConfiguration(
  raft: RaftState,
  index: Index,
  configuration: Configuration,
): void {
  raft.configurationIndexes.push(index);
  raft.configurations.push(configuration);
  adoptConfiguration(raft);
}

/**
 * The log was truncated from `fromIndex` on: configurations in overwritten entries no longer count.
 */
export function popConfigurations(raft: RaftState, fromIndex: Index): void {
  const before = raft.configurationIndexes.length;
  while (configurationIndexInForce(raft) >= fromIndex && raft.configurationIndexes.length > 1) {
    raft.configurationIndexes.pop();
    raft.configurations.pop();
  }
  if (raft.configurationIndexes.length !== before) adoptConfiguration(raft);
}

/**
 * Compaction up to `index`: of all configurations up to there, only the last can still be needed.
 */
export function foldConfigurations(raft: RaftState, index: Index): void {
  const position = positionAt(raft, index);
  raft.configurationIndexes.splice(0, position);
  raft.configurations.splice(0, position);
}

export function resetConfigurations(
  raft: RaftState,
  index: Index,
  configuration: Configuration,
): void {
  raft.configurationIndexes = [index];
  raft.configurations = [configuration];
  adoptConfiguration(raft);
}

/**
 * Recomputes the fields that are derived from the top of the stack. The progress of members that
 * stay is kept.
 */
export function adoptConfiguration(raft: RaftState): void {
  const configuration = configurationInForce(raft);
  raft.incomingVoters = incomingVoters(configuration);
  raft.outgoingVoters = configuration.outgoing ?? [];
  refreshElectable(raft);
  if (raft.role === 'leader') adoptPeers(raft);
  event(raft, {
    type: 'ConfigurationInForce',
    index: configurationIndexInForce(raft),
    configuration,
  });
}

/** Updates a leader's progress list to the configuration. */
export function adoptPeers(raft: RaftState): void {
  const known = raft.peers;
  raft.peers = configurationInForce(raft)
    .members.filter((member) => member.id !== raft.id)
    .map(
      (member) =>
        known.find((progress) => progress.id === member.id) ??
        new Progress(member.id, raft.log.lastIndex + 1, raft.now),
    );
  raft.incomingSlots = raft.incomingVoters.map((id) => slotOf(raft, id));
  raft.outgoingSlots = raft.outgoingVoters.map((id) => slotOf(raft, id));
}

/**
 * A voter that is not a member (which only occurs in a damaged configuration) gets a slot past the
 * end, so it never counts as answering.
 */
function slotOf(raft: RaftState, id: MemberId): number {
  if (id === raft.id) return SELF;
  const slot = raft.peers.findIndex((progress) => progress.id === id);
  return slot === -1 ? raft.peers.length : slot;
}

/**
 * A voter in any configuration that may be the committed one may start an election (dissertation
 * 4.2.2); otherwise {1,2} -> {2} can deadlock.
 */
export function refreshElectable(raft: RaftState): void {
  const first = positionAt(raft, raft.commitIndex);
  raft.electable = raft.configurations.some(
    (configuration, position) => position >= first && isVoterIn(configuration, raft.id),
  );
}

export function isVoterInForce(raft: RaftState): boolean {
  return raft.incomingVoters.includes(raft.id) || raft.outgoingVoters.includes(raft.id);
}

export function findProgress(raft: RaftState, id: MemberId): Progress | null {
  const peers = raft.peers;
  for (let i = 0; i < peers.length; i += 1) {
    const progress = peers[i]!;
    if (progress.id === id) return progress;
  }
  return null;
}

/** Whether majorities of both halves have granted. */
export function isQuorumGranted(raft: RaftState, granted: readonly MemberId[]): boolean {
  return (
    raft.incomingVoters.length > 0 &&
    hasMajority(raft.incomingVoters, granted) &&
    hasMajority(raft.outgoingVoters, granted)
  );
}

/**
 * The per-follower values that `quorumOf` can compute a quorum over:
 * - `matchIndex`: the last entry that the follower is known to have.
 * - `ackedRound`: the last heartbeat round that it answered.
 * - `lastContact`: when the leader last heard from it.
 * - `promisedUntil`: until when it has promised not to vote for another member.
 * - `linkRate`: the speed of the link to it.
 */
export type Measure = 'matchIndex' | 'ackedRound' | 'lastContact' | 'promisedUntil' | 'linkRate';

/**
 * The rate assumed for a link that has not been slow. It is a small integer because `Infinity`
 * would make V8 box all numbers in the quorum computation.
 */
export const UNLIMITED_RATE = 0x2000_0000;

export function isResponsive(raft: RaftState, progress: Progress): boolean {
  return raft.now < progress.lastContact + raft.config.electionTimeoutMax;
}

/** The largest value that a majority of each half reaches. */
export function quorumOf(raft: RaftState, measure: Measure): number {
  const incoming = quorumOfHalf(raft, raft.incomingSlots, measure);
  if (raft.outgoingSlots.length === 0) return incoming;
  return Math.min(incoming, quorumOfHalf(raft, raft.outgoingSlots, measure));
}

function quorumOfHalf(raft: RaftState, slots: readonly number[], measure: Measure): number {
  const scratch = quorumScratch();
  for (let i = 0; i < slots.length; i += 1) {
    const slot = slots[i]!;
    if (slot === SELF) scratch[i] = ownValue(raft, measure);
    else scratch[i] = slot < raft.peers.length ? peerValue(raft, raft.peers[slot]!, measure) : 0;
  }
  return quorumValue(slots.length);
}

/** A leader counts its own entries only once they are durable here, like those of any member. */
function ownValue(raft: RaftState, measure: Measure): number {
  if (measure === 'matchIndex') return raft.durableIndex;
  if (measure === 'ackedRound') return raft.round;
  if (measure === 'linkRate') return UNLIMITED_RATE;
  // A leader votes for nobody else.
  return measure === 'lastContact' ? raft.now : raft.now + 1;
}

function peerValue(raft: RaftState, progress: Progress, measure: Measure): number {
  if (measure === 'matchIndex') return progress.matchIndex;
  if (measure === 'ackedRound') return progress.ackedRound;
  if (measure === 'linkRate') return linkRate(raft, progress);
  return measure === 'lastContact' ? progress.lastContact : progress.promisedUntil;
}

/**
 * The leader limits its queue by the link rates that followers report. A reported rate expires
 * after this multiple of `electionTimeoutMax`.
 */
const RATE_TIMEOUTS = 30;

function linkRate(raft: RaftState, progress: Progress): number {
  if (!isResponsive(raft, progress)) return 0;
  const isRecent = raft.now < progress.sentAt + RATE_TIMEOUTS * raft.config.electionTimeoutMax;
  return isRecent && progress.link !== null ? progress.link.rate : UNLIMITED_RATE;
}
