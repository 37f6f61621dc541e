/** Converts values between Lua, JavaScript and Redis replies. */
import { Failure, Line, NULL_ARRAY, Pushes, type Reply, Verbatim } from '../codec/reply.ts';

/** The null of JSON, which Lua tables can contain, unlike nil. */
export const JSON_NULL: unique symbol = Symbol('null of JSON');

/** A Lua value. Strings hold bytes, one per character. */
export type LuaValue =
  | null
  | boolean
  | number
  | string
  | typeof JSON_NULL
  | ReadonlyMap<number | string, LuaValue>;

const MIN_INT64 = -(2n ** 63n);

/** Converts the result of a script to a reply, as Redis does. */
export function replyOf(value: LuaValue): Reply {
  if (typeof value === 'string') return Buffer.from(value, 'latin1');
  if (typeof value === 'number') return integerOf(value);
  if (value === true) return 1;
  if (!(value instanceof Map)) return null;

  const [error, status] = [value.get('err'), value.get('ok')];
  if (typeof error === 'string') return new Failure(cutAtZero(error));
  if (typeof status === 'string') return new Line(cutAtZero(status));
  const replies: Reply[] = [];
  for (let at = 1; (value.get(at) ?? null) !== null; at += 1) replies.push(replyOf(value.get(at)!));
  return replies;
}

/** Cuts a status or error line at the first zero byte, as Redis does. */
function cutAtZero(text: string): string {
  const zero = text.indexOf('\0');
  return zero < 0 ? text : text.slice(0, zero);
}

function integerOf(value: number): bigint {
  const isWithin = Math.abs(value) < 2 ** 63;
  return isWithin ? BigInt(Math.trunc(value)) : MIN_INT64;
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
