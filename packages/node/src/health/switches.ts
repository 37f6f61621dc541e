/** Reports what an operator or a restore has paused. */
import type { Replica, StateMachine, Switch } from '../../../replica/src/index.ts';
import type { Problems } from '../runtime/problems.ts';
import { ifReadable } from './tables.ts';

export function pausedOf({ paused }: Replica, { evaluation }: StateMachine): readonly Switch[] {
  const effects = evaluation && ifReadable(evaluation.effects.status);
  return effects?.isPaused ? [...paused, 'effects'] : paused;
}

const PROBLEMS = [
  [
    'commands',
    'COMMANDS_PAUSED',
    'Commands are paused, so callers can only read. `npx seedraft resume commands` ends that.',
  ],
  [
    'timers',
    'TIMERS_PAUSED',
    'Timers are paused, so nothing expires. After `npx seedraft resume timers`, all overdue timers run at once.',
  ],
  [
    'effects',
    'EFFECTS_PAUSED',
    'Effects are paused. After a restore or a forced configuration, the old cluster may already have run the pending effects. Review them with `npx seedraft effects list`, then run `npx seedraft resume effects`.',
  ],
] as const;

export function watchSwitches(problems: Problems, replica: Replica, machine: StateMachine): void {
  for (const [name, code, sentence] of PROBLEMS)
    problems.watch(code, () => (pausedOf(replica, machine).includes(name) ? sentence : null));
}
