/**
 * Runs the scripted calls of a scenario or a regression test, although the code may have changed
 * since. A call that a fix has made impossible is skipped with a note. One that no longer fits the
 * definition fails the run, since it would pass without testing anything.
 */

import type { UserClient } from '../../../../sim/src/index.ts';
import {
  type CheckedRun,
  type RunSetting,
  shown,
  UserMistake,
  unsentNotes,
  type WrittenCall,
} from '../../../../sim/src/index.ts';
import { fromJson, mayCall, parseInput, type Spec } from '../../../machine/src/index.ts';
import { simulatedCaller } from './callers.ts';
import { requesterOfSending, type Sending } from './keyed-calls.ts';
import { isReshaped, isReshapedCaller, strippedField } from './reshaped.ts';
import type { CallStep } from './runner/steps.ts';
import { callerFromJson, operationNamed } from './view.ts';
import { EMPTY_READ, operationNames, operationOf, understands } from './workload.ts';

export const goneText = (spec: Spec, f: string): string =>
  `the operation ${f} is gone; the definition has ${operationNames(spec).join(', ') || 'none'}. Rename the call, or remove it`;

/**
 * Says why a call cannot be made, or returns null. Throws UserMistake if it has to be rewritten.
 */
export function refusalOf(spec: Spec, { f, input }: CallStep, place: string): string | null {
  const operation = operationNamed(spec, f);
  if (operation?.isInternal !== false) throw new UserMistake(`${place}: ${goneText(spec, f)}`);
  const parsed = parseInput(operation.input, input);
  if (parsed.ok) return null;

  const refusal = `the schema of ${f} refuses ${shown(input)} (${parsed.message})`;
  if (operation.input !== undefined && !isReshaped(operation.input, input)) return refusal;
  throw new UserMistake(`${place}: ${refusal}. Give the input the shape that ${f} takes now`);
}

/**
 * Like `refusalOf`, for a call in a saved test. Also throws if the caller's shape has changed, or
 * if the schema would strip a field of the input.
 */
export function refusalOfKept(spec: Spec, call: CallStep, place: string): string | null {
  const { f, input, caller } = call;
  const refusal = refusalOf(spec, call, place);
  if (isReshapedCaller(spec, caller))
    throw new UserMistake(
      `${place}: caller.schema refuses ${shown(caller)}. Give the caller the shape that it has now`,
    );
  const schema = operationNamed(spec, f)!.input;
  const parsed = parseInput(schema, input);
  const field = schema && parsed.ok ? strippedField(schema, input, parsed.value) : null;
  if (field === null) return refusal;
  throw new UserMistake(
    `${place}: the field ${field} of ${f} is gone. Rename it in the input, or remove it`,
  );
}

/** Replaces the drawn workload of a run by `workload.calls`, if its plan has them. */
export function withWrittenCalls(
  run: CheckedRun,
  [spec, earlier]: readonly [Spec, Spec | undefined],
  { written, isUpgraded }: RunSetting,
): CheckedRun {
  if (written === undefined) return run;
  const notes: string[] = [];
  const calls = written.calls.flatMap((call, at) => {
    const place = `workload.calls[${at}]`;
    const sending = sendingOf(call, place);
    const version =
      earlier && understands(operationNamed(earlier, call.f), sending.input) ? earlier : spec;
    const step = { ...sending, caller: callerFromJson(call.caller) };
    const refusal = refusalOfKept(version, step, place) ?? senderRefusal(version, sending);
    if (refusal !== null) notes.push(`${place} was skipped, since ${refusal}`);
    return refusal === null ? { ...call, sending } : [];
  });

  let unsent = calls.length;
  const workload = (number: number): UserClient => {
    const own = calls.filter(({ client = 0 }) => client % written.clients === number);
    let sent = 0;
    return {
      nextAt: () => own[sent]?.at ?? Infinity,
      next() {
        // A client with no scripted calls left sends an empty read. That includes the clients that
        // the simulator adds after the faults, which never have any.
        if (sent === own.length) return EMPTY_READ;
        const { sending, mode } = own[sent]!;
        const version = earlier !== undefined && !isUpgraded() ? earlier : spec;
        // If the running version lacks this operation, hold the call back until the upgrade.
        if (
          earlier !== undefined &&
          !understands(operationNamed(version, sending.f), sending.input)
        )
          return EMPTY_READ;
        sent += 1;
        unsent -= 1;
        return operationOf(version, sending, mode);
      },
    };
  };
  const observed: CheckedRun['observed'] = () => {
    const { warnings = [], ...counts } = run.observed();
    return { ...counts, warnings: [...notes, ...unsentNotes(unsent), ...warnings] };
  };
  return { ...run, workload, observed };
}

function sendingOf(
  { f, input, caller, key, visitor, operator }: WrittenCall,
  place: string,
): Sending {
  try {
    return {
      f,
      input: input === undefined ? undefined : fromJson(input, 'input'),
      caller: caller === undefined ? null : simulatedCaller(fromJson(caller, 'caller')),
      ...(key !== undefined && {
        key,
        isVisitor: caller === undefined ? visitor : undefined,
        operator,
      }),
    };
  } catch (thrown) {
    throw new UserMistake(`${place}: ${(thrown as Error).message}`);
  }
}

function senderRefusal(spec: Spec, sending: Sending): string | null {
  const [{ f }, requester] = [sending, requesterOfSending(sending)];
  if (requester === 'server' || mayCall(spec, f, requester)) return null;
  return requester === 'caller' ? `${f} is only for your own server` : `${f} is not for visitors`;
}
