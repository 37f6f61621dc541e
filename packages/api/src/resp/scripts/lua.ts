/**
 * Lua 5.1 in WebAssembly, the version for which Redis scripts are written (later versions print
 * numbers and overflow differently). A script is limited in steps and memory, and each one starts
 * with a clean environment.
 */
import { createHash } from 'node:crypto';
import { Library } from './library/library.ts';
import { LimitExceeded, MAX_MEMORY, MAX_STEPS, Steps, TOO_LARGE, TOO_LONG } from './limits.ts';
import { Heap, type LuaModule, type Pointer } from './lua-module.ts';
import type { LuaValue } from './lua-values.ts';
import { PRELUDE } from './prelude.ts';
import { type LuaFunction, REGISTRY, Stack, TYPE, UPVALUE } from './stack.ts';

const STEPS_PER_HOOK = 10_000;
/** Approximate limit for values that a script returns. */
const MAX_RESULT_BYTES = 8 * 1024 * 1024;
const BYTES_OF_VALUE = 64;
const MAX_DEPTH = 100;

const COLLECT = 2;
const ON_LINES = 4;
const ON_COUNTS = 8;

export interface LuaJob {
  readonly sha: string;
  /** The script's bytes, one per character. */
  readonly source: string;
  readonly keys: readonly string[];
  readonly args: readonly string[];
  /** The next 32 random bits. */
  readonly random: () => number;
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
  readonly #heap: Heap;
  readonly #library = new Library();
  readonly #hook: Pointer;
  readonly #enter: Pointer;
  #run = 0;
  #used = 0;
  #job: LuaJob | null = null;
  #shouldRun = false;
  #result: LuaResult | null = null;
  readonly #steps = new Steps(MAX_STEPS, TOO_LONG);
  /** The reply for a limit that the script has exceeded. */
  #exceeded: string | null = null;
  #resultBytes = 0;

  static async load(): Promise<Lua> {
    const { LuaApi } = await import('wasmoon-lua5.1');
    const { module } = (await LuaApi.initialize()) as unknown as { readonly module: LuaModule };
    return new Lua(module);
  }

