/**
 * Priorities: a leader hands over to a voter that is preferred. A handover refuses writes, and one
 * that fails may cost an election, so attempts that do not last become rare.
 */
import type { MemberId } from './configuration.ts';
import type { Index, Term, TimeoutNowReply } from './message.ts';
import type { Progress } from './progress.ts';
import type { RaftState } from './state.ts';
import { configurationIndexInForce } from './tracker.ts';
import { beginTransfer, checkTarget, priorityOf, UNFIT } from './transfer.ts';

/**
 * The latest handover to a preferred member, by this member or another. It outlasts the term, since
 * an election is just what a failed handover causes.
 */
export interface Offer {
  readonly to: MemberId;
  readonly term: Term;
  readonly configurationIndex: Index;
  /** Whether another member made the offer. The latest own offer is remembered beside it. */
  readonly isLearned: boolean;
  /** The next offer waits for `length` ms, which end at `until`. */
  readonly length: number;
  readonly until: number;
}

/** The first and the longest wait after an offer, as multiples of `electionTimeoutMax`. */
const FIRST_WAIT = 2;
const MAX_WAIT = 1024;
/** An offer is remembered after its wait for as long again, and at least for this multiple. */
const MIN_MEMORY = 30;

/** Runs at each heartbeat. The voter with the highest priority that is ready gets leadership. */
export function considerPreferredLeader(raft: RaftState): void {
  const earlier = raft.lastIndexAtBeat;
  raft.lastIndexAtBeat = raft.log.lastIndex;
  if (raft.transfer !== null || raft.now < raft.nextPreferenceAt) return;
  const own = priorityOf(raft, raft.id);
  const higher = raft.peers.filter(
    ({ id }) => !(priorityOf(raft, id) <= own || isWaiting(raft, id)),
  );
  let preferred: Progress | null = null;
  for (const progress of higher) {
    if (checkTarget(raft, progress.id) !== null || !keepsUp(raft, progress, earlier)) continue;
    const priority = priorityOf(raft, progress.id);
    if (preferred === null || priority > priorityOf(raft, preferred.id)) preferred = progress;
  }
  if (preferred !== null && raft.isBusy) {
    raft.deferredOfferAt = raft.now;
    return;
  }
  if (higher.length === 0 || preferred !== null)
    raft.nextPreferenceAt = raft.now + raft.config.electionTimeoutMax;
  if (preferred === null) return;
  noteOffer(raft, preferred.id, raft.currentTerm, false);
  beginTransfer(raft, null, preferred.id);
}

/**
 * Notes that the leader of `term` hands over to `to`. So a voter learns of another leader's offer.
 * Otherwise each member that leads in turn would begin with the shortest wait. It forgets that offer
 * if the preferred member hands over in its turn, since it cannot tell an operator's request from a
 * fault. The leader that made the offer still remembers it.
 */
export function noteHandover(raft: RaftState, to: MemberId, term: Term): void {
  raft.offers = raft.offers.filter((offer) => !(offer.isLearned && offer.term === term - 1));
  if (priorityOf(raft, to) <= priorityOf(raft, raft.id)) return;
  const isKnown = raft.offers.some((offer) => offer.to === to && offer.term === term);
  if (!isKnown) noteOffer(raft, to, term, true);
}

/**
 * Takes back the doubling of the wait for a member that has declined because its state is unfit.
 * That has cost no election, and the lead should return soon after a long restore.
 */
export function noteRefusal(raft: RaftState, { from, reason }: TimeoutNowReply): void {
  if (reason !== UNFIT || raft.transfer?.target !== from) return;
  const shortest = FIRST_WAIT * raft.config.electionTimeoutMax;
  raft.offers = raft.offers.map((offer) => {
    if (offer.to !== from || offer.isLearned) return offer;
    const length = Math.max(shortest, offer.length >> 1);
    return { ...offer, length, until: offer.until - offer.length + length };
  });
}

/**
 * Whether the member would soon have the whole log, which under load it never has. Either it has
 * all that the leader had a heartbeat ago, or it is as fast as the quorum of a slow cluster.
 */
function keepsUp(raft: RaftState, progress: Progress, earlier: Index): boolean {
  const { matchIndex, caughtUp, catchUpStartedAt } = progress;
  if (matchIndex >= earlier) return true;
  const isPrompt = caughtUp && raft.now < catchUpStartedAt + raft.config.electionTimeoutMin;
  return isPrompt && matchIndex >= Math.max(raft.commitIndex, raft.termStartIndex);
}

/** A change of members starts afresh, so that a new priority takes effect at once. */
function rememberedOffers(raft: RaftState): Offer[] {
  const memory = MIN_MEMORY * raft.config.electionTimeoutMax;
  return raft.offers.filter(
    ({ configurationIndex, length, until }) =>
      configurationIndex === configurationIndexInForce(raft) &&
      raft.now < until + Math.max(length, memory),
  );
}

function isWaiting(raft: RaftState, id: MemberId): boolean {
  return rememberedOffers(raft).some(({ to, until }) => to === id && raft.now < until);
}

/** Each offer doubles the wait, and doubles it again if there was an election since the last. */
function noteOffer(raft: RaftState, to: MemberId, term: Term, isLearned: boolean): void {
  const { now, config } = raft;
  const offers = rememberedOffers(raft);
  const last = offers.findLast((offer) => offer.to === to);
  const length =
    last === undefined
      ? FIRST_WAIT * config.electionTimeoutMax
      : Math.min((last.term === term ? 2 : 4) * last.length, MAX_WAIT * config.electionTimeoutMax);
  const configurationIndex = configurationIndexInForce(raft);
  raft.offers = offers.filter((offer) => offer.to !== to || (isLearned && !offer.isLearned));
  raft.offers.push({ to, term, configurationIndex, isLearned, length, until: now + length });
}
