/** Validates the `known` list of a config: the findings that do not fail a campaign. */
import { IDENTITY_FIELDS, isRecord } from '#simulator';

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
  if (notText !== undefined) return `needs a text for ${notText}`;
  if (!keys.includes('reason')) return 'needs a reason';
  if (keys.length === 1) return 'names no finding, so it would set every bug aside';
  if (entry.rule === 'MACHINE.exception' && !keys.includes('error'))
    return 'names no error. To cover any exception, remove its rule';
  return entry.rule === 'MACHINE' ? 'names MACHINE, which stands for many rules' : null;
}
