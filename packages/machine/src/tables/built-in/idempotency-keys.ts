/** Stores the answers to commands that had an idempotency key. The manual states the limits. */
import { Hash64 } from '../../../../codec/src/index.ts';
import { type Answer, encodeAnswer } from '../../protocol.ts';
import { reject } from '../../rejection.ts';
import type { Spec } from '../../spec.ts';
import {
  isOfOperator,
  isOfServer,
  type KeyedCall,
  SCOPES_OF_TOKENS,
  SERVER_SCOPE,
  SHARED_SCOPE,
} from '../keyed-calls.ts';
import type { Call } from '../operations.ts';
import { encodeKey } from '../rows/keys.ts';
import type { RowView } from '../rows/layout.ts';
import { table } from '../table.ts';
import type { Transaction } from '../transactions/transaction.ts';
import { addToCount, builtIn, countersIn, countOf, reading, setCount } from './tables.ts';

const LIFETIME_HOURS = 24;
const KEY_LIFETIME = LIFETIME_HOURS * 3_600_000;
const MAX_KEYS_OF_CALLER = 100_000;
/** Calls without a caller have a higher limit, since all servers may share one operator's token. */
const MAX_KEYS_OF_OTHERS = 10_000_000;

interface KeyRow {
  /** The hash of the command's name and input. */
  readonly hash: string;
  readonly answer: Answer;
  readonly expiresAt: number;
  /** In the shared scope: whether a visitor or the server has used the key. 0.10.0 does not say. */
  readonly isVisitor?: boolean;
  /** In the scope of an operator's token: its role. 0.10.0 does not say. */
  readonly role?: string;
}

export const keysIn = builtIn(
  '$keys',
  table<KeyedCall['key'], KeyRow>().index('expiry', ({ expiresAt }) => expiresAt),
);

const KEY_REUSED = encodeAnswer(
  reject(
    'KEY_REUSED',
    'this idempotency key was used for another command or input. Use a new key for each command',
  ),
);

export const OWN_KEYS_TOO_LARGE = reject(
  'TOO_MANY_KEYS',
  `your idempotency keys of the last ${LIFETIME_HOURS} hours take your whole share of the state. Wait until some expire, or have --max-state raised on every member`,
);

export const KEYS_FILL_STATE = reject(
  'TOO_MANY_KEYS',
  'the command was rejected, and the state has too many idempotency keys to keep that answer. Wait until some expire, or have --max-state raised on every member',
);

/** Returns the key's stored answer or a refusal, or undefined if the command should run. */
export function answerForKey(
  spec: Spec,
  transaction: Transaction,
  call: KeyedCall,
): Answer | undefined {
  const row = isOfServer(call) ? rowOfServer(transaction, call) : keysIn(transaction).get(call.key);
  if (call.isVisitor && spec.restrictsVisitors && row?.isVisitor === false) return KEY_REUSED;
  if (row !== undefined) return row.hash === hashOf(call) ? row.answer : KEY_REUSED;
  const rotated = isOfOperator(call) ? rowOfOtherToken(transaction, call) : undefined;
  if (rotated !== undefined) return rotated.answer;

  const limit = call.caller === undefined ? MAX_KEYS_OF_OTHERS : MAX_KEYS_OF_CALLER;
  if (countOf(transaction, ['keys', call.key[0]]) < limit) return undefined;
  const message = `you have used ${limit} idempotency keys within ${LIFETIME_HOURS} hours. Wait until some expire`;
  return encodeAnswer(reject('TOO_MANY_KEYS', message));
}

/**
 * A deployment that restricts visitors changes the server's scope, and so does its rollback. So the
 * server finds its keys in both, but a visitor's key only while they share their scope.
 */
