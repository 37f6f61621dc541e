/**
 * Lua 5.1 in WebAssembly, the version for which Redis scripts are written (later versions print
 * numbers and overflow differently). A script is limited in steps and memory, and each one starts
 * with a clean environment.
 */
import { createHash } from 'node:crypto';
import { JsonError, jsonOf, valueOfJson } from './lua-json.ts';
import { JSON_NULL, type LuaValue } from './lua-values.ts';
import { PRELUDE } from './prelude.ts';

/** This many steps block the member for some tenths of a second. */
export const MAX_STEPS = 5_000_000;
export const MAX_MEMORY = 16 * 1024 * 1024;
const STEPS_PER_HOOK = 10_000;
/** Approximate limit for values that a script returns or encodes. */
const MAX_RESULT_BYTES = 8 * 1024 * 1024;
const BYTES_OF_VALUE = 64;
const MAX_DEPTH = 100;

type Pointer = number;
/** The part of Lua's C interface that is used here. */
interface LuaModule {
  readonly HEAPU8: Uint8Array;
  readonly HEAPU32: Uint32Array;
  addFunction(work: (...args: number[]) => number | undefined, signature: string): Pointer;
  _malloc(bytes: number): Pointer;
  _realloc(from: Pointer, bytes: number): Pointer;
  _free(from: Pointer): void;
  _lua_newstate(allocate: Pointer, data: Pointer): Pointer;
  _lua_cpcall(state: Pointer, work: Pointer, data: Pointer): number;
  _lua_call(state: Pointer, args: number, results: number): void;
  _lua_sethook(state: Pointer, hook: Pointer, mask: number, count: number): void;
  _lua_gc(state: Pointer, what: number, data: number): number;
  _lua_error(state: Pointer): number;
  _lua_checkstack(state: Pointer, more: number): number;
  _lua_gettop(state: Pointer): number;
  _lua_settop(state: Pointer, index: number): void;
  _lua_type(state: Pointer, index: number): number;
  _lua_toboolean(state: Pointer, index: number): number;
  _lua_tonumber(state: Pointer, index: number): number;
  _lua_tolstring(state: Pointer, index: number, length: Pointer): Pointer;
  _lua_next(state: Pointer, index: number): number;
  _lua_pushnil(state: Pointer): void;
  _lua_pushboolean(state: Pointer, value: number): void;
  _lua_pushnumber(state: Pointer, value: number): void;
  _lua_pushlstring(state: Pointer, from: Pointer, length: number): void;
  _lua_pushvalue(state: Pointer, index: number): void;
  _lua_insert(state: Pointer, index: number): void;
  _lua_pushcclosure(state: Pointer, work: Pointer, upvalues: number): void;
  _lua_createtable(state: Pointer, list: number, others: number): void;
  _lua_rawset(state: Pointer, index: number): void;
  _lua_rawgeti(state: Pointer, index: number, at: number): void;
  _luaL_ref(state: Pointer, index: number): number;
  _luaL_openlibs(state: Pointer): void;
  _luaL_loadbuffer(state: Pointer, from: Pointer, length: number, name: Pointer): number;
}

const TOO_LONG = `ERR a script takes at most ${MAX_STEPS} steps: nothing was changed. Split the work over several calls.`;
const TOO_LARGE = `ERR a script has at most ${MAX_MEMORY} bytes of memory: nothing was changed. Split the work over several calls.`;

const REGISTRY = -10_000;
const FIRST_UPVALUE = -10_003;
const COLLECT = 2;
const ON_LINES = 4;
const ON_COUNTS = 8;
const TYPE = { nil: 0, boolean: 1, number: 3, string: 4, table: 5, userdata: 7 } as const;

export interface LuaJob {
  readonly sha: string;
  /** The script's bytes, one per character. */
  readonly source: string;
  readonly keys: readonly string[];
  readonly args: readonly string[];
  /** The next 32 random bits. */
  random(): number;
  /** Executes a Redis command for the script. Returning undefined abandons the script. */
  command(words: readonly string[]): LuaValue | undefined;
}

export type LuaResult =
  | { readonly kind: 'returned'; readonly value: LuaValue }
  /** `line` is the line in the script, or 0 if there is none. */
  | {
      readonly kind: 'failed';
      readonly text: string;
      readonly line: number;
      readonly isCompileError: boolean;
    }
  /** The script used too many steps or bytes. */
  | { readonly kind: 'exceeded'; readonly text: string }
  | { readonly kind: 'abandoned' };

