/**
 * Makes libraries for ids, such as nanoid and uuid, repeatable. They keep a pool of random bytes or
 * a counter between calls, so an id would depend on all earlier runs of the process. The testbed
 * therefore lets their functions call the hooks below. The first call in each handler gives those
 * variables their initial values again, and the library then takes new bytes from the seed.
 */
import { framesIn, packageAround } from '../../../packages/basics/src/index.ts';
import { access, type Substitutes, withAmbient, withDeepStack } from './access.ts';
import { trapStored } from './ambient.ts';

/** The hooks are a global under `Symbol.for(ID_HOOKS)`. Saved bundles rely on their names. */
export const ID_HOOKS = 'seedraft.ids';

/** Many English words end in `id`, so the words for kinds of ids are listed. */
const ID_WORD =
  /^([a-z]?uid|.*uuid.*|ulid|ksuid|hexoid|(x|ts|nano|short|hyper|uniq|unique|type|object|flake|push|random)?id)(s|x|gen|generator)?$/;
/** These may follow that word, as in `uid-safe` and `typeid-js`. */
const SUFFIX = /^(js|ts|node|esm|v|gen|generator|random|safe|secure|)$/;

/**
 * Judges by the name, since the state of any other library may be a real cache. The last word tells
 * what a package is: `short-id` makes ids, and `id-cache` does not. Of `bson`, only the classes
 * for ids are hooked.
 */
export function isIdPackage(name: string | null): boolean {
  if (name === 'bson') return true;
  const words = name?.toLowerCase().split(/[^a-z]+/) ?? [];
  const last = words.findLast((word) => !SUFFIX.test(word));
  return last !== undefined && ID_WORD.test(last) && !words.includes('by');
}

/** What the libraries have done in one handler. */
interface Use {
  /** The variables that were reset, by the function that a factory has made, or by undefined. */
  readonly resets: Map<unknown, Set<string>>;
  /** How many of their functions are running. Only those in a bundle are counted. */
  depth: number;
  /** Why the handler's ids did not come from the seed, with the remedy. */
  escape: string | null;
}

const uses = new WeakMap<Substitutes, Use>();

const hookedPackages = new Set<string>();

/** Call this for each package whose functions call the hooks. A protocol may use no other. */
export function noteHooked(name: string): void {
  hookedPackages.add(name);
}

const LOAD_CONFIG =
  "Load the config with await loadConfig('seedraft.config.ts') instead of importing it";

function currentUse(): Use | undefined {
  const handler = access.substitutes;
  if (handler === null) return undefined;
  if (!uses.has(handler)) uses.set(handler, { resets: new Map(), depth: 0, escape: null });
  return uses.get(handler);
}

function enter(): void {
  const use = currentUse();
  if (use !== undefined) use.depth += 1;
}

function leave(): void {
  const use = currentUse();
  if (use !== undefined && use.depth > 0) use.depth -= 1;
}

function reset(variable: string, initialize: () => void, instance?: unknown): void {
  const resets = currentUse()?.resets;
  const done = resets?.get(instance) ?? new Set();
  if (resets === undefined || done.has(variable)) return;
  resets.set(instance, done.add(variable));
  enter();
  try {
    initialize();
  } catch {
    // A debugger cannot see all variables that the initial value may need.
    refuse('a library whose state the simulator cannot reset', LOAD_CONFIG);
  } finally {
    leave();
  }
}

function refuse(called: string, remedy: string): void {
  const use = currentUse();
  if (use !== undefined) use.escape ??= `${called}, so the run could not be repeated. ${remedy}`;
}

function noteEscape(name: string): void {
  refuse(`${name}, which a library had stored before the simulator could replace it`, LOAD_CONFIG);
}

function noteCounter(): void {
  refuse(
    'a library whose ids differ only by a counter that outlives the run',
    'Use a library with random ids, such as nanoid, or take the ids from draw',
  );
}

Object.defineProperty(globalThis, Symbol.for(ID_HOOKS), {
  value: { enter, leave, reset, trapStored, noteEscape, noteCounter, noteHooked },
  configurable: true,
});

/** Whether such a library is making the current call of a trapped function. */
export function isIdLibraryAtWork(handler: Substitutes): boolean {
  if ((uses.get(handler)?.depth ?? 0) > 0) return true;
  // The default value of a parameter is computed before its function can call `enter`.
  const library = withAmbient(callingIdLibrary);
  if (library !== undefined && !hookedPackages.has(library)) {
    refuse(
      `the package ${library}, whose state the simulator cannot reach`,
      `If a test imports the config, list ${library} in your package.json. Otherwise take the ids from draw`,
    );
  }
  return library !== undefined;
}

/** The library may call the trapped function through a further package. */
function callingIdLibrary(): string | undefined {
  for (const { owner, file } of framesIn(withDeepStack(() => new Error()).stack)) {
    if (owner === 'user') break;
    const name = packageAround(file);
    if (isIdPackage(name)) return name!;
  }
  return undefined;
}

/** What the handler has called that takes no values from the seed, with the remedy. Or null. */
export const escapeOf = (handler: Substitutes): string | null => uses.get(handler)?.escape ?? null;
