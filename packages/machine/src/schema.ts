/** Validates inputs by any Standard Schema (standardschema.dev): zod, valibot, arktype. */
import { cutText, isPromise } from '#codec';
import { Rejection } from './rejection.ts';

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

type Validated<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly Issue[] };

/** The part of a Standard Schema that seedraft uses. */
export interface Schema<Input = unknown, Output = Input> {
  readonly '~standard': {
    readonly validate: (value: unknown) => Validated<Output> | Promise<Validated<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

interface Invalid {
  readonly ok: false;
  readonly message: string;
  readonly issues: readonly { readonly path: (string | number)[]; readonly message: string }[];
}

export type Parsed = { readonly ok: true; readonly value: unknown } | Invalid;

/** Bounds the answer, which members keep in the session table. */
const MAX_MESSAGE_LENGTH = 300;
/** The maximum length of an answer's issues, in characters of JSON. */
const MAX_ISSUES_LENGTH = 4096;
const SCHEMA_THREW = 'its schema threw ';

/** Never throws, since a client's input must not stop a member. */
export function parseInput(schema: Schema | undefined, input: unknown): Parsed {
  if (schema === undefined) {
    return input === undefined ? { ok: true, value: undefined } : invalid('it takes no input');
  }

  try {
    const result = schema['~standard'].validate(input);
    if (isPromise(result)) {
      result.catch(() => {});
      return invalid('its schema is asynchronous, or threw; members validate synchronously');
    }
    if (result.issues === undefined) return { ok: true, value: result.value };
    return invalid(result.issues.slice(0, 3).map(describeIssue).join('; '), result.issues);
  } catch (thrown) {
    return invalid(SCHEMA_THREW + String(thrown));
  }
}

/** Whether the details of an `INVALID_INPUT` are the text of an exception. */
export const isSchemaException = (details: unknown): boolean =>
  typeof details === 'string' && details.startsWith(SCHEMA_THREW);

export function invalid(message: string, found: readonly Issue[] = []): Parsed {
  const issues: Invalid['issues'][number][] = [];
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

export const rejectInput = ({ message, issues }: Invalid): Rejection<'INVALID_INPUT', string> =>
  new Rejection('INVALID_INPUT', message, { issues });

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
