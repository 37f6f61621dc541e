/** Reads the JSON lines that `rows import` takes. */
import { parseJson } from '../../../../api/src/index.ts';
import { contentOf, type KvValue } from '../../../../kv/src/index.ts';
import {
  assertStorable,
  encodeKey,
  fromJson,
  isKey,
  type Key,
} from '../../../../machine/src/index.ts';
import {
  readLines,
  SeenTexts,
  sanitizeLine,
  shellWord,
  UsageError,
} from '../../../../support/src/index.ts';

export interface FileRow {
  readonly line: number;
  /** Of its line. */
  readonly length: number;
  readonly entry: readonly [key: Key, row: unknown];
  /** Whether the line is for the key-value store rather than a table, and if so its TTL in ms. */
  readonly isValue: boolean;
  readonly ttl: number | undefined;
}

const FORM = 'Write each row on one line, as {"key": "ada", "row": {"balance": 5}}';

/**
 * Yields the row on each line of a file. An invalid line throws UsageError with its number.
 * `hasValues` says whether the lines are key-value pairs; if it is omitted, the first line decides.
 */
export async function* rowsIn(
  file: string,
  name: string,
  hasValues?: boolean,
): AsyncGenerator<FileRow, undefined> {
  const keys = new SeenTexts();
  let isValue = hasValues;
  let isFirst = true;
  for await (const { number: line, text } of readLines(file, name)) {
    if (text.trim() === '') continue;
    let row: FileRow;
    try {
      if (isFirst) assertJsonLines(text, file);
      isFirst = false;
      row = parseLine(text, line, isValue);
      isValue = row.isValue;
      const [key] = row.entry;
      if (!keys.add(encodeKey(key)))
        throw new Error(
          `An earlier line has the key ${JSON.stringify(key)} too. Remove one of them`,
        );
    } catch (error) {
      throw new UsageError(
        `${name}:${line}: ${sanitizeLine((error as Error).message).replace(/\.?$/, '.')}`,
      );
    }
    yield row;
  }
}

/** Recognises by its first line a file that holds its rows as ordinary JSON. */
function assertJsonLines(first: string, file: string): void {
  const isArray = /^\s*\[/.test(first);
  if (!isArray && first.trim() !== '{') return;
  const cause = isArray
    ? 'This is a JSON array, not JSON lines'
    : 'This object spans several lines';
  const convert = `jq -c '${isArray ? '.[]' : '.'}'${file === '-' ? '' : ` ${shellWord(file)}`}`;
  throw new Error(`${cause}. ${FORM}. \`${convert}\` prints each on a line of its own`);
}

function parseLine(text: string, line: number, hasValues: boolean | undefined): FileRow {
  const parsed = parseJson(text);
  if (!parsed.ok)
    throw new Error(parsed.code === 'NOT_JSON' ? `${parsed.message} ${FORM}` : parsed.message);
  const json = Object(parsed.value) as Record<string, unknown>;
  const names = Object.keys(json).sort().join();
  const isValue = hasValues ?? /^key,(ttl,)?value$/.test(names);
  if (isValue) assertValueLine(json, names);
  else if (names !== 'key,row') {
    throw new Error(`The line must be an object with key and row, and nothing else. ${FORM}`);
  }

  const property = isValue ? 'value' : 'row';
  const [key, row] = [fromJson(json.key, 'key'), fromJson(json[property], property)];
  if (!isKey(key)) throw new Error('The key must be a string, a number, or a list of those');
  assertStorable(row, 'state', () => property);
  if (isValue) assertStoreAccepts(row);
  if (countProperties(text) > countProperties(JSON.stringify(json)))
    throw new Error('An object has a property twice. Remove the one that is wrong');
  if (parsed.rounded !== undefined)
    throw new Error(
      `The number ${parsed.rounded.slice(0, 40)} would lose digits. Write it as a string, or as ${Number(parsed.rounded)}`,
    );
  return {
    line,
    length: text.length,
    entry: [key, row],
    isValue,
    ttl: json.ttl as number | undefined,
  };
}

function assertValueLine({ key, ttl = 1 }: Record<string, unknown>, names: string): void {
  if (!/^key,(ttl,)?value$/.test(names))
    throw new Error(
      'The key-value store has no tables. Write each key on one line, as {"key": "ada", "value": 5}',
    );
  if (typeof key !== 'string') throw new Error('The key must be a string');
  if (!Number.isSafeInteger(ttl) || (ttl as number) < 1)
    throw new Error('The ttl must be a positive whole number of ms');
  if (!Number.isSafeInteger(Date.now() + (ttl as number)))
    throw new Error('The ttl is too long. Leave it out for a key that never expires');
}

/** The store would refuse only this key of its batch, and still set the later ones. */
function assertStoreAccepts(value: unknown): void {
  try {
    contentOf(value as KvValue);
  } catch (error) {
    throw new Error(`${(error as Error).message}. Write such a value as a string`);
  }
}

/** In valid JSON, each colon outside a string belongs to one property. */
function countProperties(json: string): number {
  let count = 0;
  let isInString = false;
  for (let at = 0; at < json.length; at += 1) {
    if (json[at] === '\\') at += 1;
    else if (json[at] === '"') isInString = !isInString;
    else if (json[at] === ':' && !isInString) count += 1;
  }
  return count;
}
