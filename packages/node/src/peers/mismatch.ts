/** Why two members must not work together: their state machines differ, or what they begin from. */
import {
  type About,
  declaringChange,
  describeMachine,
  labelOf,
  type MachineIdentity,
  mayContinue,
  readIdentity,
} from '../../../replica/src/index.ts';

/**
 * Null if the peer names no machine, or if either machine continues the other, as in a rolling
 * upgrade. Both members log the text, which has no full stop.
 */
export function whyOtherMachine(own: MachineIdentity, about: About): string | null {
  const its = readIdentity(about.machineIdentity);
  if (its === null || mayContinue(its, own) || mayContinue(own, its)) return null;
  const [ours, theirs] = [describeMachine(own), describeMachine(its)];
  const cause = `member ${about.to} runs ${ours}, and member ${about.from} runs ${ours === theirs ? 'another one' : theirs}`;
  const remedy =
    'give all members the same state machine (--machine FILE, or machine of createNode)';
  const isPossible = mayContinue(its, { ...own, previous: labelOf(its) });
  const change = isPossible ? `. On member ${about.to}: ${declaringChange(its).slice(0, -1)}` : '';
  return `${cause}: ${remedy}${change}`;
}

/** Null if they agree, or one is unknown (join/beginning.ts). Both members log the text, which has no full stop. */
export function whyOtherBeginning(own: About, its: About): string | null {
  if (own.beginning === undefined || its.beginning === undefined) return null;
  const [ownIds, ownState] = own.beginning.split('/');
  const [itsIds, itsState] = its.beginning.split('/');
  if (ownIds !== itsIds) {
    return `member ${own.from} has the initial members ${ownIds}, and member ${its.from} has ${itsIds}: stop the member whose list is wrong, and create it again in an empty directory, with the same --members as the others (peers of createNode)`;
  }
  if (!ownState || !itsState || ownState === itsState) return null;
  const cause = [ownState, itsState].includes('empty')
    ? `only one of the members ${own.from} and ${its.from} was restored from a backup`
    : `the members ${own.from} and ${its.from} were restored from different backups, or with different values of --pause`;
  return `${cause}: stop the member that differs from the others, and restore it into an empty directory with the same backup and flags as they`;
}
