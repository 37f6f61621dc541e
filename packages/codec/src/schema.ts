/** Validates inputs by any Standard Schema (standardschema.dev): zod, valibot, arktype. */
import { cutText } from './helpers.ts';
import { isPromise } from './realm.ts';

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

type Validated<Output> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

/** The part of a Standard Schema that seedraft uses. */
export interface Schema<Input = unknown, Output = Input> {
  readonly '~standard': {
    // biome-ignore lint/style/noRestrictedGlobals: the standard allows a promise, which is refused.
    readonly validate: (value: unknown) => Validated<Output> | Promise<Validated<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

export interface InvalidInput {
  readonly ok: false;
  readonly message: string;
  readonly issues: readonly { readonly path: (string | number)[]; readonly message: string }[];
}

export type ParsedInput = { readonly ok: true; readonly value: unknown } | InvalidInput;

/** Bounds the answer, which members keep in the session table. */
const MAX_MESSAGE_LENGTH = 300;
/** The maximum length of an answer's issues, in characters of JSON. */
const MAX_ISSUES_LENGTH = 4096;
const SCHEMA_THREW = 'its schema threw ';

/** Never throws, since a client's input must not stop a member. */
export function parseInput(schema: Schema | undefined, input: unknown): ParsedInput {
  if (schema === undefined) {
    return input === undefined ? { ok: true, value: undefined } : invalidInput('it takes no input');
  }

  try {
    const result = schema['~standard'].validate(input);
    if (isPromise(result)) {
      result.catch(() => {});
      return invalidInput('its schema is asynchronous, or threw; members validate synchronously');
    }
    if (result.issues === undefined) return { ok: true, value: result.value };
    return invalidInput(result.issues.slice(0, 3).map(describeIssue).join('; '), result.issues);
  } catch (thrown) {
    return invalidInput(SCHEMA_THREW + textOf(thrown));
  }
}

function textOf(thrown: unknown): string {
  try {
    return String(thrown);
  } catch {
    return 'a value that has no text';
  }
}

/** Whether the details of an `INVALID_INPUT` are the text of an exception. */
export const isSchemaException = (details: unknown): boolean =>
  typeof details === 'string' && details.startsWith(SCHEMA_THREW);

export function invalidInput(message: string, found: readonly Issue[] = []): ParsedInput {
  const issues: InvalidInput['issues'][number][] = [];
  let length = 0;
  for (const one of found) {
    const issue = { path: keysIn(one), message: shortened(String(one.message)) };
    length += JSON.stringify(issue).length;
    if (length > MAX_ISSUES_LENGTH) break;
    issues.push(issue);
  }
  if (issues.length === 0) issues.push({ path: [], message: shortened(message) });
  return { ok: false, message: shortened(message), issues };
}

const shortened = (text: string): string => cutText(text, MAX_MESSAGE_LENGTH);

function keysIn({ path = [] }: Issue): (string | number)[] {
  return Array.from(path, (step) => {
    const key = typeof step === 'object' ? step.key : step;
    return Number.isFinite(key) ? (key as number) : shortened(String(key));
  });
}

function describeIssue(issue: Issue): string {
  return `${['input', ...keysIn(issue)].join('.')}: ${issue.message}`;
}
