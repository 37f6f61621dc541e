/** Validates inputs by any Standard Schema (standardschema.dev): zod, valibot, arktype. */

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

export type Parsed =
  | { readonly ok: true; readonly value: unknown }
  | { readonly ok: false; readonly message: string };

/** Bounds the answer, which members keep in the session table. */
const MAX_MESSAGE_LENGTH = 300;

/** Never throws, since a client's input must not stop a member. */
export function parseInput(schema: Schema | undefined, input: unknown): Parsed {
  if (schema === undefined) {
    return input === undefined ? { ok: true, value: undefined } : invalid('it takes no input');
  }

  try {
    const result = schema['~standard'].validate(input);
    if (result instanceof Promise) {
      result.catch(() => {});
      return invalid('its schema is asynchronous, or threw; members validate synchronously');
    }
    if (result.issues === undefined) return { ok: true, value: result.value };
    return invalid(result.issues.slice(0, 3).map(describeIssue).join('; '));
  } catch (thrown) {
    return invalid(`its schema threw ${String(thrown)}`);
  }
}

export function invalid(message: string): Parsed {
  // The cut, or the input that the message quotes, may leave half of a surrogate pair.
  return { ok: false, message: message.slice(0, MAX_MESSAGE_LENGTH).replace(/\p{Cs}/gu, '?') };
}

function describeIssue({ message, path = [] }: Issue): string {
  const keys = Array.from(path, (step) => String(typeof step === 'object' ? step.key : step));
  return `${['input', ...keys].join('.')}: ${message}`;
}