export class Lua {
  readonly #module: LuaModule;
  readonly #state: Pointer;
  /** Receives a length that is returned through a pointer. */
  readonly #length: Pointer;
  readonly #hook: Pointer;
  readonly #enter: Pointer;
  #run = 0;
  #used = 0;
  #job: LuaJob | null = null;
  #shouldRun = false;
  #result: LuaResult | null = null;
  #hookCalls = 0;
  #isOutOfMemory = false;
  #resultBytes = 0;

  static async load(): Promise<Lua> {
    const { LuaApi } = await import('wasmoon-lua5.1');
    const { module } = (await LuaApi.initialize()) as unknown as { readonly module: LuaModule };
    return new Lua(module);
  }

  private constructor(module: LuaModule) {
    this.#module = module;
    this.#length = module._malloc(4);
    const allocate = module.addFunction(
      (_, from, before, after) => this.#allocate(from!, before!, after!),
      'iiiii',
    );
    this.#hook = module.addFunction((state) => this.#onHook(state!), 'vii');
    this.#enter = module.addFunction((state) => this.#begin(state!), 'ii');

    this.#state = module._lua_newstate(allocate, 0);
    module._luaL_openlibs(this.#state);
    const prepare = module.addFunction((state) => this.#prepare(state!), 'ii');
    if (module._lua_cpcall(this.#state, prepare, 0) !== 0) {
      throw new Error(`invariant broken: ${this.#textAt(this.#state, -1)}`);
    }
  }

  /** Compiles a script without running it. Returns the error message, or null if it is valid. */
  compile(sha: string, source: string): string | null {
    const job = { sha, source, keys: [], args: [], random: () => 0, command: () => null };
    const result = this.#execute(job, false);
    return result.kind === 'failed' ? result.text : null;
  }

  /** Runs a script. Throws if the Lua state is broken, and the instance must then be discarded. */
  run(job: LuaJob): LuaResult {
    return this.#execute(job, true);
  }

  #execute(job: LuaJob, shouldRun: boolean): LuaResult {
    const module = this.#module;
    this.#job = job;
    this.#shouldRun = shouldRun;
    this.#result = null;
    this.#hookCalls = 0;
    this.#isOutOfMemory = false;

    module._lua_sethook(this.#state, this.#hook, ON_COUNTS, STEPS_PER_HOOK);
    const status = module._lua_cpcall(this.#state, this.#enter, 0);
    const error = status === 0 ? '' : this.#textAt(this.#state, -1);
    module._lua_settop(this.#state, 0);
    // Frees memory of earlier scripts, so that it does not count for the next one.
    if (this.#used > MAX_MEMORY / 4) module._lua_gc(this.#state, COLLECT, 0);

    const isOverLimit = this.#hookCalls > MAX_STEPS / STEPS_PER_HOOK;
    const result = this.#result as LuaResult | null;
    if (result?.kind === 'abandoned') return result;
    if (isOverLimit) return { kind: 'exceeded', text: TOO_LONG };
    if (status !== 0 || this.#isOutOfMemory)
      return { kind: 'exceeded', text: error === '' ? TOO_LARGE : error };
    return result ?? { kind: 'returned', value: null };
  }

  // --- called by Lua

  /** Lua's allocator. Returns 0 at the memory limit, upon which Lua raises an error. */
  #allocate(from: Pointer, before: number, after: number): Pointer {
    const module = this.#module;
    const had = from === 0 ? 0 : before;
    if (after === 0) {
      if (from !== 0) module._free(from);
      this.#used -= had;
      return 0;
    }
    if (after > had && this.#used + after - had > MAX_MEMORY) {
      this.#isOutOfMemory = true;
      return 0;
    }
    const pointer = module._realloc(from, after);
    if (pointer !== 0) this.#used += after - had;
    return pointer;
  }

  /**
   * Called at intervals to check the limits. Beyond a limit it is called for every line, since a
   * script that catches errors in a loop would otherwise continue.
   */
  #onHook(state: Pointer): undefined {
    this.#hookCalls += 1;
    const isOverLimit = this.#isOutOfMemory || this.#hookCalls > MAX_STEPS / STEPS_PER_HOOK;
    if (isOverLimit || this.#result?.kind === 'abandoned') this.#stop(state);
  }

  #stop(state: Pointer): number {
    this.#module._lua_sethook(state, this.#hook, ON_LINES | ON_COUNTS, 1);
    this.#push(state, 'stopped');
    return this.#module._lua_error(state);
  }

  #prepare(state: Pointer): number {
    const module = this.#module;
    const source = this.#copyToHeap(PRELUDE);
    const name = this.#copyToHeap('=prelude\0');
    const status = module._luaL_loadbuffer(state, source, PRELUDE.length, name);
    module._free(source);
    module._free(name);
    if (status !== 0) return module._lua_error(state);

    const callFirst = module.addFunction((caller) => this.#callFirst(caller!), 'ii');
    const callbacks: readonly ((state: Pointer) => number)[] = [
      (caller) => this.#command(caller),
      (caller) => this.#arguments(caller),
      (caller) => this.#answer(caller),
      (caller) => this.#failed(caller),
      (caller) => this.#sha1(caller),
      (caller) => this.#json(caller, (value) => jsonOf(value)),
      (caller) => this.#json(caller, (text) => valueOfJson(text as string)),
      (caller) => this.#bitwise(caller),
      (caller) => this.#native(caller, callFirst),
      (caller) => this.#random(caller),
    ];

    for (const work of callbacks) {
      const pointer = module.addFunction((caller) => work(caller!), 'ii');
      module._lua_pushcclosure(state, pointer, 0);
    }
    module._lua_call(state, callbacks.length, 1);
    this.#run = module._luaL_ref(state, REGISTRY);
    return 0;
  }

  #begin(state: Pointer): number {
    const { sha, source } = this.#job!;
    this.#module._lua_rawgeti(state, REGISTRY, this.#run);
    this.#push(state, sha);
    this.#push(state, source);
    this.#push(state, this.#shouldRun);
    this.#module._lua_call(state, 3, 0);
    return 0;
  }

  #command(state: Pointer): number {
    const words = Array.from({ length: this.#module._lua_gettop(state) }, (_, at) =>
      this.#textAt(state, at + 1),
    );
    const reply = this.#job!.command(words);
    if (reply === undefined) {
      this.#result = { kind: 'abandoned' };
      return this.#stop(state);
    }
    this.#push(state, reply);
    return 1;
  }

  #arguments(state: Pointer): number {
    for (const list of [this.#job!.keys, this.#job!.args]) {
      this.#push(state, new Map(list.map((text, at) => [at + 1, text] as const)));
    }
    return 2;
  }

  #answer(state: Pointer): number {
    const value = this.#read(state, 1);
    if (typeof value === 'string' || !(value instanceof Error)) {
      this.#result ??= { kind: 'returned', value: value as LuaValue };
    } else
      this.#result ??= {
        kind: 'failed',
        text: `ERR ${value.message}`,
        line: 0,
        isCompileError: false,
      };
    return 0;
  }

  /** Called with (message, line, isCompileError). */
  #failed(state: Pointer): number {
    const line = this.#module._lua_tonumber(state, 2);
    const isCompileError = this.#module._lua_toboolean(state, 3) === 1;
    this.#result ??= { kind: 'failed', text: this.#textAt(state, 1), line, isCompileError };
    return 0;
  }

  #random(state: Pointer): number {
    this.#push(state, this.#job!.random());
    return 1;
  }

