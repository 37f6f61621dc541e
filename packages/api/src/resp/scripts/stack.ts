/**
 * The stack of a C function that Lua has called. A call into the module costs more than most
 * library functions, so values are read from memory, in the layout of Lua 5.1 with 32-bit pointers.
 * That is safe because the module's version is pinned.
 */
import type { Steps } from './limits.ts';
import type { Heap, LuaModule, Pointer } from './lua-module.ts';

export const TYPE = {
  none: -1,
  nil: 0,
  boolean: 1,
  lightUserdata: 2,
  number: 3,
  string: 4,
  table: 5,
  function: 6,
} as const;
const TYPE_NAMES = 'nil boolean userdata number string table function userdata thread'.split(' ');

export const REGISTRY = -10_000;
export const GLOBALS = -10_002;
/** Further upvalues have lower indexes. */
export const UPVALUE = -10_003;

/** Offsets in `lua_State`, `TValue`, `TString` and `CClosure`. */
const [STATE_TOP, STATE_BASE] = [8, 12];
const [VALUE_TYPE, VALUE_BYTES] = [8, 16];
const [STRING_LENGTH, STRING_BYTES] = [12, 16];
const CLOSURE_UPVALUES = 24;

/** Leaves its results on the stack, and returns their number. */
export type LuaFunction = (stack: Stack) => number;

/** An index counts from 1 at the first argument, or names an upvalue. */
export class Stack {
  readonly heap: Heap;
  readonly module: LuaModule;
  readonly state: Pointer;
  readonly steps: Steps;

  constructor(heap: Heap, state: Pointer, steps: Steps) {
    this.steps = steps;
    this.heap = heap;
    this.module = heap.module;
    this.state = state;
  }

  #word(address: Pointer): number {
    return this.heap.view().getUint32(address, true);
  }

  #slot(index: number): Pointer {
    const base = this.#word(this.state + STATE_BASE);
    if (index > 0) return base + (index - 1) * VALUE_BYTES;
    return this.#word(base - VALUE_BYTES) + CLOSURE_UPVALUES + (UPVALUE - index) * VALUE_BYTES;
  }

  top(): number {
    return (this.#word(this.state + STATE_TOP) - this.#word(this.state + STATE_BASE)) / VALUE_BYTES;
  }

  #grow(count: number): void {
    const top = this.state + STATE_TOP;
    this.heap.view().setUint32(top, this.#word(top) + count * VALUE_BYTES, true);
  }

  pop(): void {
    this.#grow(-1);
  }

  type(index: number): number {
    return index > this.top() ? TYPE.none : this.#word(this.#slot(index) + VALUE_TYPE);
  }

  typeName(index: number): string {
    return TYPE_NAMES[this.type(index)] ?? 'no value';
  }

  isAbsent(index: number): boolean {
    return this.type(index) <= TYPE.nil;
  }

  isTrue(index: number): boolean {
    const type = this.type(index);
    return type === TYPE.boolean ? this.#word(this.#slot(index)) !== 0 : type > TYPE.nil;
  }

  /** Converts a string, and fails for other types. */
  number(index: number): number {
    if (this.type(index) !== TYPE.number) return this.module._luaL_checknumber(this.state, index);
    return this.heap.view().getFloat64(this.#slot(index), true);
  }

  /**
   * The address of a string's bytes, which are followed by a zero and never move. It turns a number
   * on the stack into a string, and fails for other types.
   */
  string(index: number): Pointer {
    if (this.type(index) !== TYPE.string)
      return this.module._luaL_checklstring(this.state, index, 0);
    return this.#word(this.#slot(index)) + STRING_BYTES;
  }

  length(string: Pointer): number {
    return this.#word(string - STRING_BYTES + STRING_LENGTH);
  }

  /** Like `string`, with one character per byte. */
  text(index: number): string {
    const from = this.string(index);
    return this.heap.bytes().toString('latin1', from, from + this.length(from));
  }

  hasText(index: number): boolean {
    const type = this.type(index);
    return type === TYPE.string || type === TYPE.number;
  }

  setNumber(index: number, value: number): void {
    const [view, slot] = [this.heap.view(), this.#slot(index)];
    view.setFloat64(slot, value, true);
    view.setUint32(slot + VALUE_TYPE, TYPE.number, true);
  }

  /** These return 1, the number of results. There is room for 20 values without `reserve`. */
  pushNumber(value: number): 1 {
    this.#grow(1);
    this.setNumber(this.top(), value);
    return 1;
  }

  /** Our Lua's C library drops the sign of a NaN in `text`, and JavaScript may change it. */
  pushNaN(text: string): 1 {
    this.pushNumber(0);
    const high = /^\s*-/.test(text) ? 0xfff8_0000 : 0x7ff8_0000;
    this.heap.view().setUint32(this.#slot(this.top()) + 4, high, true);
    return 1;
  }

  pushText(text: string | Uint8Array): 1 {
    this.heap.pushString(this.state, text);
    return 1;
  }

  pushPart(from: Pointer, to: Pointer): 1 {
    this.module._lua_pushlstring(this.state, from, to - from);
    return 1;
  }

  pushNil(): 1 {
    this.module._lua_pushnil(this.state);
    return 1;
  }

  reserve(count: number): boolean {
    return this.module._lua_checkstack(this.state, count) !== 0;
  }

  /** Raises an error that names the script's line. */
  fail(message: string): never {
    const { module, state } = this;
    module._luaL_where(state, 1);
    this.pushText(message);
    module._lua_concat(state, 2);
    return module._lua_error(state) as never;
  }

  failArgument(index: number, problem: string): never {
    this.pushText(problem);
    return this.module._luaL_argerror(this.state, index, this.string(this.top())) as never;
  }
}
