/** The milestones of a run: one line for each fault, restart and election. */
import type { Action } from '#simulator';
import type { Position, RunModel } from './run-model.ts';

export interface Milestone {
  readonly position: Position;
  readonly text: string;
}

export function milestonesOf({ events }: RunModel): readonly Milestone[] {
  return events.flatMap(({ did, time }, position) =>
    did.flatMap((action) => {
      const text = describeAction(action, time === 0);
      return text === null ? [] : [{ position, text }];
    }),
  );
}

function describeAction(action: Action, isStart: boolean): string | null {
  switch (action.type) {
    case 'fault':
      return action.phase === 'heal' ? `over: ${action.line}` : action.line;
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
