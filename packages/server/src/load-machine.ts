/** Loads the state machine of `--machine FILE`, with the loader of configs. */
import { readFileSync, rmSync } from 'node:fs';
import path from 'node:path';
import { SOURCE_NAMES, type StateMachine } from '../../replica/src/index.ts';
import {
  type Bundle,
  bundleToImport,
  describeWithLocation,
  importRepeatable,
  UsageError,
} from '../../support/src/index.ts';

export interface LoadedMachine {
  /** The path, as shown to the user. */
  readonly file: string;
  /** The file's default export. */
  readonly exported: unknown;
  readonly create: () => StateMachine;
  readonly form: 'tables' | 'replayed' | 'class';
}

export interface ReloadableMachine extends LoadedMachine {
  /**
   * Evaluates the bundle anew, and returns a machine of the new modules. `create` uses them from
   * then on. Rejects with UsageError.
   */
  readonly reload: () => Promise<StateMachine>;
}

const METHODS = ['apply', 'query', 'snapshot', 'restore'] as const;

/**
 * The default export may be a definition, a class, a function that creates the machine, or a config
 * with `machine`. Throws UsageError, also if the first machine cannot be created.
 */
export async function loadMachine(written: string): Promise<ReloadableMachine> {
  const machine = await compileMachine(written, '--machine');
  // A member runs for months, so it does not keep the compiler.
  await (await import('esbuild')).stop();
  return machine;
}

/** Like `loadMachine`, inside a program that may be using the compiler too. */
export async function compileMachine(written: string, option: string): Promise<ReloadableMachine> {
  const bundle = await bundleToImport(written, option);
  const machine = await importMachine(bundle);
  // The process may be killed, and would then leave the bundle behind.
  rmSync(path.dirname(bundle.module), { recursive: true, force: true });
  return machine;
}

/** Like `loadMachine`, for a file that is already bundled. */
export async function importMachine(
  bundle: Pick<Bundle, 'file' | 'module'>,
): Promise<ReloadableMachine> {
  const { file } = bundle;
  const evaluate = await importRepeatable(bundle);
  let latest = machineFrom(file, await evaluate());
  const sourceName = sourceNameOf(latest.className, bundle.module);
  const create = (): StateMachine => {
    const machine = latest.create();
    if (sourceName !== null) SOURCE_NAMES.set(machine.constructor, sourceName);
    return machine;
  };
  const reload = async (): Promise<StateMachine> => {
    latest = machineFrom(file, await evaluate());
    return create();
  };
  return { ...latest, create, reload };
}

/**
 * A bundle renames `Store` to `Store2` if an import has a `Store` too, which must not change the
 * identity of the class. Returns the name in the source, or null if that is the same.
 */
function sourceNameOf(className: string, module: string): string | null {
  const name = className.replace(/^_+/, '');
  if (!/\d$/.test(name)) return null;
  const [, map] =
    /sourceMappingURL=data:.*base64,(.*)\s*$/.exec(readFileSync(module, 'utf8')) ?? [];
  if (map === undefined) return null;
  const { sourcesContent } = JSON.parse(Buffer.from(map, 'base64').toString());
  const words = new Set(`${sourcesContent}`.match(/[\p{ID_Continue}$]+/gu));
  let original = name;
  while (!words.has(original) && /\d$/.test(original)) original = original.slice(0, -1);
  return original !== name && words.has(original) ? original : null;
}

function machineFrom(file: string, exported: unknown): LoadedMachine & { className: string } {
  const source = typeof exported === 'function' ? exported : Object(exported).machine;
  if (typeof source !== 'function') {
    throw new UsageError(
      `${file} exports no state machine: write \`export default defineMachine({ ... })\`, or export a class, a function that creates the machine, or a config with machine.`,
    );
  }
  const isClass = /^class\b/.test(String(source)) || source.prototype?.apply !== undefined;
  const create = (): StateMachine => (isClass ? new source() : source());
  const machine = createChecked(file, create);
  const { evaluation, definedMachine } = machine;
  const form = evaluation ? 'tables' : definedMachine ? 'replayed' : 'class';
  const className = form === 'class' ? String(machine.constructor?.name) : '';
  return { file, exported, create, form, className };
}

function createChecked(file: string, create: () => StateMachine): StateMachine {
  let machine: Partial<StateMachine> | undefined;
  try {
    machine = create();
  } catch (error) {
    throw new UsageError(
      `${file}: the machine cannot be created: ${describeWithLocation(error, file)}`,
    );
  }

  if (machine instanceof Promise) {
    machine.catch(() => {});
    throw new UsageError(`${file}: return the state machine itself, not a promise: remove async.`);
  }
  const missing = METHODS.filter((method) => typeof machine?.[method] !== 'function');
  if (missing.length > 0) {
    throw new UsageError(`${file}: the state machine lacks the methods ${missing.join(', ')}.`);
  }
  return machine as StateMachine;
}
