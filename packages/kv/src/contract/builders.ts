/**
 * Functions that build commands and queries with named arguments, so that callers need not count
 * the positions of a tuple. command.ts describes each command.
 */
import type { KvOperands, KvTuple, WatchOptions } from './command.ts';

/** An omitted option is not part of the tuple. */
function tupleOf<Name extends keyof KvOperands>(name: Name) {
  return (...operands: KvOperands[Name]): KvTuple<Name> => {
    if (operands.at(-1) === undefined) operands.pop();
    return [name, ...operands];
  };
}

export const put = tupleOf('put');
export const cas = tupleOf('cas');
export const remove = tupleOf('delete');
export const removeMany = tupleOf('deleteMany');
/** Takes one operand only, so that `namespaces.map(flush)` works; `count` likewise. */
export const flush = (namespace: string) => tupleOf('flush')(namespace);
export const increment = (namespace: string, key: string, by: number | string = 1) =>
  tupleOf('increment')(namespace, key, by);
export const append = tupleOf('append');
export const expire = tupleOf('expire');
export const persist = tupleOf('persist');
export const transact = tupleOf('transact');
export const meets = tupleOf('meets');
export const textLength = tupleOf('textLength');
export const each = tupleOf('each');
export const ringSize = tupleOf('ringSize');
export const ringAdd = tupleOf('ringAdd');
export const ringRemove = tupleOf('ringRemove');
export const hllAdd = tupleOf('hllAdd');
export const hllMerge = tupleOf('hllMerge');
export const bloomReserve = tupleOf('bloomReserve');
export const bloomAdd = tupleOf('bloomAdd');
export const bloomMerge = tupleOf('bloomMerge');
export const get = tupleOf('get');
export const getMany = tupleOf('getMany');
export const exists = tupleOf('exists');
export const describe = tupleOf('describe');
export const scan = (
  namespace: string,
  prefix: string,
  limit: number,
  after: string | null = null,
) => tupleOf('scan')(namespace, prefix, limit, after);
export const keys = tupleOf('keys');
export const count = (namespace: string) => tupleOf('count')(namespace);
export const ring = tupleOf('ring');
export const hllCount = tupleOf('hllCount');
export const bloomHas = tupleOf('bloomHas');
export const bloomInfo = tupleOf('bloomInfo');
export const watch = (namespace: string, prefix = '', options?: WatchOptions) =>
  tupleOf('watch')(namespace, prefix, options);
