/**
 * The schemas of a user's class. The member that receives a request runs them, before the request
 * is logged or forwarded. They never run on an entry of the log, so an edit of a schema cannot
 * change what a stored log means.
 */
import { isSchemaException, parseInput, tryEncode } from '../../../codec/src/index.ts';
import { isUsersClass } from './classes.ts';
import type { StateMachine } from './ports.ts';

const KINDS = ['command', 'query', 'watch'] as const;

export type InputKind = (typeof KINDS)[number];

export type CheckedInput =
  { readonly ok: true; readonly value: unknown } | { readonly ok: false; readonly reason: string };

/** Returns the output of the schema, or the input itself if there is no schema. Never throws. */
export function checkInput(
  { inputSchemas }: Pick<StateMachine, 'inputSchemas'>,
  kind: InputKind,
  input: unknown,
): CheckedInput {
  const schema = inputSchemas?.[kind];
  if (schema === undefined) return { ok: true, value: input };
  const parsed = parseInput(schema, input);
  if (!parsed.ok) return { ok: false, reason: `The ${kind} is invalid: ${parsed.message}` };
  const encoded = kind === 'command' ? tryEncode(parsed.value) : null;
  if (encoded === null || encoded.ok) return parsed;
  const reason = `The command cannot be logged, since the output of inputSchemas.command is not plain data: ${encoded.code}.`;
  return { ok: false, reason };
}

/** Whether a reason from `checkInput` quotes an exception, which visitors must not read. */
export function quotesSchemaException(reason: string): boolean {
  return isSchemaException(/^The \w+ is invalid: (.*)/s.exec(reason)?.[1]);
}

const HOW_TO_DECLARE = `Run \`npm install zod\`, and add these lines, with the shapes that your apply and query take:

  // At the top of the file:
  import { z } from 'zod';

  // In the class:
  inputSchemas = {
    command: z.tuple([z.enum(['deposit', 'withdraw']), z.string(), z.int().positive()]),
    query: z.tuple([z.literal('balance'), z.string()]),
  };
`;

const NEEDED_FOR_HTTP = `The HTTP API serves only a class that validates its inputs, since one malformed command could otherwise stop every member, and again at each restart. ${HOW_TO_DECLARE}`;

/** Why a class with these schemas, or with none, must not run. Returns null if it may. */
export function whySchemasRefused(machine: StateMachine, servesHttp = false): string | null {
  if (!isUsersClass(machine)) return null;
  const { inputSchemas } = machine;
  if (inputSchemas === undefined) return servesHttp ? NEEDED_FOR_HTTP : null;
  const given = Object(inputSchemas);
  const unknown = Object.keys(given).find((key) => !KINDS.includes(key as InputKind));
  if (unknown !== undefined)
    return `inputSchemas has the key ${unknown}, but its keys are command, query and, optionally, watch. Rename or remove that key.`;
  const needed = KINDS.filter((kind) => kind !== 'watch' || given.watch !== undefined);
  const wrong = needed.find((kind) => typeof given[kind]?.['~standard']?.validate !== 'function');
  if (wrong === undefined) return null;
  return `inputSchemas.${wrong} must be a Standard Schema, such as one of zod. ${HOW_TO_DECLARE}`;
}
