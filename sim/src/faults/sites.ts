/**
 * Named situations of a member in which a crash is more interesting than at a random moment, each
 * with the rule that it tests.
 */

import type { SimulatedWorld } from '../engine/fault.ts';
import type { Need } from '../engine/needs.ts';
import { type MemberView, ROW_STEPS, STORE_STEPS } from '../plan/observer.ts';

/** Every cluster reaches these situations, so the swarm draws them. */
export const DRAWN_SITES = [
  'persist-pending',
  'candidate',
  'elected',
  'uncommitted',
  'joint',
  'unapplied',
  'behind-snapshot',
] as const;
export const SITES = [...DRAWN_SITES, ...STORE_STEPS, ...ROW_STEPS] as const;
export type Site = (typeof SITES)[number];

/** Describes each situation, for the report of a crash. */
/** What it takes to see that a member is at a site. */
export const SITE_NEEDS: Readonly<Record<string, readonly Need[]>> = {
  ...Object.fromEntries(DRAWN_SITES.map((site) => [site, ['cores']])),
  ...Object.fromEntries(STORE_STEPS.map((site) => [site, ['cores', 'files']])),
  ...Object.fromEntries(ROW_STEPS.map((site) => [site, ['simulation', 'members']])),
  'snapshot-loading': ['simulation', 'members'],
  'persist-pending': ['simulation'],
  candidate: ['simulation', 'elections'],
  uncommitted: ['simulation', 'elections'],
  joint: ['configurations'],
};

export const SITE_MESSAGES: Readonly<Record<Site, string>> = {
  'persist-pending': 'one of its writes is in progress',
  candidate: 'it asks for votes',
  elected: 'it leads and nothing of its term is committed yet',
  uncommitted: 'it leads with entries not committed yet',
  joint: 'it leads in a joint configuration',
  unapplied: 'it has committed more than it has applied',
  'behind-snapshot': 'it needs a snapshot to catch up',
  'snapshot-partial': 'it has written a part of a snapshot',
  'snapshot-sealing': 'it makes a complete snapshot its current one',
  'snapshot-loading': 'it loads a snapshot',
  deleting: 'it deletes old entries or snapshots',
  'contents-pending': 'it writes values to which no row refers yet',
  'rows-pending': 'it writes a batch of rows',
  'contents-moving': 'it moves stored values to free their space',
  'rows-clearing': 'it deletes all its rows',
  'rows-filling': 'it fills its rows from a snapshot',
};

/** True while the member is in this situation. */
export function isAtSite(world: SimulatedWorld, member: MemberView, site: Site): boolean {
  if (member.status !== 'up') return false;
  // S10, S11: messages must not depend on a write that is not durable yet.
  if (site === 'persist-pending') return world.isPersisting(member.id);
  const { raft } = member;
  if (raft === null) return false;
  switch (site) {
    case 'candidate':
      return raft.role === 'candidate';
    case 'elected':
      // Figure 8: a majority holds entries of older terms, but none of this term.
      return raft.role === 'leader' && raft.log.termAt(raft.commitIndex) !== raft.currentTerm;
    case 'uncommitted':
      return raft.role === 'leader' && raft.log.lastIndex > raft.commitIndex;
    case 'joint':
      return raft.role === 'leader' && raft.configuration.outgoing !== null;
    case 'unapplied':
      return raft.commitIndex > raft.lastApplied;
    case 'behind-snapshot': {
      const leader = world.leader()?.raft;
      return (
        leader !== undefined && leader !== null && leader.log.firstIndex > raft.log.lastIndex + 1
      );
    }
    case 'snapshot-partial':
    case 'snapshot-sealing':
    case 'snapshot-loading':
    case 'deleting':
      return member.isAt?.(site) === true;
    default:
      return member.rowStep === site;
  }
}
