/** Converts values between Lua, JavaScript and Redis replies. */
import { Failure, Line, NULL_ARRAY, Pushes, type Reply, Verbatim } from '../codec/reply.ts';
import { toLong } from './library/integers.ts';

/** A Lua value. Strings hold bytes, one per character. */
export type LuaValue = null | boolean | number | string | ReadonlyMap<number | string, LuaValue>;

/** Redis turns a table with one of these fields into a reply of that type. */
const RESP3_TYPES = ['double', 'big_number', 'verbatim_string', 'map', 'set'];

/** Converts the result of a script to a reply, as Redis does. */
export function replyOf(value: LuaValue): Reply {
  if (typeof value === 'string') return Buffer.from(value, 'latin1');
  if (typeof value === 'number') return BigInt(toLong(value));
  if (value === true) return 1;
  if (!(value instanceof Map)) return null;

  const [error, status] = [value.get('err'), value.get('ok')];
  if (typeof error === 'string') return new Failure(cutAtZero(error));
  if (typeof status === 'string') return new Line(cutAtZero(status));
  const typed = RESP3_TYPES.find((name) => isTyped(name, value.get(name)));
  if (typed !== undefined)
    return new Failure(`ERR a script cannot return {${typed}=...} here: return strings and lists`);
  const replies: Reply[] = [];
  for (let at = 1; (value.get(at) ?? null) !== null; at += 1) replies.push(replyOf(value.get(at)!));
  return replies;
}

function isTyped(name: string, content: LuaValue): boolean {
  if (name === 'double') return typeof content === 'number';
  return name === 'big_number' ? typeof content === 'string' : content instanceof Map;
}

/** Cuts a status or error line at the first zero byte, as Redis does. */
function cutAtZero(text: string): string {
  const zero = text.indexOf('\0');
  return zero < 0 ? text : text.slice(0, zero);
}

/** Converts the reply to a command for the script, always in the form of RESP2. */
export function luaOf(reply: Reply): LuaValue {
  if (reply === null || reply === NULL_ARRAY) return false;
  if (typeof reply === 'string') return Buffer.from(reply).toString('latin1');
  if (typeof reply === 'number' || typeof reply === 'bigint') return Number(reply);
  if (typeof reply === 'boolean') return Number(reply);
  if (reply instanceof Uint8Array) return Buffer.from(reply).toString('latin1');
  if (reply instanceof Line) return new Map([['ok', reply.text]]);
  if (reply instanceof Failure) return new Map([['err', reply.message]]);
  if (reply instanceof Verbatim) return Buffer.from(reply.text).toString('latin1');
  if (reply instanceof Pushes) return null;
  const list = reply instanceof Map ? [...reply].flat() : (reply as readonly Reply[]);
  return new Map(list.map((one, at) => [at + 1, luaOf(one)] as const));
}
