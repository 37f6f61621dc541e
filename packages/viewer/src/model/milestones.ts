/** The milestones of a run: one line for each fault, restart and election. */
import type { Action, EventNumber, RecordedEvent, Recording } from '../../../../sim/src/index.ts';
import { livenessLines } from './liveness.ts';

export interface Milestone {
  readonly position: EventNumber;
  readonly text: string;
}

type Line = readonly [EventNumber, string];

export function milestonesOf(recording: Recording): readonly Milestone[] {
  const { header, events } = recording;
  const lines = [
    ...livenessLines(header),
    ...events.flatMap(actionLines),
    ...(header.protocol === undefined ? [] : leaderLines(recording)),
  ];
  return lines
    .map(([event, text]) => ({ position: Math.min(event, events.length - 1), text }))
    .sort((one, other) => one.position - other.position);
}

function actionLines({ number, did, time }: RecordedEvent): Line[] {
  const texts = did.flatMap((action) => describeAction(action, time === 0) ?? []);
  return texts.map((text) => [number, text]);
}

/** Protocols and programs record no action for an election, so their states tell who leads. */
function leaderLines({ states }: Recording): Line[] {
  const terms = new Map<string, number>();
  const leaders = new Set<string>();
  return states.flatMap(({ event, member, set: { role, term } }): Line[] => {
    if (term !== undefined) terms.set(member, term);
    if (role !== undefined && role !== 'leader') leaders.delete(member);
    if (role !== 'leader' || leaders.has(member)) return [];
    leaders.add(member);
    const inTerm = terms.get(member) ? ` in term ${terms.get(member)}` : '';
    return [[event, `${member} becomes leader${inTerm}`]];
  });
}

function describeAction(action: Action, isStart: boolean): string | null {
  switch (action.type) {
    case 'fault': {
      const { fault, line, phase } = action;
      // The member's own action `start` reports the same restart.
      if (fault === 'start') return null;
      const named = line.includes(fault) ? line : `${fault}: ${line}`;
      return phase === 'heal' ? `over: ${named}` : named;
    }
    case 'down':
      return `${action.member} goes down and loses its memory`;
    case 'wiped':
      return `${action.member} loses its disk`;
    case 'boot':
      return isStart ? null : `${action.member} starts from its disk in term ${action.term}`;
    case 'start':
      return isStart ? null : action.line;
    case 'role':
      return action.role === 'leader'
        ? `${action.member} becomes leader in term ${action.term}: ${action.reason}`
        : null;
    default:
      return null;
  }
}
