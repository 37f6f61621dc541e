/** Reads the input of an operation: JSON in an argument, or on stdin for `-`. */
import { parseJson } from '../../../../api/src/index.ts';
import { fromJson } from '../../../../machine/src/index.ts';
import { readText, UsageError } from '../../../../support/src/index.ts';

export function parseInput(text: string): unknown {
  const json = text === '-' ? readText(text, { name: 'standard input' }) : text;
  const parsed = parseJson(json);
  if (!parsed.ok) {
    const remedy = json.trimStart().startsWith('{')
      ? ` Keys and text need double quotes: '{"key": "text"}'.`
      : ` Text needs its own quotes: '"text"'.`;
    const hint = parsed.code === 'NOT_JSON' ? remedy : '';
    throw new UsageError(parsed.message + hint);
  }
  try {
    return fromJson(parsed.value, 'input');
  } catch (error) {
    throw new UsageError((error as Error).message);
  }
}
