/** Tells apart the pieces of work that a member may hold back. See `Work.item`. */
import { inspect } from 'node:util';
import { cutText, Hash64 } from '../../../../../codec/src/index.ts';
import type { Work } from '../../../../../replica/src/index.ts';
import { decodeWritten } from '../../../values/cbor.ts';
import { type Call, fieldsOf } from '../../operations.ts';
import { decodeKey } from '../../rows/keys.ts';
import type { Task } from '../executor.ts';

const MAX_INPUT_LENGTH = 200;

const hashOf = (bytes: Uint8Array | undefined): number =>
  bytes === undefined ? 0 : new Hash64().bytes(bytes).lo;

/** Returns undefined for a call that only a client repeats. */
export function itemOfCall(kind: 'command' | 'query', call: Call | undefined): string | undefined {
  if (call === undefined || kind === 'command') return call?.effect;
  const isLive = fieldsOf(call).after !== undefined;
  return isLive ? `${hashOf(call.call[1])} ${hashOf(call.caller)}` : undefined;
}

export const isWork = (task: Task): task is Task & Work => task.item !== undefined;

/** Returns the key of the task's row or effect, or the input of its query. */
export function describeItem({ kind, item, call }: Task & Work): string {
  if (kind === 'command' || item === '') return item;
  if (kind !== 'query') return JSON.stringify(decodeKey(item));
  const input = call!.call[1];
  return input ? cutText(inspect(decodeWritten(input)), MAX_INPUT_LENGTH) : '';
}
