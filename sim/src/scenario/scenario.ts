/**
 * Reads scenarios: `readScenario` for data from a file (returns problems as values),
 * `defineScenario` for TypeScript (throws an error with all problems). Both return the same object.
 */
import { formatPath, type Problem, problemsOf } from './problems.ts';
import { type Scenario, type ScenarioInput, scenarioSchema } from './schema.ts';
import { validate } from './validate.ts';

export type ScenarioResult =
  | { readonly ok: true; readonly scenario: Scenario }
  | { readonly ok: false; readonly problems: readonly Problem[] };

/**
 * Checks a scenario against the schema, and then for consistency. Never throws: returns all
 * problems of the first check that finds any. Pass `members` if the user's system decides their
 * names.
 */
export function readScenario(value: unknown, members?: readonly string[]): ScenarioResult {
  const parsed = scenarioSchema.safeParse(value, { reportInput: true });
  if (!parsed.success) return { ok: false, problems: problemsOf(parsed.error) };
  const problems = validate(parsed.data, members);
  return problems.length > 0 ? { ok: false, problems } : { ok: true, scenario: parsed.data };
}

/** Thrown for an invalid scenario, with all its `problems`. */
export class ScenarioError extends Error {
  readonly problems: readonly Problem[];
  constructor(name: string, problems: readonly Problem[]) {
    const lines = problems.map(({ path, message, suggestion }) => {
      const hint = suggestion === null ? '' : ` (did you mean ${suggestion}?)`;
      return `  ${formatPath(path)}: ${message}${hint}`;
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
