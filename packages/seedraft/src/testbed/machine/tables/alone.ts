/** Drives a member with tables as a cluster of one would, for the runs without a cluster. */
import type { StateMachine } from 'seedraft/replica';
import { FIRST_DATE } from '#simulator';

const MAX_BYTES = 4 << 20;
/** Before one operation. Timers that are further behind go on before the next. */
const MAX_TICKS = 10;

export function alone(member: StateMachine): StateMachine {
  const evaluation = member.evaluation!;

  function commit(commands: readonly unknown[], time: number): unknown {
    const context = { date: FIRST_DATE + time, maxBytes: MAX_BYTES, isFull: false };
    const [entry] = evaluation.evaluate([commands], context).entries;
    evaluation.write(entry!.change, evaluation.head().index + 1);
    evaluation.settle();
    return entry!.results[0];
  }

  return {
    evaluation,
    onTime(time) {
      while (evaluation.dryRun()?.hasWork) evaluation.dryRun()!.step(MAX_BYTES);
      commit([], time);
      for (let n = 1; n < MAX_TICKS && evaluation.dueAt() <= FIRST_DATE + time; n += 1)
        commit([], time);
    },
    apply: (command, { time }) => commit([command], time),
    query: (query, context) => member.query(query, context),
    snapshot: () => member.snapshot(),
    restore: (chunks) => member.restore(chunks),
  };
}