  #sha1(state: Pointer): number {
    this.#push(state, sha1Of(this.#textAt(state, 1)));
    return 1;
  }

  /** Called with (null, value); returns (result), or (nil, error). */
  #json(state: Pointer, work: (value: LuaValue) => LuaValue): number {
    const value = this.#read(state, 2);
    let error = value instanceof Error ? value : null;
    try {
      if (error === null) this.#push(state, work(value as LuaValue), 1);
    } catch (thrown) {
      if (!(thrown instanceof JsonError)) throw thrown;
      error = thrown;
    }
    if (error === null) return 1;
    this.#push(state, null);
    this.#push(state, error.message);
    return 2;
  }

  #bitwise(state: Pointer): number {
    const module = this.#module;
    const [one, other] = [module._lua_tonumber(state, 2), module._lua_tonumber(state, 3)];
    module._lua_pushnumber(state, BITWISE[this.#textAt(state, 1)]!(one | 0, other | 0));
    return 1;
  }

  /** Wraps a Lua function in a C function. */
  #native(state: Pointer, callFirst: Pointer): number {
    this.#module._lua_pushcclosure(state, callFirst, 1);
    return 1;
  }

  #callFirst(state: Pointer): number {
    const module = this.#module;
    module._lua_pushvalue(state, FIRST_UPVALUE);
    module._lua_insert(state, 1);
    module._lua_call(state, module._lua_gettop(state) - 1, 1);
    return 1;
  }

  // --- values

  /** Reads a value from the stack. Returns an Error if it is too large or too deep for a reply. */
  #read(state: Pointer, index: number): LuaValue | Error {
    this.#resultBytes = 0;
    try {
      return this.#valueAt(state, index, 0);
    } catch (thrown) {
      if (thrown instanceof ResultTooLarge) return thrown;
      throw thrown;
    }
  }

  #valueAt(state: Pointer, index: number, depth: number): LuaValue {
    const module = this.#module;
    this.#resultBytes += BYTES_OF_VALUE;
    switch (module._lua_type(state, index)) {
      case TYPE.boolean:
        return module._lua_toboolean(state, index) === 1;
      case TYPE.number:
        return module._lua_tonumber(state, index);
      case TYPE.string: {
        const text = this.#textAt(state, index);
        this.#resultBytes += text.length;
        return text;
      }
      case TYPE.userdata:
        return JSON_NULL;
      case TYPE.table:
        return this.#tableAt(state, index, depth);
      default:
        return null;
    }
  }

  #tableAt(state: Pointer, index: number, depth: number): LuaValue {
    const module = this.#module;
    if (depth === MAX_DEPTH || module._lua_checkstack(state, 4) === 0) {
      throw new ResultTooLarge('reached lua stack limit');
    }
    const table = new Map<number | string, LuaValue>();
    const top = module._lua_gettop(state);
    module._lua_pushnil(state);
    while (module._lua_next(state, index) !== 0) {
      if (this.#resultBytes > MAX_RESULT_BYTES) {
        throw new ResultTooLarge(`what a script returns has at most ${MAX_RESULT_BYTES} bytes`);
      }
      const name = this.#valueAt(state, top + 1, MAX_DEPTH);
      const isName = typeof name === 'number' || typeof name === 'string';
      if (isName) table.set(name, this.#valueAt(state, top + 2, depth + 1));
      module._lua_settop(state, top + 1);
    }
    return table;
  }

  #textAt(state: Pointer, index: number): string {
    const module = this.#module;
    const from = module._lua_tolstring(state, index, this.#length);
    const length = from === 0 ? 0 : module.HEAPU32[this.#length >> 2]!;
    const bytes = module.HEAPU8;
    return Buffer.from(bytes.buffer, bytes.byteOffset + from, length).toString('latin1');
  }

  /** Pushes a value onto the stack. `nullAt` is the stack position of the JSON null. */
  #push(state: Pointer, value: LuaValue, nullAt = 0): void {
    const module = this.#module;
    if (typeof value === 'string') {
      const from = this.#copyToHeap(value);
      try {
        module._lua_pushlstring(state, from, value.length);
      } finally {
        module._free(from);
      }
    } else if (typeof value === 'number') module._lua_pushnumber(state, value);
    else if (typeof value === 'boolean') module._lua_pushboolean(state, Number(value));
    else if (value === JSON_NULL) module._lua_pushvalue(state, nullAt);
    else if (value === null) module._lua_pushnil(state);
    else {
      module._lua_checkstack(state, 4);
      module._lua_createtable(state, value.size, 0);
      for (const [name, one] of value) {
        this.#push(state, name);
        this.#push(state, one, nullAt);
        module._lua_rawset(state, -3);
      }
    }
  }

  #copyToHeap(text: string): Pointer {
    const pointer = this.#module._malloc(text.length + 1);
    this.#module.HEAPU8.set(Buffer.from(text, 'latin1'), pointer);
    return pointer;
  }
}

class ResultTooLarge extends Error {}

export function sha1Of(bytes: string): string {
  return createHash('sha1').update(bytes, 'latin1').digest('hex');
}

const BITWISE: Readonly<Record<string, (one: number, other: number) => number>> = {
  tobit: (one) => one,
  band: (one, other) => one & other,
  bor: (one, other) => one | other,
  bxor: (one, other) => one ^ other,
  bnot: (one) => ~one,
  lshift: (one, by) => one << by,
  rshift: (one, by) => (one >>> by) | 0,
  arshift: (one, by) => one >> by,
  rol: (one, by) => (one << by) | (one >>> -by),
  ror: (one, by) => (one >>> by) | (one << -by),
  bswap: (one) => (one << 24) | ((one & 0xff00) << 8) | ((one >>> 8) & 0xff00) | (one >>> 24),
};
