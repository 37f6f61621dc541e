/** A definition after validation, without its types: what the rest of the package works with. */

import type { Schema } from '../../codec/src/index.ts';
import type { MachineInfo } from '../../replica/src/index.ts';
import type { Access, Group } from './access.ts';
import { assertResultCommands, type EffectSpec, effectOf } from './effect-spec.ts';
import { anyFunctionOf, fail, fieldsOf, functionOf, schemaOf } from './spec-checks.ts';
import { assertNoRowTimers, type TimerSpec, timerOf } from './timer-spec.ts';
import type { HandlerContext, Migration } from './types.ts';

export interface Operation {
  readonly isInternal: boolean;
  readonly access?: Access | undefined;
  readonly input: Schema | undefined;
  readonly run: (state: object, input: unknown, context: HandlerContext) => unknown;
  readonly examples: readonly unknown[] | undefined;
  readonly neverGrows: boolean;
}

export interface CallerSpec {
  readonly schema: Schema;
  readonly fromToken: (token: string) => unknown;
  readonly examples: readonly unknown[] | undefined;
}

export interface Spec {
  readonly name: string | null;
  readonly version: number;
  readonly migrate: ((state: unknown, version: number) => object) | undefined;
  /** In place of `migrate` for a definition with tables: by the name of a table or field. */
  readonly migrations: ReadonlyMap<string, Migration>;
  /** The current name of each renamed field or table, by its earlier name. */
  readonly renamed: ReadonlyMap<string, string>;
  readonly removed: readonly string[];
  readonly state: () => object;
  readonly commands: ReadonlyMap<string, Operation>;
  readonly queries: ReadonlyMap<string, Operation>;
  readonly timers: ReadonlyMap<string, TimerSpec>;
  readonly invariants: ReadonlyMap<string, (state: object) => unknown>;
  readonly effects: ReadonlyMap<string, EffectSpec>;
  readonly caller: CallerSpec | undefined;
  /**
   * Whether the definition tells visitors from other users: it declares `caller`, or has a public
   * operation. Otherwise the member's settings alone decide whether visitors get in.
   */
  readonly restrictsVisitors: boolean;
}

const NAME = /^[A-Za-z0-9][\w.-]{0,63}$/;

/**
 * Validates a definition, which may be plain JavaScript, and returns its spec. A malformed one
 * throws a TypeError that begins with `source`.
 */
export function specOf(definition: unknown, source = 'defineMachine'): Spec {
  try {
    return validated(definition);
  } catch (thrown) {
    throw new TypeError(`${source}: ${(thrown as Error).message}`);
  }
}

export function infoOf({ name, version, commands, queries }: Spec): MachineInfo {
  return { name, version, commands: publicNames(commands), queries: publicNames(queries) };
}

export function publicNames(operations: ReadonlyMap<string, Operation>): string[] {
  return [...operations].filter(([, { isInternal }]) => !isInternal).map(([name]) => name);
}

export const hasPublicOperations = ({ commands, queries }: Pick<Spec, Group>): boolean =>
  [...commands.values(), ...queries.values()].some(({ access }) => access === 'public');

/** Refuses, with a TypeError, a definition without tables that uses a feature of tables. */
export function assertReplayable(spec: Spec): void {
  const { migrations, renamed, removed, effects, caller, commands, queries } = spec;
  if (renamed.size + removed.length > 0)
    fail(
      'renamed and removed need a definition with tables. Without tables, rename and remove fields in migrate: migrate: (state, version) => ...',
    );
  if (migrations.size > 0)
    fail(
      'in a definition without tables, migrate must be one function for the whole state: migrate: (state, version) => ...',
    );
  assertNoRowTimers(spec.timers);
  const hasInternal = publicNames(commands).length < commands.size;
  const feature =
    effects.size > 0 ? 'effects' : caller ? 'callers' : hasInternal && 'internal commands';
  if (feature) fail(needsTables(feature));
  if ([...commands.values(), ...queries.values()].some(({ access }) => access !== undefined))
    fail(needsTables('operations with access'));
}

export const needsTables = (features: string): string =>
  `${features} need a definition with tables: keep its data in a table() of its state`;

