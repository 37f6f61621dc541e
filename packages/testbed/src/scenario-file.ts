/**
 * Parses scenario files (YAML, which includes JSON), and reports problems with line and column.
 * Never throws, whatever the file contains.
 */

import type { Document, LineCounter, Node, Pair, YAMLError } from 'yaml';
import { loadYaml } from '#yaml';
import {
  formatPath,
  kindNamed,
  type OwnOperations,
  type Problem,
  readScenario,
  type Scenario,
  WHOLE_EXAMPLE,
} from '../../../sim/src/index.ts';
import { messageOf } from '../../codec/src/index.ts';
import { commandLine, readYaml } from '../../support/src/index.ts';
import { readPlan } from './run-folder/plan-file.ts';

export interface FileProblem {
  /** 1-based. */
  readonly line: number;
  /** 1-based. */
  readonly column: number;
  /** The path in the scenario, such as `faults[0].crash`. Empty for a syntax error. */
  readonly path: string;
  readonly message: string;
  /** The word that was probably meant. */
  readonly suggestion: string | null;
  /** Valid YAML for the top-level key of `path`, or for a whole scenario. */
  readonly example?: string;
}

export type ScenarioFile =
  | { readonly ok: true; readonly scenario: Scenario }
  | { readonly ok: false; readonly problems: readonly FileProblem[] };

/**
 * Parses the text of a scenario file. Returns the scenario, or all problems in the order of the
 * file. `members` and `operations` are the names that it may use, as for `readScenario`.
 */
export function parseScenario(
  text: string,
  members?: readonly string[],
  operations?: OwnOperations,
): ScenarioFile {
  if (text.trim() === '') return { ok: false, problems: [atStart('the file is empty')] };

  let document: Document;
  let lines: LineCounter;
  let value: unknown;
  try {
    const file = readYaml(loadYaml(), text);
    ({ document, lines } = file);
    const slips = file.slips.map((slip) => ({ ...slip, path: '', suggestion: null }));
    const problems =
      slips.length > 0
        ? slips.sort(byPosition)
        : syntaxProblems([...file.errors, ...document.warnings], lines);
    if (problems.length > 0) return { ok: false, problems };
    // The number of aliases is limited, so that a small file cannot expand to a huge value.
    value = document.toJS({ maxAliasCount: 100 });
  } catch (error) {
    const message = messageOf(error);
    return { ok: false, problems: [atStart(message)] };
  }

  const result = readScenario(value, members, operations);
  if (result.ok) return result;
  if (readPlan(value).ok) {
    const command = commandLine('replay', 'FOLDER');
    const message = `this is the plan of a recorded run, not a scenario; run it with its folder: ${command}`;
    const { example: _, ...problem } = atStart(message);
    return { ok: false, problems: [problem] };
  }
  const problems = result.problems.map((problem) => locate(document.contents, lines, problem));
  return { ok: false, problems: problems.sort(byPosition) };
}

function atStart(message: string): FileProblem {
  return { line: 1, column: 1, path: '', message, suggestion: null, example: WHOLE_EXAMPLE };
}

const byPosition = (left: FileProblem, right: FileProblem): number =>
  left.line - right.line || left.column - right.column;

/**
 * Duplicate keys are errors in YAML, and unknown tags count as errors here, although YAML only
 * warns. One problem per position.
 */
function syntaxProblems(errors: readonly YAMLError[], lines: LineCounter): FileProblem[] {
  const problems: FileProblem[] = [];
  for (const { pos, message } of errors) {
    const { line, col } = lines.linePos(pos[0]);
    const last = problems.at(-1);
    if (last?.line === line && (last.column === col || last.message === message)) continue;
    problems.push({ ...atStart(message), line: Math.max(1, line), column: Math.max(1, col) });
  }
  return problems.sort(byPosition);
}

function locate(root: Node | null, lines: LineCounter, problem: Problem): FileProblem {
  const { line, col } = lines.linePos(offsetOf(root, problem.path));
  return {
    line: Math.max(1, line),
    column: Math.max(1, col),
    path: formatPath(problem.path),
    message: problem.message,
    suggestion: problem.suggestion,
    ...(problem.example !== undefined && { example: problem.example }),
  };
}

/**
 * Returns the offset of the deepest existing part of the path. In a map that is the key, not the
 * value.
 */
function offsetOf(root: Node | null, path: Problem['path']): number {
  let node: unknown = root;
  let offset = root?.range?.[0] ?? 0;
  for (const part of path) {
    const step = stepInto(node, part);
    if (step === null) return offset;
    offset = step.offset;
    node = step.node;
  }
  return offset;
}

function stepInto(node: unknown, part: string | number): { offset: number; node: unknown } | null {
  const { isMap, isSeq } = loadYaml();
  if (isSeq(node) && typeof part === 'number') {
    const item = node.items[part] as Node | undefined;
    return item === undefined ? null : { offset: item.range?.[0] ?? 0, node: item };
  }

  if (!isMap(node)) return null;
  const pair = node.items.find((candidate) => keyOf(candidate) === String(part));
  if (pair !== undefined) return entryOf(pair);
  // A fault's parameter may be one level deeper (`partition: { groups: ... }`), or be the value
  // itself (`crash: n9`).
  const fault = node.items.find((candidate) => kindNamed(keyOf(candidate) ?? '') !== null);
  return fault === undefined ? null : (stepInto(fault.value, part) ?? entryOf(fault));
}

function keyOf({ key }: Pair): string | null {
  return loadYaml().isScalar(key) ? String(key.value) : null;
}

function entryOf({ key, value }: Pair): { offset: number; node: unknown } {
  return { offset: (key as Node).range?.[0] ?? 0, node: value };
}
