/**
 * Validates the shape of a membership change. A program can call its own member directly, bypassing
 * the wire decoder, and a configuration that no member can decode must never reach the log.
 */
import { isWellFormed } from '../../../codec/src/index.ts';
import type { Member } from '../../../core/src/index.ts';

type Check = readonly [expected: string, is: (value: unknown) => boolean];

const MODES: readonly unknown[] = ['single', 'joint', 'explicit'];
const ROLES: readonly unknown[] = ['voter', 'learner', 'leaving'];

const INTEGER: Check = ['an integer', Number.isSafeInteger];
const TEXT: Check = ['a text', (value) => typeof value === 'string' && isWellFormed(value)];
const FIELDS: Readonly<Record<Exclude<keyof Member, 'demoted'>, Check>> = {
  id: INTEGER,
  incarnation: [
    "32 hex digits, or ''",
    (value) => typeof value === 'string' && /^([0-9a-f]{32})?$/.test(value),
  ],
  name: TEXT,
  peerAddress: TEXT,
  clientAddress: TEXT,
  role: ["'voter' or 'learner'", (value) => ROLES.includes(value)],
  priority: INTEGER,
};

/** Names the invalid field and what it must be. Returns null if the request is well-formed. */
export function whyMalformed(changes: unknown, mode: unknown): string | null {
  if (!MODES.includes(mode)) return "The mode must be 'single', 'joint' or 'explicit'.";
  if (!Array.isArray(changes)) return 'The changes must be an array.';
  for (const [at, change] of changes.entries()) {
    const error = wrongFieldOf(change ?? {});
    if (error !== null) return `changes[${at}].${error}.`;
  }
  return null;
}

function wrongFieldOf({ type, id, member }: Readonly<Record<string, unknown>>): string | null {
  if (type === 'promote' || type === 'demote' || type === 'remove') {
    return Number.isSafeInteger(id) ? null : 'id must be an integer';
  }
  if (type !== 'add' && type !== 'update') {
    return "type must be 'add', 'promote', 'demote', 'remove' or 'update'";
  }

  const given = (member ?? {}) as Readonly<Record<string, unknown>>;
  for (const [name, [expected, is]] of Object.entries(FIELDS)) {
    if (!is(given[name])) return `member.${name} must be ${expected}`;
  }
  return null;
}
