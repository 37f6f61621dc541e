/**
 * The library functions that are written here: those that Redis adds to Lua, and those in which our
 * Lua would answer otherwise than that of Redis, or could block the member.
 */
import type { Pointer } from '../lua-module.ts';
import { GLOBALS, type LuaFunction, type Stack } from '../stack.ts';
import { BIT } from './bit.ts';
import { format } from './format.ts';
import { decodeJson } from './json-decode.ts';
import { encodeJson } from './json-encode.ts';
import { Random } from './random.ts';
import { Searches } from './searches.ts';
import { STANDARD } from './standard.ts';

export class Library {
  readonly #random = new Random();
  readonly #searches = new Searches();

  /** Begins a script. `nextWord` gives 32 random bits. */
  reset(nextWord: () => number): void {
    this.#random.reset(nextWord);
    this.#searches.reset();
  }

  /** Sets the functions in Lua's globals. `toC` makes a C function. */
  install(stack: Stack, toC: (work: LuaFunction) => Pointer): 0 {
    const [random, searches] = [this.#random, this.#searches];
    const iterator = toC((call) => searches.next(call));
    const functions: Record<string, LuaFunction> = {
      ...STANDARD,
      ...BIT,
      'cjson.decode': decodeJson,
      'cjson.encode': encodeJson,
      'math.random': (call) => random.draw(call),
      'math.randomseed': (call) => random.seed(call),
      'string.find': (call) => searches.find(call),
      'string.format': format,
      'string.gfind': (call) => searches.gmatch(call, iterator),
      'string.gmatch': (call) => searches.gmatch(call, iterator),
      'string.gsub': (call) => searches.gsub(call),
      'string.match': (call) => searches.match(call),
    };

    const { module, state } = stack;
    for (const name of ['bit', 'cjson']) {
      stack.pushText(name);
      module._lua_createtable(state, 0, 0);
      module._lua_rawset(state, GLOBALS);
    }
    for (const [path, work] of Object.entries(functions))
      replace(stack, path, () => module._lua_pushcclosure(state, toC(work), 1));
    replace(stack, 'cjson.null', () => {
      stack.pop();
      module._lua_pushlightuserdata(state, 0);
    });
    return 0;
  }
}

/** `change` finds the old value on the stack, and leaves the new one in its place. */
function replace(stack: Stack, path: string, change: () => void): void {
  const { module, state } = stack;
  const [table, name] = (path.includes('.') ? path : `_G.${path}`).split('.') as [string, string];
  stack.pushText(table);
  module._lua_rawget(state, GLOBALS);
  stack.pushText(name);
  stack.pushText(name);
  module._lua_rawget(state, -3);
  change();
  module._lua_rawset(state, -3);
  stack.pop();
}
