/**
 * The identity of a finding, used to group failures, to guide shrinking and to match `known`
 * entries. It has to survive unrelated edits, so it holds only names: no line number, member or
 * drawn value.
 */

/** Tells one bug from another. Runs with equal identities count as one finding. */
export interface FindingIdentity {
  /** The broken rule or its sub-id, such as `LIN` or `MACHINE.invariant`, or your rule's name. */
  readonly rule: string;
  /** The name of the invariant that was broken, or that threw. */
  readonly invariant?: string;
  /** The class of the exception, such as `TypeError`. */
  readonly error?: string;
  /** The `code` of the exception, such as `ENOENT`. */
  readonly code?: string;
  /** The function that threw, unless it is the handler of the operation. */
  readonly function?: string;
  /** The command, query, timer, effect or type of message that is to blame, if one is. */
  readonly operation?: string;
}

export type ExceptionIdentity = Pick<FindingIdentity, 'error' | 'code' | 'function'>;

/** An entry of `known` in a config. Findings that match all its fields do not fail a campaign. */
export interface KnownFinding extends Partial<FindingIdentity> {
  /** Why the bug is not fixed yet. The verdict prints it. */
  readonly reason: string;
}

/** Decides which finding a run reports if it has several. */
export interface Sought {
  readonly known?: readonly KnownFinding[] | undefined;
  /** The failure that a saved run or a regression test is meant to reproduce. */
  readonly wanted?: FindingIdentity | undefined;
}

export const IDENTITY_FIELDS = [
  'rule',
  'invariant',
  'error',
  'code',
  'function',
  'operation',
] as const;

/**
 * Builds an identity from the fields that are set. Their order is fixed, so that equal identities
 * print alike.
 */
export function identityOf(
  fields: { readonly rule: string } & { readonly [Key in keyof FindingIdentity]?: unknown },
): FindingIdentity {
  const isHandler = fields.function === fields.operation || fields.function === 'run';
  const entries = IDENTITY_FIELDS.filter(
    (key) => fields[key] !== undefined && !(key === 'function' && isHandler),
  ).map((key) => [key, fields[key]]);
  return Object.fromEntries(entries) as FindingIdentity;
}

/** Returns text like `MACHINE.invariant "money is kept" in move`. It also serves as a key. */
export function identityText(identity: Partial<FindingIdentity>): string {
  const { rule, invariant, error, code, function: thrower, operation } = identity;
  const parts = [
    rule,
    invariant !== undefined && `"${invariant}"`,
    error,
    code,
    thrower && `from ${thrower}`,
    operation && `in ${operation}`,
  ];
  return parts.filter(Boolean).join(' ');
}

/**
 * Whether `one` is the name `other` with a digit appended. A bundler renames a function or class in
 * that way if another file uses the same name.
 */
const isRenamed = (one: string | undefined, other: string | undefined): boolean =>
  one !== undefined && other !== undefined && one.replace(/(?<=\D)[2-9]$/, '') === other;

/**
 * Returns the first `known` entry that matches this finding. An entry with a rule matches an
 * exception only if it names that exception, so that an entry copied from `fuzz` cannot hide a
 * different crash.
 */
export function knownEntryOf(
  known: readonly KnownFinding[] | undefined,
  identity: FindingIdentity | undefined,
): KnownFinding | undefined {
  if (identity === undefined) return undefined;
  const fits = (entry: KnownFinding, key: keyof FindingIdentity): boolean => {
    const [wanted, found] = [entry[key], identity[key]];
    if (wanted === found) return true;
    if (wanted === undefined)
      return key === 'operation' || entry.rule === undefined || identity.error === undefined;
    const isOfCode = key === 'function' || key === 'error';
    return isOfCode && (isRenamed(wanted, found) || isRenamed(found, wanted));
  };
  return known?.find((entry) => IDENTITY_FIELDS.every((key) => fits(entry, key)));
}

/** Compares a finding with a saved one, allowing for names that a bundler has changed. */
export const isSameFinding = (kept: FindingIdentity, found: FindingIdentity | undefined): boolean =>
  kept.operation === found?.operation &&
  knownEntryOf([{ ...kept, reason: '' }], found) !== undefined;

/**
 * Identifies an exception. Errors are recognised by `stack`, since they may be from another realm.
 */
export function exceptionOf(thrown: unknown): ExceptionIdentity {
  const { name, code, stack, constructor: type } = Object(thrown) as Record<string, unknown>;
  const hasCode = typeof code === 'string' || typeof code === 'number';
  const coded = hasCode && { code: String(code) };
  if (typeof stack !== 'string') return { error: typeof thrown, ...coded };

  // Fall back on the class name if `name` was not set, and strip a bundler's leading underscore.
  const own = name === 'Error' ? (type as { name?: string } | undefined)?.name : name;
  const thrower = throwerIn(stack);
  return {
    error: typeof own === 'string' && own !== '' ? own.replace(/^_/, '') : 'Error',
    ...coded,
    ...(thrower !== undefined && { function: thrower }),
  };
}

const FRAME = /^\s+at (?:async )?(?:new )?(?:(.+?)(?: \[as .+\])? \()?(.+):\d+:\d+\)?$/;
/**
 * Matches stack frames in Node and in seedraft. They are not used to identify a bug, since their
 * function names change between versions.
 */
const PLATFORM =
  /^(?:node|seedraft):|<anonymous>|\.chunk\.js$|node_modules[/\\]seedraft[/\\]|[/\\](?:sim|packages[/\\](?:machine|programs|testbed))[/\\]dist[/\\]/;
const LIBRARY = /[/\\]node_modules[/\\]/;

/**
 * Returns the innermost named function of the user's code, or else of a library. If all of them are
 * anonymous, as the routes of a service often are, it returns the name of the file.
 */
function throwerIn(stack: string): string | undefined {
  const frames = stack.split('\n').flatMap((line) => {
    const [, called = '', file] = FRAME.exec(line) ?? [];
    const name = called.split('.').at(-1)!;
    const isNamed = /^#?[\p{L}$_][\p{L}\p{N}$_]*$/u.test(name) && name !== 'eval';
    return file === undefined || PLATFORM.test(file) ? [] : { name, isNamed, file };
  });
  const own = frames.filter(({ file }) => !LIBRARY.test(file));
  const among = own.length > 0 ? own : frames;
  return among.find(({ isNamed }) => isNamed)?.name ?? among[0]?.file.split(/[/\\]/).at(-1);
}
