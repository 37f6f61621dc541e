/** Reads and parses a history file. */

import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { type ParsedOperations, parseOperations } from '../../../check/src/index.ts';
import { readText, UsageError } from '../../../support/src/index.ts';

export type ReadHistory = ParsedOperations & { readonly ok: true };

/** Reads a history. Throws UsageError if the file is not one, or has no operation to check. */
export function readHistory(file: string): ReadHistory {
  const text = readText(file, { encodingOf: getBOMEncoding });
  const parsed = parseOperations(text);
  if (!parsed.ok) {
    const lines = parsed.errors.slice(0, 20).map(({ line, column, position, sentence }) => {
      const event = position === null ? '' : ` event ${position}:`;
      return `${file}:${line ?? 1}:${column ?? 1}:${event} ${sentence}`;
    });
    throw new UsageError(lines.join('\n'));
  }
  if (parsed.operations.some(({ output }) => output !== undefined)) return parsed;

  // A history without results is always legal, so a verdict would only hide that the file was cut
  // off, or that the system never answered.
  if (parsed.operations.length > 0)
    throw new UsageError(`${file} holds no event of the type ok: there is nothing to check.`);
  const { 'operations that failed': failed = 0, ...others } = parsed.leftOut;
  const events = Object.entries(others).map(([what, count]) => `${what} (${count})`);
  if (failed === 0 && events.length === 0) throw new UsageError(`${file} holds no operations.`);
  const failures =
    failed === 1 ? '1 operation, and it failed' : `${failed} operations, and all failed`;
  const found = failed === 0 ? `nothing but ${events.join(', ')}` : failures;
  throw new UsageError(`${file} holds ${found}: there is nothing to check.`);
}
