/** Calls the function of Lua's own library that one of ours has replaced. */
import { type Stack, UPVALUE } from '../stack.ts';

const ALL_RESULTS = -1;

/**
 * Passes on the arguments as they now are on the stack. An error is raised again, since the
 * original knows neither the script's line nor the name by which the script has called it.
 */
export function callOriginal(stack: Stack): number {
  const { module, state } = stack;
  module._lua_pushvalue(state, UPVALUE);
  module._lua_insert(state, 1);
  if (module._lua_pcall(state, stack.top() - 1, ALL_RESULTS, 0) === 0) return stack.top();

  const message = stack.text(1);
  const bad = /^bad argument #(\d+) to '\?' \((.*)\)$/.exec(message);
  return bad === null ? stack.fail(message) : stack.failArgument(Number(bad[1]), bad[2]!);
}
