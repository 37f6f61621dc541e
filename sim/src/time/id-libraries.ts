/**
 * Makes libraries for ids, such as nanoid and uuid, repeatable. They keep a pool of random bytes or
 * a counter between calls, so an id would depend on all earlier runs of the process. The testbed
 * therefore lets their functions call the hooks below. The first call in each handler gives those
 * variables their initial values again, and the library then takes new bytes from the seed.
 */
import {
  callingLibrary,
  currentSubstitutes,
  type Substitutes,
  trapStored,
  withAmbient,
} from './ambient.ts';

/** The hooks are a global under `Symbol.for(ID_HOOKS)`. Saved bundles rely on their names. */
export const ID_HOOKS = 'seedraft.ids';

const ID_WORD = /id(s|x|v|gen|generator)?$/;
const OTHER_WORD =
  /(valid|grid|solid|liquid|droid|hybrid|fluid|rapid|aid|void|openid|squid|^pid|^did)s?$/;

/** Judges by the name, since the state of any other library may be a real cache. */
export function isIdPackage(name: string | null): boolean {
  const words = name?.toLowerCase().split(/[^a-z]+/) ?? [];
  return words.some((word) => ID_WORD.test(word) && !OTHER_WORD.test(word));
}

/** The variables that were reset, by the function that a factory has made, or by undefined. */
type Resets = Map<unknown, Set<string>>;

/** Has an entry for each handler that has called such a library. */
const resetFor = new WeakMap<Substitutes, Resets>();

/** The latest handler whose ids did not come from the seed, and what it did instead. */
let escaped: { readonly handler: Substitutes | null; readonly cause: string } | null = null;

function enter(): Resets | undefined {
  const handler = currentSubstitutes();
  if (handler === null) return undefined;
  if (!resetFor.has(handler)) resetFor.set(handler, new Map());
  return resetFor.get(handler);
}

function reset(variable: string, initialize: () => void, instance?: unknown): void {
  const resets = enter();
  const done = resets?.get(instance) ?? new Set();
  if (resets === undefined || done.has(variable)) return;
  resets.set(instance, done.add(variable));
  try {
    initialize();
  } catch {
    // A debugger cannot see all variables that the initial value may need.
    escaped = {
      handler: currentSubstitutes(),
      cause: 'a library whose state the simulator cannot reset',
    };
  }
}

function noteEscape(name: string): void {
  escaped = {
    handler: currentSubstitutes(),
    cause: `${name}, which was stored before the simulator could replace it`,
  };
}

Object.defineProperty(globalThis, Symbol.for(ID_HOOKS), {
  value: { enter, reset, trapStored, noteEscape },
  configurable: true,
});

/** Whether such a library is making the current call, or has already run in this handler. */
export function isIdLibraryAtWork(handler: Substitutes): boolean {
  if (resetFor.has(handler)) return true;
  return isIdPackage(withAmbient(() => callingLibrary(new Error()))) && enter() !== undefined;
}

/** What the handler has called that takes no values from the seed, or null. */
export const escapeOf = (handler: Substitutes): string | null =>
  escaped?.handler === handler ? escaped.cause : null;
