/** Shortens SQL for people. It is no parser, and accepts any text. */
import { shortened } from '../../servers/sessions/session.ts';

/** With the space before it. */
const TOKEN =
  /\s*(?:'[^']*'?|"[^"]*"?|(?:(?:left|right|full|inner|cross)\s+)?(?:outer\s+)?join\b|(?:order|group)\s+by\b|is\s+(?:not\s+)?distinct\s+from\b|on\s+conflict\b|[\p{L}\d_$]+|\S)/giu;
const CLAUSE =
  /^(select|from|.*join|on|where|(order|group)\s+by|having|limit|for|set|values|returning|on\s+conflict|union|;)$/;
const MAX_DEPTH = 20;

/** A token, or what is between two parentheses. */
type Part = string | { readonly open: string; readonly clauses: readonly Clause[] };

interface Clause {
  /** In lower case. Empty for what precedes the first keyword. */
  readonly keyword: string;
  /** What commas separate. The first begins with the keyword. */
  readonly items: Part[][];
}

/** How much is kept: of selected columns, of joins with and without `ON`, of lists, of a text. */
interface Limits {
  readonly columns: number;
  readonly conditions: boolean;
  readonly joins: number;
  readonly items: number;
  readonly text: number;
}

/** What tells least goes first. Each step adds to those before it. */
const STEPS: readonly Partial<Limits>[] = [
  { columns: 6 },
  { columns: 3 },
  { columns: 1 },
  { conditions: false },
  { joins: 2, text: 24 },
  { items: 6 },
  { items: 3, joins: 1 },
  { items: 1, joins: 0 },
];

/**
 * Returns a statement in at most `length` characters, with `…` for what is left out. Lists of
 * columns are shortened first, so that the tables and the `WHERE` stay.
 */
export function shortSql(sql: string, length = 160): string {
  if (sql.length <= length) return sql;
  const clauses = clausesOf((sql.trim().match(TOKEN) ?? []).reverse(), 0);
  let limits: Limits = {
    columns: Infinity,
    conditions: true,
    joins: Infinity,
    items: Infinity,
    text: Infinity,
  };
  let texts: readonly string[] = [];
  for (const step of STEPS) {
    limits = { ...limits, ...step };
    texts = textsOf(clauses, limits);
    if (texts.join('').length <= length) return texts.join('');
  }

  // The longest clauses give way.
  const cutAt = (most: number): string => texts.map((text) => shortened(text, most)).join('');
  let most = length;
  while (most > MIN_CLAUSE && cutAt(most).length > length) most -= 1;
  return shortened(cutAt(most), length);
}

const MIN_CLAUSE = 12;
const wordOf = (part: Part | undefined): string =>
  typeof part === 'string' ? part.trim().toLowerCase() : '';

/** Takes tokens from the end of the list, up to the closing parenthesis. */
function clausesOf(tokens: string[], depth: number): readonly Clause[] {
  const clauses: Clause[] = [{ keyword: '', items: [[]] }];
  for (let token = tokens.pop(); token !== undefined; token = tokens.pop()) {
    const word = wordOf(token);
    if (word === ')' && depth > 0) break;
    const { items } = clauses.at(-1)!;
    const isDistinctOn = word === 'on' && wordOf(items.at(-1)!.at(-1)) === 'distinct';
    if (word === ',') items.push([]);
    else if (word === '(' && depth < MAX_DEPTH)
      items.at(-1)!.push({ open: token, clauses: clausesOf(tokens, depth + 1) });
    else if (/^\w|^;/.test(word) && CLAUSE.test(word) && !isDistinctOn)
      clauses.push({ keyword: word, items: [[token]] });
    else items.at(-1)!.push(token);
  }
  return clauses;
}

function textsOf(clauses: readonly Clause[], limits: Limits): readonly string[] {
  let joins = 0;
  return clauses.map((clause) => {
    const { keyword } = clause;
    if (keyword === 'on' && !limits.conditions) return '';
    if (!/\bjoin$/.test(keyword)) return textOf(clause, limits);
    joins += 1;
    if (joins <= limits.joins) return textOf(clause, limits) + (limits.conditions ? '' : ' …');
    return joins === 1 ? ' JOIN …' : '';
  });
}

function textOf({ keyword, items }: Clause, limits: Limits): string {
  const isOfColumns = keyword === 'select' || keyword === 'returning';
  const most = isOfColumns ? limits.columns : keyword === 'from' ? Infinity : limits.items;
  const partText = (part: Part): string => {
    if (typeof part !== 'string') return `${part.open}${textsOf(part.clauses, limits).join('')})`;
    return part.length > limits.text && wordOf(part).startsWith("'")
      ? `${part.slice(0, limits.text - 2)}…'`
      : part;
  };
  const kept = items.slice(0, most).map((parts) => {
    const hasAlias = isOfColumns && wordOf(parts.at(-2)) === 'as';
    return (hasAlias ? parts.slice(0, -2) : parts).map(partText).join('');
  });
  return [...kept, ...(items.length > most ? [' …'] : [])].join(',');
}
