/** Checks S30.paused for commands and timers. */

import { BrokenRule, type MachineHost, msg, ref } from '../../../../../sim/src/index.ts';
import {
  answerOf,
  BuiltInAnswer,
  isRequest,
  type Outcome,
  type Task,
} from '../../../../machine/src/index.ts';

/** Every member checks each step, which also finds one that has lost a switch in a restart. */
export function checkSwitches(host: MachineHost, task: Task, kept: Outcome, index: number): void {
  const { paused } = host;
  const isCall = task.kind === 'command' && isRequest(task.subject);
  if (paused === undefined || kept.failure !== null || !(isCall || task.kind === 'timer')) return;
  const isPaused = paused.includes(`${task.kind}s`);
  const hasRun = !(kept.returned instanceof BuiltInAnswer);
  const isRefused = !hasRun && answerOf(kept)[1] === 'COMMANDS_PAUSED';
  if (!(isPaused ? hasRun : isRefused)) return;
  throw new BrokenRule(
    'S30.paused',
    msg`the ${task.kind} ${task.name} ${hasRun ? 'runs' : 'is refused'} at index ${ref.index(index)}, although ${task.kind}s are ${isPaused ? 'paused' : 'not paused'} on ${host}`,
  );
}