function validated(definition: unknown): Spec {
  const {
    name,
    version = 1,
    migrate,
    removed = [],
    state,
    ...groups
  } = fieldsOf('the definition', definition, [
    'name',
    'version',
    'migrate',
    'state',
    'commands',
    'queries',
    'timers',
    'invariants',
    'effects',
    'caller',
    'renamed',
    'removed',
  ]);
  if (name !== undefined && (typeof name !== 'string' || !NAME.test(name))) {
    fail('name must have 1 to 64 letters, digits, dots, dashes or underscores');
  }
  if (!Number.isSafeInteger(version) || (version as number) < 1) {
    fail('version must be an integer from 1');
  }
  if (typeof state !== 'function') fail('state must be a function: state: () => ({ count: 0 })');
  if (!Array.isArray(removed)) fail("removed must be a list of names: removed: ['draft']");

  const isGroup = typeof migrate === 'object' && migrate !== null;
  const spec: Omit<Spec, 'restrictsVisitors'> = {
    name: name ?? null,
    version: version as number,
    migrate: migrate === undefined || isGroup ? undefined : functionOf('migrate', migrate),
    migrations: groupOf('migrate', isGroup ? migrate : undefined, functionOf<Migration>),
    renamed: groupOf('renamed', groups.renamed, fieldNameOf),
    removed: removed.map((one, at) => fieldNameOf(`removed[${at}]`, one)),
    state: state as () => object,
    commands: groupOf('commands', groups.commands, operationOf),
    queries: groupOf('queries', groups.queries, operationOf),
    timers: groupOf('timers', groups.timers, timerOf),
    invariants: groupOf('invariants', groups.invariants, functionOf<() => unknown>),
    effects: groupOf('effects', groups.effects, effectOf),
    caller: groups.caller === undefined ? undefined : callerSpecOf(groups.caller),
  };
  assertInternal(spec);
  const [blind] = [...spec.migrations].find(([, { length }]) => length === 1) ?? [];
  if (blind !== undefined && spec.version > 2) {
    fail(
      `migrate.${blind} must test its second parameter, the version of the row, or it would convert the rows of an earlier migration again: (row, version) => (version < 2 ? ... : row)`,
    );
  }
  if (spec.commands.size === 0) fail('commands must have at least one command');
  const twice = [...spec.queries.keys()].find((query) => spec.commands.has(query));
  if (twice !== undefined) fail(`${twice} is both a command and a query: rename one of them`);
  return { ...spec, restrictsVisitors: spec.caller !== undefined || hasPublicOperations(spec) };
}

function assertInternal({ commands, queries, effects }: Omit<Spec, 'restrictsVisitors'>): void {
  assertResultCommands(effects, commands);
  for (const [name, { isInternal }] of queries)
    if (isInternal) fail(`queries.${name} cannot be internal: write access: 'server' instead`);
}

function groupOf<T>(
  path: string,
  group: unknown,
  read: (path: string, value: unknown) => T,
): ReadonlyMap<string, T> {
  const entries = Object.entries(group === undefined ? {} : fieldsOf(path, group));
  return new Map(entries.map(([name, value]) => [name, read(`${path}.${name}`, value)]));
}

function operationOf(path: string, value: unknown): Operation {
  const handler = typeof value === 'function' ? { run: value } : value;
  const keys = ['input', 'run', 'examples', 'neverGrows', 'internal', 'access'];
  const { input, run, examples, neverGrows, internal, access } = fieldsOf(path, handler, keys);
  if (access !== undefined && access !== 'public' && access !== 'server')
    fail(`${path}.access must be 'public' or 'server', or be left out`);
  if (access !== undefined && internal)
    fail(`${path} is internal, so no client may call it: remove access`);
  return {
    input: input === undefined ? undefined : schemaOf(`${path}.input`, input),
    examples: examplesOf(path, examples, 'input'),
    run: functionOf(`${path}.run`, run),
    neverGrows: neverGrows === true,
    isInternal: Boolean(internal),
    access,
  };
}

function callerSpecOf(value: unknown): CallerSpec {
  const fields = fieldsOf('caller', value, ['schema', 'fromToken', 'examples']);
  return {
    schema: schemaOf('caller.schema', fields.schema),
    fromToken: anyFunctionOf('caller.fromToken', fields.fromToken),
    examples: examplesOf('caller', fields.examples, 'caller'),
  };
}

function examplesOf(path: string, value: unknown, noun: string): readonly unknown[] | undefined {
  if (value === undefined || (Array.isArray(value) && value.length > 0)) return value;
  return fail(`${path}.examples must be a list of at least one ${noun}`);
}

function fieldNameOf(path: string, value: unknown): string {
  return typeof value === 'string' ? value : fail(`${path} must be the name of a field or table`);
}
