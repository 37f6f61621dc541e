/**
 * Crashes, restarts, elections and faults around the relevant steps, for the members that took
 * part, and every fault in force at the violation. They need not be in the causal past: a fault
 * acts through messages that do not arrive.
 */

import { seconds } from '../../properties/rule.ts';
import { isDamage } from '../diagnosis/storage-faults.ts';
import type { EventNumber, FaultBar, RecordedEvent, Recording } from '../format/recording.ts';
import { major, minor, normal, type Reason } from './reason.ts';

/** Returns the context of `steps`, which are the relevant events including the violation. */
export function contextOf(
  recording: Recording,
  steps: readonly EventNumber[],
): ReadonlyMap<EventNumber, Reason> {
  const { header, events, faults } = recording;
  const last = header.violation ?? Infinity;
  // A history is checked after the run, and what followed the wrong answer has not caused it.
  const end = header.rule === 'LIN' ? (header.diagnosis?.event ?? last) : last;
  const told =
    header.rule === 'LIN' && header.protocol
      ? (header.diagnosis?.steps ?? []).map(({ event }) => event)
      : [];
  const mattered = new Set([...steps, ...told]);
  const before = events.filter(({ number }) => mattered.has(number) && number < end);
  const since = before.reduce((least, { number }) => Math.min(least, number), end);
  const involved = new Set([...header.about.members, ...before.map(({ where }) => where)]);
  const found = new Map<EventNumber, Reason>();
  for (const event of events) {
    if (event.number > end) break;
    if (event.number < since) continue;
    const why = lifecycleReason(event, involved);
    if (why !== null) found.set(event.number, why);
  }

  const sinceTime = events.find(({ number }) => number >= since)?.time ?? 0;
  const endTime = events.findLast(({ number }) => number <= end)?.time ?? 0;
  // A fault of another member matters too, as when that member's answer is missing.
  const isActive = ({ isLasting, to, healedBy }: FaultBar): boolean =>
    isLasting === true &&
    end !== (header.isJudgedAtEnd ? last : null) &&
    (to ?? Infinity) >= endTime &&
    (healedBy ?? Infinity) > end;
  for (const bar of faults) {
    const isOver = (bar.healedBy ?? Infinity) < since || (bar.to ?? Infinity) < sinceTime;
    if (bar.event > end || isOver || !(touches(bar, involved) || isActive(bar))) continue;
    // Earlier faults without a duration already show in the states; a scheduled crash is shown when
    // it happens.
    if (bar.to === null && bar.event < since && !bar.isLasting && !isDamage(bar)) continue;
    if (bar.isPending) continue;
    if (isDamage(bar)) found.set(bar.event, major(describeFault(bar)));
    else if (!found.has(bar.event)) found.set(bar.event, minor(describeFault(bar)));
  }
  return found;
}

function lifecycleReason(event: RecordedEvent, involved: ReadonlySet<string>): Reason | null {
  const whys: string[] = [];
  for (const action of event.did) {
    const { member, type } = action;
    if (member === null || !involved.has(member)) continue;
    if (type === 'down') whys.push(`${member} goes down and loses its memory`);
    else if (type === 'wiped') whys.push(`${member} loses its disk`);
    else if (type === 'boot' && event.number > 0 && event.time > 0) {
      const vote = action.votedFor === null ? 'no vote' : `its vote for ${action.votedFor}`;
      whys.push(`${member} starts from its disk in term ${action.term}, with ${vote}`);
    } else if (type === 'start' && event.number > 0 && event.time > 0) {
      whys.push(`${member} starts from its disk`);
    } else if (type === 'role' && action.role === 'leader') {
      whys.push(`${member} becomes leader of term ${action.term}`);
    }
  }
  return whys.length === 0 ? null : normal(whys.join('; '));
}

/** Whether a fault concerns these members. Faults of the whole network or of clients name none. */
function touches({ members }: FaultBar, involved: ReadonlySet<string>): boolean {
  return members.length === 0 || members.some((name) => involved.has(name));
}

function describeFault({ name, sentence: message, to }: FaultBar): string {
  // The sentence of a schedule's fault is its step.
  const text = message.startsWith(`${name} `) ? message : `${name}: ${message}`;
  return to === null ? text : `${text}, until t=${seconds(to)}`;
}
