/** The WebAssembly module of Lua, and access to its memory. */

export type Pointer = number;

/** The part of Lua's C interface that is used here. */
export interface LuaModule {
  readonly HEAPU32: Uint32Array;
  addFunction(work: (...args: number[]) => number | undefined, signature: string): Pointer;
  _malloc(bytes: number): Pointer;
  _realloc(from: Pointer, bytes: number): Pointer;
  _free(from: Pointer): void;
  _lua_newstate(allocate: Pointer, data: Pointer): Pointer;
  _lua_cpcall(state: Pointer, work: Pointer, data: Pointer): number;
  _lua_call(state: Pointer, args: number, results: number): void;
  _lua_pcall(state: Pointer, args: number, results: number, handler: number): number;
  _lua_sethook(state: Pointer, hook: Pointer, mask: number, count: number): void;
  _lua_gc(state: Pointer, what: number, data: number): number;
  _lua_error(state: Pointer): number;
  _lua_checkstack(state: Pointer, more: number): number;
  _lua_settop(state: Pointer, index: number): void;
  _lua_isnumber(state: Pointer, index: number): number;
  _lua_tonumber(state: Pointer, index: number): number;
  _lua_objlen(state: Pointer, index: number): number;
  _lua_next(state: Pointer, index: number): number;
  _lua_pushnil(state: Pointer): void;
  _lua_pushboolean(state: Pointer, value: number): void;
  _lua_pushlightuserdata(state: Pointer, value: Pointer): void;
  _lua_pushlstring(state: Pointer, from: Pointer, length: number): void;
  _lua_pushvalue(state: Pointer, index: number): void;
  _lua_pushcclosure(state: Pointer, work: Pointer, upvalues: number): void;
  _lua_insert(state: Pointer, index: number): void;
  _lua_replace(state: Pointer, index: number): void;
  _lua_concat(state: Pointer, count: number): void;
  _lua_createtable(state: Pointer, list: number, others: number): void;
  _lua_gettable(state: Pointer, index: number): void;
  _lua_rawget(state: Pointer, index: number): void;
  _lua_rawset(state: Pointer, index: number): void;
  _lua_rawgeti(state: Pointer, index: number, at: number): void;
  _lua_rawseti(state: Pointer, index: number, at: number): void;
  _luaL_ref(state: Pointer, index: number): number;
  _luaL_where(state: Pointer, level: number): void;
  _luaL_argerror(state: Pointer, index: number, problem: Pointer): number;
  _luaL_checklstring(state: Pointer, index: number, length: Pointer): Pointer;
  _luaL_checknumber(state: Pointer, index: number): number;
  _luaL_openlibs(state: Pointer): void;
  _luaL_loadbuffer(state: Pointer, from: Pointer, length: number, name: Pointer): number;
}

const SCRATCH_BYTES = 4096;

/** The memory can grow in any call of Lua, so a view is valid only until the next one. */
export class Heap {
  readonly module: LuaModule;
  readonly #scratch: Pointer;
  #bytes: Buffer = Buffer.alloc(0);
  #view: DataView = new DataView(new ArrayBuffer(0));

  constructor(module: LuaModule) {
    this.module = module;
    this.#scratch = module._malloc(SCRATCH_BYTES);
  }

  bytes(): Buffer {
    if (this.#bytes.length === 0) this.#renew();
    return this.#bytes;
  }

  view(): DataView {
    if (this.#bytes.length === 0) this.#renew();
    return this.#view;
  }

  #renew(): void {
    const { buffer } = this.module.HEAPU32;
    this.#bytes = Buffer.from(buffer);
    this.#view = new DataView(buffer);
  }

  /** Pushes a string onto the stack of `state`. A text has one byte per character. */
  pushString(state: Pointer, value: string | Uint8Array): void {
    const { module } = this;
    const from = value.length <= SCRATCH_BYTES ? this.#scratch : module._malloc(value.length);
    if (typeof value === 'string') this.bytes().write(value, from, value.length, 'latin1');
    else this.bytes().set(value, from);
    try {
      module._lua_pushlstring(state, from, value.length);
    } finally {
      if (from !== this.#scratch) module._free(from);
    }
  }
}
