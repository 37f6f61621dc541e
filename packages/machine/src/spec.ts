/** A definition after validation, without its types: what the rest of the package works with. */
import type { MachineInfo } from 'seedraft/replica';
import type { Schema } from './schema.ts';
import type { HandlerContext, Migration, Timer } from './types.ts';

export interface Operation {
  readonly input: Schema | undefined;
  readonly run: (state: object, input: unknown, context: HandlerContext) => unknown;
  readonly examples: readonly unknown[] | undefined;
  readonly neverGrows: boolean;
}

export interface Spec {
  readonly name: string | null;
  readonly version: number;
  readonly migrate: ((state: unknown, version: number) => object) | undefined;
  /** In place of `migrate` for a definition with tables: by the name of a table or field. */
  readonly migrations: ReadonlyMap<string, Migration>;
  readonly state: () => object;
  readonly commands: ReadonlyMap<string, Operation>;
  readonly queries: ReadonlyMap<string, Operation>;
  readonly timers: ReadonlyMap<string, Timer<object>>;
  readonly invariants: ReadonlyMap<string, (state: object) => unknown>;
}

type Fields = Readonly<Record<string, unknown>>;

const NAME = /^[A-Za-z0-9][\w.-]{0,63}$/;

/**
 * Throws TypeError, which begins with `source`, for a malformed definition; they are written in
 * JavaScript, too.
 */
export function specOf(definition: unknown, source = 'defineMachine'): Spec {
  try {
    return validated(definition);
  } catch (thrown) {
    throw new TypeError(`${source}: ${(thrown as Error).message}`);
  }
}

export function infoOf({ name, version, commands, queries }: Spec): MachineInfo {
  return { name, version, commands: [...commands.keys()], queries: [...queries.keys()] };
}

function validated(definition: unknown): Spec {
  const {
    name,
    version = 1,
    migrate,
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
  ]);
  if (name !== undefined && (typeof name !== 'string' || !NAME.test(name))) {
    fail('name must have 1 to 64 letters, digits, dots, dashes or underscores');
  }
  if (!Number.isSafeInteger(version) || (version as number) < 1) {
    fail('version must be an integer from 1');
  }
  if (typeof state !== 'function') fail('state must be a function: state: () => ({ count: 0 })');

  const isGroup = typeof migrate === 'object' && migrate !== null;
  const spec: Spec = {
    name: name ?? null,
    version: version as number,
    migrate: migrate === undefined || isGroup ? undefined : functionOf('migrate', migrate),
    migrations: groupOf('migrate', isGroup ? migrate : undefined, functionOf<Migration>),
    state: state as () => object,
    commands: groupOf('commands', groups.commands, operationOf),
    queries: groupOf('queries', groups.queries, operationOf),
    timers: groupOf('timers', groups.timers, timerOf),
    invariants: groupOf('invariants', groups.invariants, functionOf<() => unknown>),
  };
  const [blind] = [...spec.migrations].find(([, { length }]) => length === 1) ?? [];
  if (blind !== undefined && spec.version > 2) {
    fail(
      `migrate.${blind} must test its second parameter, or it would convert the rows of an earlier migration again: (row, version) => (version < 2 ? ... : row)`,
    );
  }
  if (spec.commands.size === 0) fail('commands must have at least one command');
  const twice = [...spec.queries.keys()].find((query) => spec.commands.has(query));
  if (twice !== undefined) fail(`${twice} is both a command and a query: rename one of them`);
  return spec;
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
  const keys = ['input', 'run', 'examples', 'neverGrows'];
  const { input, run, examples, neverGrows } = fieldsOf(path, handler, keys);

  const schema = input as Schema | undefined;
  if (schema !== undefined && typeof schema?.['~standard']?.validate !== 'function') {
    fail(`${path}.input must be a Standard Schema, such as z.object({ ... }) of zod`);
  }
  if (examples !== undefined && (!Array.isArray(examples) || examples.length === 0)) {
    fail(`${path}.examples must be a list of at least one input`);
  }
  return {
    input: schema,
    run: functionOf(`${path}.run`, run),
    examples,
    neverGrows: neverGrows === true,
  };
}

function timerOf(path: string, value: unknown): Timer<object> {
  const { at, run } = fieldsOf(path, value, ['at', 'run']);
  return { at: functionOf(`${path}.at`, at), run: functionOf(`${path}.run`, run) };
}

function functionOf<F>(path: string, value: unknown): F {
  if (typeof value !== 'function') fail(`${path} must be a function`);
  if (Object.prototype.toString.call(value) === '[object AsyncFunction]') {
    fail(`${path} must be synchronous: remove async`);
  }
  return value as F;
}

function fieldsOf(path: string, value: unknown, keys?: readonly string[]): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    fail(`${path} must be an object`);
  }
  const unknown = Object.keys(value).find((key) => keys?.includes(key) === false);
  if (unknown !== undefined)
    fail(`${path} has the unknown key ${unknown}; use ${keys!.join(', ')}`);
  return value as Fields;
}

function fail(message: string): never {
  throw new TypeError(message);
}
