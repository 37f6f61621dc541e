/** Chooses the statements after which the first request waits for the second. */
import { isCall } from './calls.ts';
import {
  isControl,
  isOpaque,
  isSql,
  isWrite,
  mentions,
  pointAt,
  statementShape,
  tablesWrittenBy,
  takesLock,
  wordOfTable,
  wordsIn,
} from './statements.ts';
import type { Executed, Interference, Point, Trial } from './trial.ts';

/** A worker takes and finishes jobs with scripts and blocking reads, which are no part of a job. */
const QUEUE_COMMAND = /^(EVAL|B[LRZ]|XREAD|PING|INFO|CLIENT|HELLO)/;

/** The result includes the tables that only a trigger or a function has written. */
function writtenTables({ statements, changes }: Trial): ReadonlySet<string> {
  return new Set([
    ...statements.flatMap(tablesWrittenBy),
    ...changes.map(({ table }) => wordOfTable(table)),
  ]);
}

/** Returns what selects the rows: the `WHERE` of SQL, or the key of Redis. */
function selector({ statement }: Executed): string {
  const { text } = statement;
  if (!isSql(statement)) return text.split(' ', /^eval/i.test(text) ? 4 : 2).at(-1)!;
  return text.slice(Math.max(0, text.toLowerCase().lastIndexOf(' where ')));
}

/**
 * Tells whether the requests of a sequential trial may affect each other. Two steps must share a
 * table that is written, and two users also rows of it.
 */
export function mayConflict(trial: Trial, isOfTwoUsers: boolean): boolean {
  if (trial.replies.some(({ outcome }) => outcome !== 'ok')) return true;
  const tables = writtenTables(trial);
  const [first, second] = [0, 1].map((request) => {
    const own = trial.statements.filter((one) => one.request === request && !isControl(one));
    return own.flatMap((one) => {
      if (isCall(one.statement.text) || isOfQueue(one)) return [];
      if (isOpaque(one)) return [isOfTwoUsers && !isSql(one.statement) ? selector(one) : ''];
      const written = wordsIn(one.statement).filter((word) => tables.has(word));
      return isOfTwoUsers && written.length > 0 ? [selector(one)] : written;
    });
  }) as [string[], string[]];
  // Two users with rows of their own change an even number of rows, so an odd one is shared.
  const amounts = [...trial.facts.values()].filter(({ aspect }) => aspect === 'amount');
  const sharesRow = isOfTwoUsers && amounts.some(({ values }) => values.length % 2 === 1);
  return (
    sharesRow ||
    first.includes('') ||
    second.includes('') ||
    first.some((one) => second.includes(one))
  );
}

const isOfQueue = ({ sender, statement }: Executed): boolean =>
  sender === 'worker' && QUEUE_COMMAND.test(statement.text);

export const isOfJob = (one: Executed): boolean => one.sender !== 'request' && !isOfQueue(one);

const ofFirstRequest = ({ statements }: Trial): Executed[] =>
  statements.filter(({ request, sender }) => request === 0 && sender !== 'worker');

/** Returns the statements of the job that the first request has set off. */
export const ofFirstJob = ({ statements }: Trial): Executed[] =>
  statements.filter((one) => one.request === 0 && isOfJob(one));

export const commitPoints = (trial: Trial): Point[] =>
  ofFirstRequest(trial)
    .filter(({ statement }) => statement.commits)
    .map((one) => pointAt(one, trial.statements));

/** Returns the delays during which a job may overtake its own request, or a sibling job. */
export function delaysWithinStep(sequence: Trial): Interference[] {
  const own = ofFirstRequest(sequence).filter(({ sender }) => sender === 'request');
  // No job can begin before the request has published something.
  const published = own.findIndex(({ statement }) => statement.commits);
  const holds = own
    .slice(published, -1)
    .map((one): Interference => ({ type: 'hold', at: pointAt(one, sequence.statements) }));
  const shapes = ofFirstJob(sequence)
    .filter(isWrite)
    .map(({ statement }) => statementShape(statement));
  const hasSiblings = new Set(shapes).size < shapes.length;
  return hasSiblings ? [...holds, ...chooseDelays(sequence, 'job')] : holds;
}

/**
 * Returns the delays of the first request or of its job, the most promising first. A delay after a
 * statement that the other request cannot affect equals one before it, and so is left out.
 */
export function chooseDelays(
  sequence: Trial,
  party: 'request' | 'job' | 'cached read',
): Interference[] {
  const statements = party === 'job' ? ofFirstJob(sequence) : ofFirstRequest(sequence);
  const tables = writtenTables(sequence);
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
    // After its last statement, only a request that fills a cache in memory has an effect.
    .slice(0, party === 'cached read' ? undefined : -1);

  const score = (at: number): number => {
    const one = statements[at]!;
    if (isWrite(one) || isControl(one)) return one.statement.commits ? 1 : 3;
    // The last read before a write has seen the most, and so has passed every check.
    const next = statements.slice(at + 1).find(conflicts);
    if (next !== undefined && isWrite(next)) return 0;
    const isNew = (table: string): boolean =>
      !statements.slice(0, at).some((earlier) => wordsIn(earlier.statement).includes(table));
    return wordsIn(one.statement).some((word) => tables.has(word) && isNew(word)) ? 2 : 4;
  };
  const scores = new Map(positions.map((at) => [at, score(at)]));
  return positions
    .sort((one, other) => scores.get(one)! - scores.get(other)!)
    .flatMap((position) => {
      const one = statements[position]!;
      const at = pointAt(one, sequence.statements);
      const types = one.precedesPause ? (['hold', 'pause'] as const) : (['hold'] as const);
      return types.map((type) => ({ type, at }));
    });
}
