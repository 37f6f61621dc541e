/** Chooses the statements after which the first request waits for the second. */
import type { Executed } from './traffic.ts';
import type { Trial } from './verdict.ts';

const WRITTEN =
  /\b(?:insert\s+into|update|delete\s+from|merge\s+into)\s+(?:only\s+)?(?:\S+\.)?"?([\w$]+)/gi;
const SQL =
  /^(\(|(select|with|insert|update|delete|merge|show|savepoint|release|lock|call|do)\b|set \S+( \S+)? (=|to) )/i;
const LOCKS = /\bfor (update|share|no key|key)\b|advisory/i;

export const isControl = ({ statement }: Executed): boolean =>
  /^(begin|start transaction|commit|end|rollback|abort|multi|exec|discard)\b/i.test(statement.text);

/** The statement without its values. */
export const shapeOf = ({ statement }: Executed): string =>
  statement.text.replaceAll(/'[^']*'|\S*\d\S*/g, '?');

const wordsOf = ({ statement }: Executed): readonly string[] =>
  statement.text.toLowerCase().match(/[\w$]+/g) ?? [];

/** The last part of the name of a table, as a word of a statement. */
export const wordOfTable = (table: string): string =>
  table
    .toLowerCase()
    .match(/[\w$]+/g)
    ?.at(table.includes(':') ? 0 : -1) ?? '';

export const mentions = (executed: Executed, tables: ReadonlySet<string>): boolean =>
  wordsOf(executed).some((word) => tables.has(word));

function tablesWrittenBy({ statement }: Executed): string[] {
  const names = [...statement.text.matchAll(WRITTEN)].map(([, name]) => name!.toLowerCase());
  // `FOR UPDATE OF` and `DO UPDATE SET` name none.
  return names.filter((name) => !/^(set|of|skip|nowait)$/.test(name));
}

export const isWrite = (executed: Executed): boolean =>
  !isControl(executed) && (executed.statement.commits || tablesWrittenBy(executed).length > 0);

/** A command of Redis, or a call of a function, which names no table. */
function isOpaque(executed: Executed): boolean {
  const { text } = executed.statement;
  if (!SQL.test(text)) return !isControl(executed);
  const callsFunction =
    /^(call|do)\b|^select (\* from )?[\w."]+ ?\(/i.test(text) && !/\) .*\bfrom\b/i.test(text);
  return callsFunction && !takesLock(executed);
}

export const takesLock = ({ statement }: Executed): boolean => LOCKS.test(statement.text);

/** Also those that only a trigger or a function has written. */
export function writtenTables({ statements, changes }: Trial): ReadonlySet<string> {
  return new Set([
    ...statements.flatMap(tablesWrittenBy),
    ...changes.map(({ table }) => wordOfTable(table)),
  ]);
}

/** What selects its rows: the `WHERE` of SQL, or the key of Redis. */
function targetOf({ statement: { text } }: Executed): string {
  if (!SQL.test(text)) return text.split(' ', /^eval/i.test(text) ? 4 : 2).at(-1)!;
  return text.slice(Math.max(0, text.toLowerCase().lastIndexOf(' where ')));
}

/**
 * Whether the requests of a sequential trial may affect each other. Two steps must share a table
 * that is written, and two users also rows of it.
 */
export function mayConflict(trial: Trial, isOfTwoUsers: boolean): boolean {
  if (trial.replies.some(({ outcome }) => outcome !== 'ok')) return true;
  const tables = writtenTables(trial);
  const [first, second] = [0, 1].map((request) => {
    const own = trial.statements.filter((one) => one.request === request && !isControl(one));
    return own.flatMap((one) => {
      if (isOpaque(one))
        return [isOfTwoUsers && !SQL.test(one.statement.text) ? targetOf(one) : ''];
      const written = wordsOf(one).filter((word) => tables.has(word));
      return isOfTwoUsers && written.length > 0 ? [targetOf(one)] : written;
    });
  }) as [string[], string[]];
  // A number that has changed by two amounts is in a row of both.
  const amounts = [...trial.facts.values()].filter(({ aspect }) => aspect === 'amount');
  const sharesRow = isOfTwoUsers && amounts.some(({ values }) => values.length % 2 === 1);
  return (
    sharesRow ||
    first.includes('') ||
    second.includes('') ||
    first.some((one) => second.includes(one))
  );
}

/** The statements of the first request, in the order in which they were answered. */
function ofFirst({ statements }: Trial): Executed[] {
  return statements
    .filter(({ request, answer }) => request === 0 && answer !== null)
    .sort((one, other) => one.answer!.event - other.answer!.event);
}

/** The positions of the statements that commit, from 1. */
export function commitsOf(trial: Trial): number[] {
  return ofFirst(trial).flatMap(({ statement }, at) => (statement.commits ? at + 1 : []));
}

/**
 * Returns positions from 1, the most promising first. A wait after a statement that the other
 * request cannot affect is the same as one before it, and so is left out.
 */
export function holdsOf(inTurn: Trial): number[] {
  const statements = ofFirst(inTurn);
  const tables = writtenTables(inTurn);
  const conflicts = (one: Executed): boolean =>
    one.statement.commits ||
    isWrite(one) ||
    takesLock(one) ||
    mentions(one, tables) ||
    isOpaque(one);
  // A view or a policy may read any table, so a short request waits everywhere.
  const isShort = statements.length <= 8;
  const positions = statements
    .flatMap((one, at) => (conflicts(one) || (isShort && !isControl(one)) ? at : []))
    .slice(0, -1);

  const score = (at: number): number => {
    const one = statements[at]!;
    if (isWrite(one) || isControl(one)) return one.statement.commits ? 1 : 3;
    // The last read before a write has seen the most, and so has passed every check.
    const next = statements.slice(at + 1).find(conflicts);
    if (next !== undefined && isWrite(next)) return 0;
    const isNew = (table: string): boolean =>
      !statements.slice(0, at).some((earlier) => wordsOf(earlier).includes(table));
    return wordsOf(one).some((word) => tables.has(word) && isNew(word)) ? 2 : 4;
  };
  const scores = new Map(positions.map((at) => [at, score(at)]));
  return positions.sort((one, other) => scores.get(one)! - scores.get(other)!).map((at) => at + 1);
}
