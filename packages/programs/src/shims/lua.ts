/** The Lua interpreter of simulated members. It only computes, but reads a real file to start. */
import { createRequire } from 'node:module';
import { outside } from '../kernel/context.ts';
import { computed } from '../loader/computing.ts';

interface Wasmoon {
  readonly LuaApi: { initialize(): Promise<unknown> };
}

const load = (): Wasmoon => createRequire(import.meta.url)('wasmoon-lua5.1') as Wasmoon;

export const lua: Wasmoon = {
  LuaApi: { initialize: () => computed(() => outside(load).LuaApi.initialize()) },
};