function rowOfServer(transaction: Transaction, call: KeyedCall): KeyRow | undefined {
  const [keys, [scope, key]] = [keysIn(transaction), call.key];
  const own = keys.get([SERVER_SCOPE, key]);
  if (own !== undefined) return own;
  const shared = keys.get([SHARED_SCOPE, key]);
  if (shared === undefined || scope === SHARED_SCOPE) return shared;
  const isVisitors = shared.isVisitor ?? shared.hash !== hashOf(call);
  return isVisitors ? undefined : shared;
}

/**
 * A retry may come with the token that has replaced the first one. Services choose their keys
 * independently, so another token's key counts only for the same role, command and input. A role
 * that nobody knows matches, since the command could otherwise run twice. A member of 0.10.0
 * forwards calls without any roles, and those find only their own token's keys.
 */
function rowOfOtherToken(transaction: Transaction, call: KeyedCall): KeyRow | undefined {
  const { key, roles } = call;
  if (roles === undefined) return undefined;
  const role = roles[key[0]];
  for (const [from, before] of SCOPES_OF_TOKENS) {
    const range = { from: ['keys', from], before: ['keys', before] };
    for (const counter of countersIn(transaction).keys(range)) {
      const scope = (counter as readonly string[])[1]!;
      const row = keysIn(transaction).get([scope, key[1]]);
      if (row === undefined || row.hash !== hashOf(call)) continue;
      if (role === undefined || (row.role ?? roles[scope] ?? role) === role) return row;
    }
  }
  return undefined;
}

export function storeAnswer(
  transaction: Transaction,
  call: KeyedCall,
  answer: Answer,
  time: number,
): void {
  const role = call.roles?.[call.key[0]];
  const row = { hash: hashOf(call), answer, expiresAt: time + KEY_LIFETIME, ...(role && { role }) };
  const isVisitor = call.isVisitor !== undefined;
  keysIn(transaction).set(call.key, call.key[0] === SHARED_SCOPE ? { ...row, isVisitor } : row);
  countKey(transaction, call.key, answer, 1);
}

/**
 * Returns the approximate size of the keys and answers of one caller or token. A leader of 0.4.0
 * maintains only the count of keys, so the size is reset whenever that count is 0.
 */
export const bytesOfScope = (transaction: Transaction, scope: string): number =>
  countOf(transaction, ['keys', scope]) === 0 ? 0 : countOf(transaction, ['key bytes', scope]);

function countKey(
  transaction: Transaction,
  key: KeyedCall['key'],
  [result]: Answer,
  sign: 1 | -1,
): void {
  const [scope] = key;
  const bytes = bytesOfScope(transaction, scope) + sign * (bytesOfKey({ key }) + result.length);
  addToCount(transaction, ['keys', scope], sign);
  setCount(
    transaction,
    ['key bytes', scope],
    countOf(transaction, ['keys', scope]) === 0 ? 0 : bytes,
  );
}

/** The bytes that a key's row, index entry and counters add to a log entry, without the answer. */
export const bytesOfKey = ({ key }: Pick<KeyedCall, 'key'>): number =>
  2 * (encodeKey(key).length + encodeKey(key[0]).length) + 384;

/** Deletes expired keys up to a budget of `bytes`. The first is deleted regardless of its size. */
export function deleteExpired(transaction: Transaction, time: number, bytes: number): void {
  const keys = keysIn(transaction);
  let left = bytes;
  for (const key of keys.by.expiry.keys({
    to: time,
    limit: transaction.context.tuning.expiredKeys,
  })) {
    const isFirst = left === bytes;
    left -= bytesOfKey({ key });
    // A large answer counts towards the limit of bytes read.
    if (!isFirst && (left < 0 || transaction.bytesRead > bytes)) return;
    countKey(transaction, key, keys.get(key)!.answer, -1);
    keys.delete(key);
  }
}

export const nextExpiry = (view: RowView): number =>
  keysIn(reading(view)).by.expiry.first()?.expiresAt ?? Infinity;

function hashOf({ call: [name, input] }: Call): string {
  const hash = new Hash64().text(name);
  const { hi, lo } = (input === undefined ? hash : hash.bytes(input)).digest();
  return `${hi} ${lo}`;
}
