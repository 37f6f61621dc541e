/**
 * Captures what a user's state machine prints, and labels each line with the handler that printed
 * it. An operation is executed several times, by each member and by the simulator's checks, so only
 * the output of its first execution is shown. For other code, such as an invariant, each distinct
 * line is shown once.
 */
import { logLine, withConsole } from '../engine/log-lines.ts';
import { failingIfRefused, withAmbient } from '../time/access.ts';
import { current } from '../time/host.ts';

const OPERATION = /^(the (command|query|timer) |(apply|query|onTime)$)/;

interface Execution {
  readonly member: string | undefined;
  /**
   * For each handler, the number of its first call that printed something. The output of its later
   * calls is dropped, since they only repeat the same step.
   */
  readonly calls: Map<string, number>;
}

let isPrinting = false;
let execution: Execution | null = null;
let [calls, call] = [0, 0];

/** Runs the user's code under the name `handler`, which appears in logs and error messages. */
export function asHandler<T>(handler: string, action: () => T): T {
  const outer = current.handler;
  const outerCall = call;
  current.handler = handler;
  calls += 1;
  call = calls;
  try {
    return failingIfRefused(action);
  } finally {
    current.handler = outer;
    call = outerCall;
  }
}

/**
 * Runs `action` as the first execution of a step, the only one whose output is printed. Within
 * `action`, the simulator's checks may call the step's handler again.
 */
export function firstExecution<T>(action: () => T, member?: string): T {
  if (!isPrinting) return action();
  const outer = execution;
  execution = { member, calls: new Map() };
  try {
    return action();
  } finally {
    execution = outer;
  }
}

/**
 * Runs `action`, and passes each line that the user's handlers print to `onLog`. If `onLog` is
 * undefined, the lines are dropped.
 */
export function withHandlerLogs<T>(
  onLog: ((line: string) => void) | undefined,
  action: () => T,
): T {
  const printed = new Set<string>();
  const take = (values: readonly unknown[]): boolean => {
    const { handler, listener } = current;
    if (handler === null || onLog === undefined) return handler !== null;
    const isOperation = OPERATION.test(handler);
    if (isOperation && (execution === null || (execution.calls.get(handler) ?? call) !== call))
      return true;
    execution?.calls.set(handler, call);

    const where = isOperation && execution?.member ? ` on ${execution.member}` : '';
    // Clear the current handler, so that an enclosing `withHandlerLogs` does not capture this
    // output.
    Object.assign(current, { handler: null, listener: null });
    try {
      const line = `${handler}${where} logs: ${logLine(values)}`;
      if (isOperation || !printed.has(line)) withAmbient(() => onLog(line));
      if (!isOperation) printed.add(line);
    } finally {
      Object.assign(current, { handler, listener });
    }
    return true;
  };

  const outer = { isPrinting, execution };
  [isPrinting, execution] = [onLog !== undefined, null];
  try {
    return withConsole(take, action);
  } finally {
    ({ isPrinting, execution } = outer);
  }
}
