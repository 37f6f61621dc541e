/** Splits SQL into statements, as far as is needed to follow transactions. It is no parser. */

export interface SqlStatement {
  /** Keywords, names and signs in lower case, with a space between them and `?` for a value. */
  readonly words: string;
  readonly effect: 'begin' | 'commit' | 'rollback' | 'write' | null;
  /** Whether a new transaction block follows at once: `AND CHAIN`. */
  readonly chains: boolean;
}

export interface Sql {
  /** On one line, without comments. */
  readonly text: string;
  readonly statements: readonly SqlStatement[];
}

const TOKEN = new RegExp(
  [
    /(?<space>\s+|--[^\n\r]*|\/\*)/,
    /(?<value>e'(?:[^'\\]+|\\[\s\S]|'')*'?|'[^']*'?|\$\d+|\d[\d.]*)/,
    /(?<dollars>\$(?:[\p{L}_][\p{L}\d_]*)?\$)/u,
    /"[^"]*"?|[\p{L}_][\p{L}\d_$]*|[\s\S]/u,
  ]
    .map(({ source }) => source)
    .join('|'),
  'iuy',
);

const EFFECTS = {
  begin: /^(begin|start transaction)\b/,
  commit: /^(commit|end|prepare transaction \?)(?!\w)/,
  rollback: /^(rollback|abort)\b(?!( work| transaction)? to\b)/,
  write:
    /^(insert|update|delete|merge|truncate|call|do)\b|^copy [^(].* from\b|^with .*[()] (insert into|update \S+ (\S+ ){0,4}set|delete from|merge into)\b/,
} as const;

/** An ORM sends the same long texts again and again. The cache is emptied when it is full. */
const MAX_CACHED_CHARACTERS = 2_000_000;
const cache = new Map<string, Sql>();
let cachedCharacters = 0;

export function readSql(sql: string): Sql {
  const known = cache.get(sql);
  if (known !== undefined) return known;
  if (cachedCharacters > MAX_CACHED_CHARACTERS) {
    cache.clear();
    cachedCharacters = 0;
  }
  const read = split(sql);
  cache.set(sql, read);
  cachedCharacters += sql.length;
  return read;
}

function split(sql: string): Sql {
  const statements: string[][] = [[]];
  let text = '';
  for (let at = 0; at < sql.length;) {
    TOKEN.lastIndex = at;
    const { 0: token, groups } = TOKEN.exec(sql)!;
    const { space, value, dollars } = groups!;
    let end = at + token.length;
    if (token === '/*') end = endOfComment(sql, end);
    else if (dollars !== undefined) end = endOfQuote(sql, end, dollars);

    text += space === undefined ? sql.slice(at, end) : ' ';
    if (token === ';') statements.push([]);
    else if (space === undefined)
      statements.at(-1)!.push((value ?? dollars) === undefined ? token.toLowerCase() : '?');
    at = end;
  }
  return {
    text: text.replaceAll(/\s+/g, ' ').trim(),
    statements: statements.filter(({ length }) => length > 0).map(statementOf),
  };
}

/** Comments nest. */
function endOfComment(sql: string, start: number): number {
  const signs = /\/\*|\*\//g;
  signs.lastIndex = start;
  for (let depth = 1; depth > 0;) {
    const sign = signs.exec(sql);
    if (sign === null) return sql.length;
    depth += sign[0] === '/*' ? 1 : -1;
  }
  return signs.lastIndex;
}

function endOfQuote(sql: string, start: number, quote: string): number {
  const found = sql.indexOf(quote, start);
  return found < 0 ? sql.length : found + quote.length;
}

function statementOf(tokens: readonly string[]): SqlStatement {
  const words = tokens.join(' ');
  const [effect = null] = Object.entries(EFFECTS).find(([, form]) => form.test(words)) ?? [];
  return { words, effect: effect as SqlStatement['effect'], chains: words.endsWith(' and chain') };
}
