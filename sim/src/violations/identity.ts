/**
 * The identity of a finding, used to group failures, to guide shrinking and to match `known`
 * entries. It has to survive unrelated edits, so it holds only names: no line number, member or
 * drawn value.
 */
import { type Frame, fileName, framesIn } from '../../../packages/basics/src/index.ts';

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

/**
 * The parts that may stay untested. A key is the name that the verdict prints, such as
 * `command redeem`, and its value is the reason.
 */
export type Waivers = Readonly<Record<string, string>>;

/** Decides which finding a run reports if it has several. */
export interface Sought {
  readonly known?: readonly KnownFinding[] | undefined;
  /** The failure that a saved run or a regression test is meant to reproduce. */
  readonly wanted?: FindingIdentity | undefined;
  /** The caller only counts known findings, so a run passes if it has no other. */
  readonly passesKnown?: boolean;
  /** A run ends at a known rule or invariant too, instead of going on with that one muted. */
  readonly endsAtKnown?: boolean;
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
  const unlessHandler = (name: unknown): unknown =>
    name === fields.operation || name === HANDLER || name === '' ? undefined : name;
  const named = { ...fields, function: unlessHandler(fields.function) };
  const entries = IDENTITY_FIELDS.filter((key) => named[key] !== undefined).map((key) => [
    key,
    named[key],
  ]);
  return Object.fromEntries(entries) as FindingIdentity;
}

/** As the `function` of a `known` entry, this stands for the handler of the operation. */
const HANDLER = 'run';

/** Returns the fields of a `known` entry that matches this finding alone. */
export function entryFor(identity: FindingIdentity): FindingIdentity {
  const { operation, ...fields } = identity;
  if (operation === undefined) return fields;
  const isInHandler = fields.error !== undefined && fields.function === undefined;
  return { ...fields, ...(isInHandler && { function: HANDLER }), operation };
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
    if (key === 'function' && wanted === HANDLER)
      return found === undefined && identity.error !== undefined;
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
  const frames = framesIn(stack);
  // The names of functions in Node and in seedraft change between versions.
  const thrower = throwerAmong(
    frames.filter(({ owner }) => owner === 'user' || owner === 'library'),
  );
  return {
    error: typeof own === 'string' && own !== '' ? own.replace(/^_/, '') : 'Error',
    ...coded,
    ...(thrower !== undefined && { function: thrower }),
  };
}

/**
 * Returns the innermost named function of the user's code, or else of a library. If all of them are
 * anonymous, as the routes of a service often are, it returns the name of the file.
 */
function throwerAmong(frames: readonly Frame[]): string | undefined {
  const own = frames.filter(({ owner }) => owner !== 'library');
  const among = own.length > 0 ? own : frames;
  const named = among
    .map(({ called }) => called.split('.').at(-1)!)
    .find((name) => /^#?[\p{L}$_][\p{L}\p{N}$_]*$/u.test(name) && name !== 'eval');
  return named ?? (among[0] && fileName(among[0]));
}