  private constructor(module: LuaModule) {
    this.#module = module;
    this.#heap = new Heap(module);
    const allocate = module.addFunction(
      (_, from, before, after) => this.#allocate(from!, before!, after!),
      'iiiii',
    );
    this.#hook = module.addFunction((state) => this.#onHook(state!), 'vii');
    this.#enter = this.#toC((stack) => this.#begin(stack));

    this.#state = module._lua_newstate(allocate, 0);
    module._luaL_openlibs(this.#state);
    const prepare = this.#toC((stack) => this.#prepare(stack));
    if (module._lua_cpcall(this.#state, prepare, 0) !== 0) {
      throw new Error(`invariant broken: ${this.#lastError()}`);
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
    this.#steps.used = 0;
    this.#exceeded = null;
    this.#library.reset(job.random);

    module._lua_sethook(this.#state, this.#hook, ON_COUNTS, STEPS_PER_HOOK);
    const status = module._lua_cpcall(this.#state, this.#enter, 0);
    const error = status === 0 ? '' : this.#lastError();
    module._lua_settop(this.#state, 0);
    // Frees memory of earlier scripts, so that it does not count for the next one.
    if (this.#used > MAX_MEMORY / 4) module._lua_gc(this.#state, COLLECT, 0);

    const result = this.#result as LuaResult | null;
    if (result?.kind === 'abandoned') return result;
    const exceeded = this.#exceeded ?? (status === 0 ? null : error || TOO_LARGE);
    if (exceeded !== null) return { kind: 'exceeded', text: exceeded };
    return result ?? { kind: 'returned', value: null };
  }

  #lastError(): string {
    const stack = new Stack(this.#heap, this.#state, this.#steps);
    return textOrEmpty(stack, stack.top());
  }

  #toC(work: LuaFunction): Pointer {
    return this.#module.addFunction((state) => {
      try {
        return work(new Stack(this.#heap, state!, this.#steps));
      } catch (thrown) {
        if (!(thrown instanceof LimitExceeded)) throw thrown;
        this.#exceeded ??= thrown.message;
        return this.#stop(state!);
      }
    }, 'ii');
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
      this.#exceeded ??= TOO_LARGE;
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
    this.#steps.used += STEPS_PER_HOOK;
    if (this.#steps.used > MAX_STEPS) this.#exceeded ??= TOO_LONG;
    if (this.#exceeded !== null || this.#result?.kind === 'abandoned') this.#stop(state);
  }

  #stop(state: Pointer): number {
    this.#module._lua_sethook(state, this.#hook, ON_LINES | ON_COUNTS, 1);
    this.#heap.pushString(state, 'stopped');
    return this.#module._lua_error(state);
  }

  #prepare(stack: Stack): number {
    const { module, state } = stack;
    stack.pushText(PRELUDE);
    stack.pushText('=prelude');
    const [source, name] = [stack.string(stack.top() - 1), stack.string(stack.top())];
    if (module._luaL_loadbuffer(state, source, PRELUDE.length, name) !== 0)
      return module._lua_error(state);

    const callFirst = this.#toC(callUpvalue);
    const callbacks: readonly LuaFunction[] = [
      (call) => this.#command(call),
      (call) => this.#arguments(call),
      (call) => this.#answer(call),
      (call) => this.#failed(call),
      (call) => call.pushText(sha1Of(textOrEmpty(call, 1))),
      // This wraps a Lua function in a C function.
      (call) => {
        module._lua_pushcclosure(call.state, callFirst, 1);
        return 1;
      },
      (call) => this.#library.install(call, (work) => this.#toC(work)),
    ];
    for (const work of callbacks) module._lua_pushcclosure(state, this.#toC(work), 0);
    module._lua_call(state, callbacks.length, 1);
    this.#run = module._luaL_ref(state, REGISTRY);
    return 0;
  }

  #begin(stack: Stack): number {
    const { sha, source } = this.#job!;
    this.#module._lua_rawgeti(stack.state, REGISTRY, this.#run);
    push(stack, sha);
    push(stack, source);
    push(stack, this.#shouldRun);
    this.#module._lua_call(stack.state, 3, 0);
    return 0;
  }

  #command(stack: Stack): number {
    const words = Array.from({ length: stack.top() }, (_, at) => stack.text(at + 1));
    const reply = this.#job!.command(words);
    if (reply === undefined) {
      this.#result = { kind: 'abandoned' };
      return this.#stop(stack.state);
    }
    this.#steps.spend(Math.floor(bytesOf(reply) / REPLY_BYTES_PER_STEP));
    push(stack, reply);
    return 1;
  }

  #arguments(stack: Stack): number {
    for (const list of [this.#job!.keys, this.#job!.args]) {
      push(stack, new Map(list.map((text, at) => [at + 1, text] as const)));
    }
    return 2;
  }

  #answer(stack: Stack): number {
    this.#resultBytes = 0;
    try {
      this.#result ??= { kind: 'returned', value: this.#valueAt(stack, 1, 0) };
    } catch (thrown) {
      if (!(thrown instanceof ResultTooLarge)) throw thrown;
      const text = `ERR ${thrown.message}`;
      this.#result = { kind: 'failed', text, line: 0, isCompileError: false };
    }
    return 0;
  }

  /** Called with (message, line, isCompileError). */
  #failed(stack: Stack): number {
    const [text, line] = [stack.text(1), stack.number(2)];
    this.#result ??= { kind: 'failed', text, line, isCompileError: stack.isTrue(3) };
    return 0;
  }

  // --- values

  /** Values without a reply, such as functions and the null of JSON, count as false. */
  #valueAt(stack: Stack, index: number, depth: number): LuaValue {
    this.#resultBytes += BYTES_OF_VALUE;
    switch (stack.type(index)) {
      case TYPE.boolean:
        return stack.isTrue(index);
      case TYPE.number:
        return stack.number(index);
      case TYPE.string: {
        const text = stack.text(index);
        this.#resultBytes += text.length;
        return text;
      }
      case TYPE.table:
        return this.#tableAt(stack, index, depth);
      default:
        return false;
    }
  }

  #tableAt(stack: Stack, index: number, depth: number): LuaValue {
    if (depth === MAX_DEPTH || !stack.reserve(4))
      throw new ResultTooLarge('reached lua stack limit');
    const table = new Map<number | string, LuaValue>();
    const key = stack.top() + 1;
    for (stack.pushNil(); stack.module._lua_next(stack.state, index) !== 0; stack.pop()) {
      if (this.#resultBytes > MAX_RESULT_BYTES) {
        throw new ResultTooLarge(
          `the script's result exceeds the limit of ${MAX_RESULT_BYTES} bytes`,
        );
      }
      const name = this.#valueAt(stack, key, MAX_DEPTH);
      const isName = typeof name === 'number' || typeof name === 'string';
      if (isName) table.set(name, this.#valueAt(stack, key + 1, depth + 1));
    }
    return table;
  }
}

/** A script can read 320 MB in all, which blocks the member about as long as its Lua steps. */
const REPLY_BYTES_PER_STEP = 64;

function bytesOf(value: LuaValue): number {
  if (typeof value === 'string') return value.length;
  return value instanceof Map ? value.values().reduce((sum, one) => sum + bytesOf(one), 0) : 0;
}

function callUpvalue(stack: Stack): number {
  const { module, state } = stack;
  module._lua_pushvalue(state, UPVALUE);
  module._lua_insert(state, 1);
  module._lua_call(state, stack.top() - 1, 1);
  return 1;
}

const textOrEmpty = (stack: Stack, index: number): string =>
  stack.hasText(index) ? stack.text(index) : '';

function push(stack: Stack, value: LuaValue): void {
  const { module, state } = stack;
  if (typeof value === 'string') stack.pushText(value);
  else if (typeof value === 'number') stack.pushNumber(value);
  else if (typeof value === 'boolean') module._lua_pushboolean(state, Number(value));
  else if (value === null) stack.pushNil();
  else {
    stack.reserve(4);
    // The length of a list with gaps depends on how it has grown, so it starts empty as in Redis.
    module._lua_createtable(state, 0, 0);
    for (const [name, one] of value) {
      push(stack, name);
      push(stack, one);
      module._lua_rawset(state, -3);
    }
  }
}

class ResultTooLarge extends Error {}

export function sha1Of(bytes: string): string {
  return createHash('sha1').update(bytes, 'latin1').digest('hex');
}
