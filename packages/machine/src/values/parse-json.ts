/**
 * `JSON.parse` for users' values. In early releases of Node 26, such as 26.1, and in older versions
 * of Chrome, it can return a wrong key: once some object has had the key `caf\`, it reads
 * `"caf\u00e9"` as that key (nodejs/node#63785).
 */

const ESCAPED_KEY = /\\.[^"\\]*"\s*:/;
const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]|[^\s,:[\]{}]+/g;

/** Throws SyntaxError. */
export function parseJsonText(text: string): unknown {
  const value: unknown = JSON.parse(text);
  if (!ESCAPED_KEY.test(text)) return value;

  // The text is valid, so it is enough to collect the parts of each array and object.
  const open: unknown[][] = [[]];
  for (const [token] of text.matchAll(TOKENS)) {
    if (token === '[' || token === '{') open.push([]);
    else {
      const part: unknown =
        token === ']' ? open.pop() : token === '}' ? objectOf(open.pop()!) : JSON.parse(token);
      open.at(-1)!.push(part);
    }
  }
  return open[0]![0];
}

const objectOf = (parts: readonly unknown[]): object =>
  Object.fromEntries(parts.flatMap((key, at) => (at % 2 ? [] : [[key as string, parts[at + 1]]])));
