/** Differences between the states of a protocol's member, and how to apply them. */
import type { Texts, UserPatch, UserState } from './recording.ts';

const NOTHING: UserState = { fields: {}, records: {} };

export function patchedUserState(state: UserState | undefined, patch: UserPatch): UserState {
  const { fields, records } = state ?? NOTHING;
  return { fields: added(fields, patch.fields), records: added(records, patch.records) };
}

/** The patch from one state to the other; null if they are equal. */
export function userPatch(
  from: UserState | undefined,
  to: UserState | undefined,
): UserPatch | null {
  const [before, after] = [from ?? NOTHING, to ?? NOTHING];
  const fields = difference(before.fields, after.fields);
  const records = difference(before.records, after.records);
  if (fields === null && records === null) return null;
  return { ...(fields !== null && { fields }), ...(records !== null && { records }) };
}

function added(texts: Texts, changes: UserPatch['fields']): Texts {
  if (changes === undefined) return texts;
  const all = Object.entries({ ...texts, ...changes });
  return Object.fromEntries(all.filter((entry): entry is [string, string] => entry[1] !== null));
}

function difference(from: Texts, to: Texts): Record<string, string | null> | null {
  const changes: [string, string | null][] = [];
  for (const key of Object.keys(from)) if (!Object.hasOwn(to, key)) changes.push([key, null]);
  for (const [key, text] of Object.entries(to)) {
    if (!Object.hasOwn(from, key) || from[key] !== text) changes.push([key, text]);
  }
  return changes.length === 0 ? null : Object.fromEntries(changes);
}
