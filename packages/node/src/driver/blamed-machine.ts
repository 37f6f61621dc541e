/**
 * The replica attributes only errors of `apply` to the state machine. A machine of `defineMachine`
 * also throws elsewhere: in a timer, in `migrate`, or for a state that cannot be stored.
 */
import { MemberStopped, type StateMachine } from 'seedraft/replica';

/** Makes such errors stop the member with MACHINE_ERROR, not as a bug of seedraft. */
export function blamed(machine: StateMachine): StateMachine {
  if (machine.machineInfo === undefined) return machine;
  const defined = machine as Required<StateMachine>;
  return {
    apply: (command, context) => defined.apply(command, context),
    query: (query, context) => defined.query(query, context),
    nextDeadline: () => defined.nextDeadline(),
    neverGrows: (command) => defined.neverGrows(command),
    digest: () => defined.digest(),
    onTime: (time, index) => blame('A timer threw', () => defined.onTime(time, index)),
    size: () => blame(UNSTORABLE, () => defined.size()),
    snapshot: () => blame(UNSTORABLE, () => defined.snapshot()),
    restore: (chunks) => blame('The snapshot cannot be opened', () => defined.restore(chunks)),
  };
}

const UNSTORABLE = 'No snapshot can be taken';

function blame<T>(what: string, action: () => T): T {
  try {
    return action();
  } catch (thrown) {
    if (thrown instanceof MemberStopped) throw thrown;
    const reason = thrown instanceof Error ? thrown.message : String(thrown);
    const message = `${what}: ${reason}. Correct the state machine, then restart; the data is unchanged.`;
    throw new MemberStopped('MACHINE_ERROR', message, { cause: thrown });
  }
}
