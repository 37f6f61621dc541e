/** Calls one instance of a class as a member would, for the tests that need no cluster. */
import { decodeOrThrow, encode } from '../../../packages/codec/src/index.ts';
import { acceptedInput, type SampledMachine, type UserOperation } from '../machine/system.ts';

/** More runs of `onTime` before one command mean that the class keeps its deadline in the past. */
const MAX_TIMERS = 100;

/** `position` is both the operation's log index and its time in ms. */
export function execute(
  machine: SampledMachine,
  { command, query }: UserOperation,
  position: number,
): unknown {
  const context = { index: position, time: position, sessionId: 0 };
  const sent = decodeOrThrow(encode(query === undefined ? command : query));
  const request = acceptedInput(machine, query === undefined ? 'command' : 'query', sent);
  for (let runs = 0; runs < MAX_TIMERS && machine.nextDeadline!() <= position; runs += 1)
    machine.onTime!(position, position);
  return query === undefined ? machine.apply(request, context) : machine.query(request, context);
}
