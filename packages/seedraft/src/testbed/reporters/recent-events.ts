/**
 * Records the last notable events of a run in plain English: faults with their targets, starts and
 * crashes of members, changes of leader.
 */
import type { Observer, WorldView } from 'seedraft/sim';

export interface RecentEvents {
  readonly observers: (world: WorldView) => readonly Observer[];
  /** Oldest first. */
  lines(): readonly string[];
}

const MAX_LINES = 14;

export function watchRecentEvents(): RecentEvents {
  const lines: string[] = [];
  const observers = (world: WorldView): readonly Observer[] => {
    const add = (message: string): void => {
      lines.push(`t=${(world.now / 1e6).toFixed(3)} s  ${message}`);
      if (lines.length > MAX_LINES) lines.shift();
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
        onLiveness: (core) => add(`liveness phase: only ${core.map(name).join(', ')} are healed`),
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
  return { observers, lines: () => [...lines] };
}
