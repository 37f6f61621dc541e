/**
 * The calls of a scenario or a kept test, which were written for code that may have changed since.
 * A call that a fix has made impossible is skipped with a note. One that no longer fits the
 * definition fails the run, since it would pass without testing anything.
 */
import type { UserClient } from 'seedraft/sim';
import { fromJson, mayCall, parseInput, type Spec } from '#machine';
import { type CheckedRun, type RunSetting, shown, UserMistake, type WrittenCall } from '#simulator';
import { simulatedCaller } from './callers.ts';
import type { Sending } from './keyed-calls.ts';
import type { CallStep } from './runner/steps.ts';
import { operationNamed } from './view.ts';
import { EMPTY_READ, operationNames, operationOf, understands } from './workload.ts';

/** zod and valibot word a value of another type like this. A fix may well exclude null or NaN. */
const OTHER_TYPE =
  /expected (?:string|number|boolean|bigint|object|array|date)\b.* received (?!null|NaN|-?Infinity)/i;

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
  const isReshaped = parsed.issues.some(
    ({ path, message }) =>
      OTHER_TYPE.test(message) ||
      path.reduce<unknown>((value, key) => Object(value)[key], input) === undefined,
  );
  if (!isReshaped && operation.input !== undefined) return refusal;
  throw new UserMistake(`${place}: ${refusal}. Give the input the shape that ${f} takes now`);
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
    const refusal = refusalOf(version, sending, place) ?? senderRefusal(version, sending);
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
        // The clients that the simulator adds after the faults have no calls.
        if (sent === own.length) return EMPTY_READ;
        const { sending, mode } = own[sent++]!;
        unsent -= 1;
        const version = earlier !== undefined && !isUpgraded() ? earlier : spec;
        const isTaken = understands(operationNamed(version, sending.f), sending.input);
        return isTaken || earlier === undefined ? operationOf(version, sending, mode) : EMPTY_READ;
      },
    };
  };
  const observed: CheckedRun['observed'] = () => {
    const { warnings = [], ...counts } = run.observed();
    const late =
      unsent > 0 ? [`the run has ended before ${unsent} of workload.calls were sent`] : [];
    return { ...counts, warnings: [...notes, ...late, ...warnings] };
  };
  return { ...run, workload, observed };
}

function sendingOf({ f, input, caller, key }: WrittenCall, place: string): Sending {
  try {
    return {
      f,
      input: input === undefined ? undefined : fromJson(input, 'input'),
      caller: caller === undefined ? null : simulatedCaller(fromJson(caller, 'caller')),
      ...(key !== undefined && { key }),
    };
  } catch (thrown) {
    throw new UserMistake(`${place}: ${(thrown as Error).message}`);
  }
}

function senderRefusal(spec: Spec, { f, caller }: Sending): string | null {
  const isAllowed = caller === null || mayCall(operationNamed(spec, f)!, 'caller');
  return isAllowed ? null : `${f} is only for your own server`;
}
