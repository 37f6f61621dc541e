/** Lists the branches of a definition's schemas for which the simulator has no valid value. */
import type { HandlerCount } from '../../../../sim/src/index.ts';
import { inputsOfCaller } from './callers.ts';
import type { DefinitionConfig } from './config.ts';
import { inputsFor } from './inputs/inputs.ts';
import { resultInputsFor } from './tables/endings.ts';

export function unreachedBranches({
  machine: { spec },
  workload,
  callers,
}: DefinitionConfig): HandlerCount[] {
  // A workload makes its own inputs.
  const groups = workload === undefined ? (['commands', 'queries'] as const) : [];
  const ofCalls = groups.flatMap((group) =>
    [...spec[group]]
      .filter(([, { isInternal }]) => !isInternal)
      .flatMap(([f, operation]) => inputsFor(`${group}.${f}`, operation).unreached ?? []),
  );
  // Only `result` is drawn for these commands, since `input` comes from the effect.
  const ofResults = [...new Set(Array.from(spec.effects.values(), ({ onResult }) => onResult))]
    .filter((f) => f !== undefined)
    .flatMap((f) => resultInputsFor(`commands.${f}`, spec.commands.get(f)!).unreached ?? [])
    .filter(({ name }) => name.includes('.input.result'));
  const { schema, examples } = spec.caller ?? {};
  const ofCallers = schema && !examples && !callers ? inputsOfCaller(schema).unreached : undefined;
  return [...ofCalls, ...ofResults, ...(ofCallers ?? [])];
}
