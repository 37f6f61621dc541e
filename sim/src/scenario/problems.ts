/**
 * Describes the errors in a scenario, each with its path. Converts zod's issues to messages: one
 * problem for each unknown key, and for a union the error of the most likely alternative.
 */
import type { z } from 'zod';
import { nearest } from '../../../packages/basics/src/index.ts';
import { scenarioSchema } from './schema.ts';
import { keysOf, schemaAt } from './schema-walk.ts';

export interface Problem {
  /** From the root of the file: `['faults', 0, 'crash']`. */
  readonly path: readonly (string | number)[];
  readonly message: string;
  /** The word that was probably meant; null if none is near. */
  readonly suggestion: string | null;
  /**
   * An example of valid YAML to show with the error: for the top-level key of `path`, or for a
   * whole scenario.
   */
  readonly example?: string | undefined;
}

/** Formats a path as `faults[0].crash`. */
export function formatPath(path: readonly (string | number)[]): string {
  let text = '';
  for (const part of path) {
    if (typeof part === 'number') text += `[${part}]`;
    else text += text === '' ? part : `.${part}`;
  }
  return text;
}

/** All problems of a failed parse, in the order of the schema. */
export function problemsOf(error: z.ZodError): Problem[] {
  return error.issues.flatMap((issue) => fromIssue(issue, []));
}

function fromIssue(issue: z.core.$ZodIssue, prefix: readonly (string | number)[]): Problem[] {
  const path = [...prefix, ...issue.path.map((part) => (typeof part === 'symbol' ? '' : part))];
  if (issue.code === 'unrecognized_keys') {
    const schema = schemaAt(scenarioSchema, path);
    const known = schema === null ? [] : keysOf(schema);
    return issue.keys.map((key) => ({
      path: [...path, key],
      message: `unknown key ${key}${known.length > 0 ? `; known here: ${known.join(', ')}` : ''}`,
      suggestion: nearest(key, known),
    }));
  }
  if (issue.code === 'invalid_union' && issue.errors.length > 0) {
    const likely = likeliest(issue.errors);
    if (likely !== null) return likely.flatMap((inner) => fromIssue(inner, path));
    return [{ path, message: alternatives(issue), suggestion: null }];
  }
  if (issue.code === 'invalid_value') {
    const values = issue.values.map(String);
    if (path[0] === 'swarm' && ['all', 'none', 'machine'].includes(issue.input as string)) {
      const message = `${issue.input} cannot be in a list; write swarm: ${issue.input}`;
      return [{ path, message, suggestion: null }];
    }
    const message = `expected ${values.length > 1 ? 'one of ' : ''}${values.join(', ')}`;
    return [
      {
        path,
        message,
        suggestion: typeof issue.input === 'object' ? null : nearest(String(issue.input), values),
      },
    ];
  }
  if (issue.code === 'invalid_key') {
    return [{ path, message: issue.issues[0]?.message ?? issue.message, suggestion: null }];
  }
  const suggestion = issue.code === 'custom' ? issue.params?.suggestion : null;
  return [{ path, message: simplify(issue.message), suggestion: String(suggestion ?? '') || null }];
}

/**
 * The errors of the alternative with the right form but wrong contents, which help most. Null if
 * none stands out.
 */
function likeliest(errors: readonly (readonly z.core.$ZodIssue[])[]) {
  const closer = errors.filter((issues) =>
    issues.every((issue) => !(issue.path.length === 0 && isShape(issue))),
  );
  return closer.length === 1 ? (closer[0] ?? null) : null;
}

function isShape(issue: z.core.$ZodIssue): boolean {
  return issue.code === 'invalid_type' || issue.code === 'invalid_value';
}

function alternatives(issue: z.core.$ZodIssueInvalidUnion): string {
  if (issue.message !== 'Invalid input') return issue.message;
  const messages = issue.errors.flatMap((issues) => issues.map((inner) => simplify(inner.message)));
  return [...new Set(messages)].join('; or ');
}

/** Simplifies zod's wording, such as `Invalid input: expected string, received undefined`. */
function simplify(message: string): string {
  return message
    .replace(/^Invalid input: /, '')
    .replace(/, received undefined$/, ', but it is missing')
    .replace(/\b(expected|received) (tuple|array)\b/g, '$1 a list')
    .replace(/\bexpected record\b/, 'expected object')
    .replace(/\bexpected int\b/, 'expected a whole number');
}
