/** Changes in the visible state of a member of a user's protocol. */

import type { SimProtocolMember } from '../../protocol/member.ts';
import type { Protocol } from '../../protocol/protocol.ts';
import { shown } from '../../values/show.ts';
import type { MemberState, Texts } from '../format/recording.ts';
import { userPatch } from '../format/user-state.ts';
import type { Change } from './state-log.ts';

/** Returns what changed. `isDisk` is true if durable records may have changed too. */
export function changeOf(
  known: MemberState,
  { instance, status, disk }: SimProtocolMember,
  leads: Protocol['leads'],
  isDisk: boolean,
): Change {
  const set: Change = status === known.status ? {} : { status };
  // A crash loses the memory and keeps the disk.
  const state = instance === null ? {} : stateOf(instance);
  if (instance !== null) {
    const role = isLeading(leads, state) ? 'leader' : 'follower';
    if (role !== known.role) set.role = role;
  }
  const records = isDisk ? recordsOf(disk.records) : (known.own?.records ?? {});
  const own = userPatch(known.own, { fields: fieldTexts(state), records });
  return own === null ? set : { ...set, own };
}

/** Formats a member's state by field. */
function fieldTexts(state: unknown): Texts {
  const isFielded =
    typeof state === 'object' &&
    state !== null &&
    !(state instanceof Map) &&
    !(state instanceof Set) &&
    !Array.isArray(state);
  const fields = isFielded ? Object.entries(state) : [['state', state] as const];
  const written = fields.filter(([, value]) => value !== undefined);
  return Object.fromEntries(written.map(([field, value]) => [field, shown(value)]));
}

/** Caches formatted records, most of which never change. */
const texts = new WeakMap<object, string>();

function recordsOf(records: ReadonlyMap<string, unknown>): Texts {
  return Object.fromEntries([...records].map(([key, value]) => [key, recordText(value)]));
}

function recordText(value: unknown): string {
  if (typeof value !== 'object' || value === null) return shown(value);
  const text = texts.get(value) ?? shown(value);
  texts.set(value, text);
  return text;
}

function isLeading(leads: Protocol['leads'], state: unknown): boolean {
  try {
    return leads?.(state) === true;
  } catch {
    return false;
  }
}

/** Returns the state, or the error if `state()` throws. The run itself reports that error. */
export function stateOf(instance: NonNullable<SimProtocolMember['instance']>): unknown {
  try {
    return instance.state();
  } catch (thrown) {
    return { state: `state() threw ${String(thrown)}` };
  }
}
