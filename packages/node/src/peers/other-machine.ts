/** Members with different state machines refuse each other, so they never found a cluster. */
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
