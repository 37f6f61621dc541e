/** Differences between the states of a protocol's member, and how to apply them. */
import type { Texts, UserPatch, UserState } from './recording.ts';

const NOTHING: UserState = { fields: {}, records: {} };

export function patchedUserState(
  state: UserState | undefined,
  patches: readonly UserPatch[],
): UserState {
  const { fields, records } = state ?? NOTHING;
  return {
    fields: added(
      fields,
      patches.map((one) => one.fields).filter((one) => one !== undefined),
    ),
    records: added(
      records,
      patches.map((one) => one.records).filter((one) => one !== undefined),
    ),
  };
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

function added(texts: Texts, patches: readonly NonNullable<UserPatch['fields']>[]): Texts {
  if (patches.length === 0) return texts;
  const all = new Map(Object.entries(texts));
  for (const [key, text] of patches.flatMap((one) => Object.entries(one))) {
    if (text === null) all.delete(key);
    else all.set(key, text);
  }
  return Object.fromEntries(all);
}

function difference(from: Texts, to: Texts): Record<string, string | null> | null {
  const changes: [string, string | null][] = [];
  for (const key of Object.keys(from)) if (!Object.hasOwn(to, key)) changes.push([key, null]);
  for (const [key, text] of Object.entries(to)) {
    if (!Object.hasOwn(from, key) || from[key] !== text) changes.push([key, text]);
  }
  return changes.length === 0 ? null : Object.fromEntries(changes);
}
