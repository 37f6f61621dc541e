/**
 * Reads scenarios: `readScenario` for data from a file (returns problems as values),
 * `defineScenario` for TypeScript (throws an error with all problems). Both return the same object.
 */
import { endOfFaults } from './defaults.ts';
import { exampleFor } from './examples.ts';
import { extremesOf, hasRanges, isEndless } from './expand-faults.ts';
import { type OwnOperations, withOwnOperations } from './mix.ts';
import { formatPath, type Problem, problemsOf } from './problems.ts';
import { type Scenario, type ScenarioInput, scenarioSchema } from './schema.ts';
import { validate } from './validate.ts';

export type ScenarioResult =
  | { readonly ok: true; readonly scenario: Scenario }
  | { readonly ok: false; readonly problems: readonly Problem[] };

/**
 * Checks a scenario against the schema, and then for consistency. Never throws: returns all
 * problems of the first check that finds any. Pass `members` if the user's system decides their
 * names, and `operations` if there is such a system, for the names in `mix`.
 */
export function readScenario(
  value: unknown,
  members?: readonly string[],
  operations?: OwnOperations,
): ScenarioResult {
  const read = readParts(value, members, operations);
  if (read.ok) return read;
  // Remove duplicates: a line that expands to several faults reports its error once for each.
  const distinct = new Map<string, Problem>();
  for (const problem of read.problems) {
    const key = `${formatPath(problem.path)} ${problem.message.replace(/[\d.]+ s\b/g, '')}`;
    if (!distinct.has(key)) distinct.set(key, problem);
  }
  const problems = [...distinct.values()].map((problem) => ({
    example: exampleFor(problem, value, members),
    ...problem,
  }));
  return { ok: false, problems };
}

function readParts(
  value: unknown,
  members: readonly string[] | undefined,
  operations: OwnOperations | undefined,
): ScenarioResult {
  const parsed = scenarioSchema.safeParse(value, { reportInput: true });
  if (!parsed.success) return { ok: false, problems: problemsOf(parsed.error) };

  const { faults: lines, workload: given } = parsed.data;
  const written = Object.keys((value as ScenarioInput).workload?.mix ?? {});
  const { workload, problems } = withOwnOperations(given, written, operations);
  if (problems.length > 0) return { ok: false, problems };
  // Fix the run's duration, so that a repeating fault has the same end for every seed and system.
  if (lines.some(isEndless)) workload.for = endOfFaults(workload);

  const expansions = extremesOf(lines, endOfFaults(workload));
  const scenarios = expansions.map(({ faults }) => ({ ...parsed.data, workload, faults }));
  const invalid = expansions.flatMap(({ problems, positions }, at) =>
    problems.length > 0
      ? problems
      : validate(scenarios[at]!, members).map((one) => atWrittenLine(one, positions)),
  );
  if (invalid.length > 0) return { ok: false, problems: invalid };
  return {
    ok: true,
    scenario: { ...scenarios[0]!, ...(lines.some(hasRanges) && { ranged: lines }) },
  };
}

function atWrittenLine(problem: Problem, positions: readonly number[]): Problem {
  const [first, index, ...rest] = problem.path;
  if (first !== 'faults' || typeof index !== 'number') return problem;
  return { ...problem, path: [first, positions[index]!, ...rest] };
}

/** Thrown for an invalid scenario, with all its `problems`. */
export class ScenarioError extends Error {
  readonly problems: readonly Problem[];
  constructor(name: string, problems: readonly Problem[]) {
    const lines = problems.map(({ path, message, suggestion, example }) => {
      const hint = suggestion === null ? '' : ` (did you mean ${suggestion}?)`;
      return `  ${formatPath(path)}: ${message}${hint}${example ? `. For example: ${example}` : ''}`;
    });
    super(`scenario ${name} cannot run:\n${lines.join('\n')}`);
    this.name = 'ScenarioError';
    this.problems = problems;
  }
}

/**
 * Creates a scenario from an object with the same fields as a scenario file. Throws ScenarioError.
 */
export function defineScenario(input: ScenarioInput): Scenario {
  const result = readScenario(input);
  if (!result.ok) throw new ScenarioError(input.name, result.problems);
  return result.scenario;
}
