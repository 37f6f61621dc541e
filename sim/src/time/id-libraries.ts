/**
 * Makes libraries for ids, such as nanoid and uuid, repeatable. They keep a pool of random bytes or
 * a counter between calls, so an id would depend on all earlier runs of the process. The testbed
 * therefore lets their functions call the hooks below. The first call in each handler gives those
 * variables their initial values again, and the library then takes new bytes from the seed.
 */
import { UserMistake } from '../engine/stop-reason.ts';
import { FIRST_DATE } from '../plan/wall-clocks.ts';
import {
  callingLibrary,
  currentSubstitutes,
  type Substitutes,
  trapStored,
  withAmbient,
  withSubstitutes,
} from './ambient.ts';
import { SUBSTITUTES } from './substitutes.ts';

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

interface Draw {
  integer(lowest: number, highest: number): number;
}

/**
 * Serves the libraries for ids in one member or client of a protocol, from its `draw`. Other code
 * must still take the time from its input, and random values from `draw`.
 */
export class ProtocolIds {
  readonly #draw: Draw;
  #timeOrigin: number | undefined;

  constructor(draw: Draw) {
    this.#draw = draw;
  }

  /** `at` is the member's clock in ms. It counts from 0, unless the scenario gives a date. */
  during<T>(at: number, action: () => T): T {
    const substitutes: Substitutes = (name) => {
      // Each boot has another origin, since a protocol may tell boots apart by it.
      if (name === 'performance.timeOrigin')
        return () => (this.#timeOrigin ??= FIRST_DATE - this.#draw.integer(0, 1_000_000_000));
      const substitute = SUBSTITUTES.get(name);
      if (substitute === undefined || !(resetFor.has(substitutes) || isCalledByIdPackage()))
        return undefined;
      const clocks = () => ({ date: FIRST_DATE + (at % FIRST_DATE), uptime: at });
      const word = (): number => this.#draw.integer(0, 0xffff_fffe);
      return (...given) => substitute({ clocks, word }, ...given);
    };
    const result = withSubstitutes(substitutes, action);
    if (escaped?.handler !== substitutes) return result;
    throw new UserMistake(
      `the protocol has called ${escaped.cause}, so the run could not be repeated. Load the config with await loadConfig('seedraft.config.ts') instead of importing it`,
    );
  }
}

function isCalledByIdPackage(): boolean {
  return isIdPackage(withAmbient(() => callingLibrary(new Error()))) && enter() !== undefined;
}
