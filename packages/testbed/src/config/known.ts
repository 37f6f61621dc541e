/** Validates what a config exempts from failing a campaign: `known` findings, and waivers. */
import { IDENTITY_FIELDS, isRecord } from '../../../../sim/src/index.ts';

const EXAMPLE =
  "known: [{ invariant: 'money is kept', operation: 'move', reason: 'fixed in the next release' }]";
const KEYS: readonly string[] = [...IDENTITY_FIELDS, 'reason'];

/** Returns an error message, or null if the list is valid. */
export function validateKnown(known: unknown = []): string | null {
  if (!Array.isArray(known)) return `known must be a list of findings: ${EXAMPLE}`;
  for (const [at, entry] of known.entries()) {
    const problem = problemOf(entry);
    if (problem !== null)
      return `known[${at}] ${problem}. fuzz prints the entry for each finding, such as ${EXAMPLE}`;
  }
  return null;
}

function problemOf(entry: unknown): string | null {
  if (!isRecord(entry)) return 'must be an object';
  const keys = Object.keys(entry);
  const unknownKey = keys.find((key) => !KEYS.includes(key));
  if (unknownKey !== undefined) return `has ${unknownKey}, but the keys are ${KEYS.join(', ')}`;
  const notText = keys.find((key) => typeof entry[key] !== 'string' || entry[key].trim() === '');
  if (notText !== undefined) return `needs a non-empty string for ${notText}`;
  if (!keys.includes('reason')) return 'needs a reason';
  if (keys.length === 1) return 'has only a reason, so it would match every finding';
  if (entry.rule === 'MACHINE.exception' && !keys.includes('error'))
    return 'has the rule MACHINE.exception, but names no error. Add error, or replace rule with operation to match every finding in that operation';
  return entry.rule === 'MACHINE'
    ? 'has the rule MACHINE, which stands for many rules. Name one of them, such as MACHINE.invariant'
    : null;
}

/** Returns an error message, or null if the waivers are valid. */
export function validateWaivers(waive: unknown = {}): string | null {
  const example = "waive: { 'command redeem': 'needs a code from an email' }";
  if (!isRecord(waive)) return `waive must give a reason for each name: ${example}`;
  const [name] =
    Object.entries(waive).find(([, why]) => typeof why !== 'string' || why.trim() === '') ?? [];
  return name === undefined ? null : `the waiver of "${name}" needs a reason, as in ${example}`;
}
