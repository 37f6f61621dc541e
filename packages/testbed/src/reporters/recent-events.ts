/**
 * Records the last notable events of a run in plain English: faults with their targets, starts and
 * crashes of members, changes of leader.
 */
import {
  type Observer,
  type Plan,
  type RunOptions,
  type RunResult,
  run,
  type WorldView,
} from '../../../../sim/src/index.ts';

const MAX_LINES = 14;

/** Runs a plan. Unless `asked` says otherwise, the result has what a run folder needs. */
export function runWithStory(
  plan: Plan,
  own: RunOptions['own'],
  asked: RunOptions['record'] = {},
  debugging: RunOptions['debugging'] = {},
): { readonly result: RunResult; readonly story: readonly string[] } {
  /** Oldest first. */
  const story: string[] = [];
  const observers = (world: WorldView): readonly Observer[] => {
    story.length = 0;
    const add = (message: string): void => {
      story.push(`t=${(world.now / 1e6).toFixed(3)} s  ${message}`);
      if (story.length > MAX_LINES) story.shift();
    };
    const name = (id: number): string => world.member(id).name;
    return [
      {
        onFault: (_fault, phase, message) => add(phase === 'heal' ? `over: ${message}` : message),
        onCrash: (member) => add(`${member.name} goes down and loses its memory`),
        onWipe: (member) => add(`${member.name} loses its disk`),
        onBoot: (member, recovered) => {
          if (world.now === 0) return;
          const { hardState, repairUntil } = recovered.core;
          const repair = repairUntil > 0 ? `, with entries missing up to ${repairUntil}` : '';
          add(`${member.name} starts from its disk in term ${hardState.term}${repair}`);
        },
        onLiveness: (core) =>
          add(`liveness phase: faults end only for ${core.map(name).join(', ')}`),
        onStep: (member, _message, effects) => {
          for (const event of effects.events) {
            if (
              event.type === 'BecameRole' &&
              (event.role === 'leader' || member.raft?.role === 'leader')
            ) {
              add(`${member.name} becomes ${event.role} in term ${event.term}: ${event.reason}`);
            }
          }
        },
      },
    ];
  };
  const record = { choices: true, history: true, ...asked };
  return {
    result: run(plan, { own, observers, observersRestart: true, record, debugging }),
    story,
  };
}
