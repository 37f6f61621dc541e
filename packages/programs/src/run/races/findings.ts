/** Describes a failed trial in the user's terms. */
import type { RaceFinding, RacePlan, RaceStatement } from '../../../../../sim/src/index.ts';
import { shortened } from '../../servers/sessions/session.ts';
import { shortSql } from '../recording/sql-text.ts';
import { isCall } from './calls.ts';
import { ISO_TIME, parsed } from './facts.ts';
import type { Failure } from './judge.ts';
import { type Difference, MASK, mainDifferences } from './masks.ts';
import { isOfJob } from './orders.ts';
import { sum } from './refusals.ts';
import {
  isControl,
  isWrite,
  mentions,
  pointAt,
  statementShape,
  takesLock,
  wordOfTable,
} from './statements.ts';
import { type Executed, type Race, RESPONSE, raceName, type Trial } from './trial.ts';

const MAX_DIFFERENCES = 8;
const MAX_ROWS = 3;
const MAX_ROW = 140;
const MAX_STATEMENTS = 30;
const MAX_STATEMENT = 220;
const MAX_RESULT = 100;

function rowsText([count]: readonly string[], [other]: readonly string[]): string {
  const rows = Math.abs(Number(count ?? 0));
  const change = (count ?? other)?.startsWith('-') ? 'removed' : 'new';
  return `${rows || 'no'} ${change} row${rows > 1 ? 's' : ''}`;
}

function valuesText(values: readonly string[], others: readonly string[], none: string): string {
  const left = [...others];
  const own = values.filter((one) => !(left.includes(one) && left.splice(left.indexOf(one), 1)));
  const shown = (own.length > 0 && left.length > 0 ? own : values).map((one) =>
    one === MASK ? 'a value' : shortened(one, 60),
  );
  if (shown.length === 0) return none;
  return shown.length > MAX_ROWS ? `${shown.length} values` : shown.join(' and ');
}

/** Times would fill the line of a row, and hide the values that identify it. */
const withoutTimes = (key: string, value: unknown): unknown =>
  key !== '' && typeof value === 'string' && ISO_TIME.test(value) ? undefined : value;

function differenceLines(
  { table, path, aspect, found, expected }: Difference,
  { changes }: Trial,
  inTurn: Failure['nearest'],
): string[] {
  if (aspect === 'repeats') return [`${path}: new rows have the same value`];
  if (aspect === 'removed')
    return [`${path}: ${found.length} values are removed instead of ${expected.length}`];
  const isKey = inTurn.changes.some((one) => one.table === table && one.expires !== undefined);
  if (aspect === 'value' && isKey && found.length === 0)
    return [
      `${path}: the key is stale: it lacks ${valuesText(expected, [], '')}, which it gets when the requests are sent in turn`,
    ];
  if (aspect !== 'rows') {
    const [is, was] = [
      valuesText(found, expected, 'no change'),
      valuesText(expected, found, 'no change'),
    ];
    return [`${path}: ${is} instead of ${was}`];
  }
  const rows = changes
    .filter(({ table, before }) => table === path && before === null)
    .map(
      ({ after }) =>
        `  ${shortened(JSON.stringify(parsed(after![''] ?? after), withoutTimes), MAX_ROW)}`,
    )
    .slice(0, MAX_ROWS);
  if (isCall(path)) {
    const [calls, wanted] = [Number(found[0] ?? 0), Number(expected[0] ?? 0)];
    return [`${path}: ${calls} call${calls === 1 ? '' : 's'} instead of ${wanted}`, ...rows];
  }
  const isAlike = Number(found[0]) * Number(expected[0]) > 0;
  const instead = isAlike ? Math.abs(Number(expected[0])) : rowsText(expected, found);
  return [`${path}: ${rowsText(found, expected)} instead of ${instead}`, ...rows];
}

function effectOfRetry({ nearest, differences }: Failure): string {
  if (nearest.replies.length === 0) return 'fails and stays half done';
  const isMore = ({ found, expected }: Difference): boolean =>
    found.length > expected.length || Math.abs(sum(found)) > Math.abs(sum(expected));
  return differences.some(isMore) ? 'takes effect again' : 'leaves wrong data';
}

function headline({ kind, steps }: Race, failure: Failure, { crash, schedule }: Trial): string {
  const { cause, differences } = failure;
  const [one, other] = steps.map(({ name }) => `"${name}"`);
  if (kind === 'retry' && cause === 'crash')
    return `${one} crashes ${crash!.split(' ')[0]} if its connection breaks`;
  if (kind === 'retry')
    return `${one} ${effectOfRetry(failure)} if it is repeated after its answer was lost`;
  const how = schedule.isConcurrent ? 'at once' : 'in turn';
  const ofJob =
    schedule.order.length === 1
      ? 'if one of its jobs overtakes its other work'
      : 'if it is sent again during its job';
  const when = {
    twice: `if it is sent twice ${how}`,
    pair: `if they are sent ${how}`,
    users: `if two users send it ${how}`,
    last: `if two users send it ${how} for the last item`,
    job: other ? `if it is sent during the job of ${one}` : ofJob,
  }[kind];
  const subject = kind === 'pair' ? `${one} and ${other}` : (other ?? one);
  const verb = (plural: string, singular = `${plural}s`): string =>
    kind === 'pair' ? plural : singular;
  if (cause === 'crash')
    return `${subject} ${verb('crash', 'crashes')} ${crash!.split(' ')[0]} ${when}`;
  if (cause === 'no answer') return `${subject} ${verb('hang')} ${when}`;
  if (cause === 'server error') return `${subject} ${verb('cause')} a server error ${when}`;
  if (cause === 'both succeed')
    return `${subject} ${verb('both succeed', other ? 'succeeds' : 'succeeds twice')} ${when}`;
  if (differences.every(({ table }) => isCall(table)))
    return `${subject} ${verb('make')} wrong calls to another program ${when}`;
  return `${subject} ${verb('leave')} wrong data ${when}`;
}

function contextLines(
  race: Race,
  { cause, nearest, differences }: Failure,
  trial: Trial,
): string[] {
  if (cause === 'crash') return trial.crash!.split('\n').slice(0, 4);
  if (race.kind === 'retry') {
    const isOfCall = isCall(findTarget(trial)?.statement.text ?? '');
    const server = isOfCall ? 'of another program' : 'of the database to a commit';
    const lost = trial.schedule.interference?.at === RESPONSE ? 'to the client' : server;
    const { outcome, reason } = trial.replies[1]!;
    const baseline = nearest.replies.length === 0 ? 'no request at all' : 'one request';
    return [
      ...(outcome === 'ok' ? [] : [`The retry fails: ${reason}`]),
      `The connection broke before the answer ${lost}. Compared with sending ${baseline}:`,
    ];
  }
  if (cause === 'both succeed') {
    const other = `the second gets another answer: ${nearest.replies[1]!.reason}`;
    return [`In turn, ${refusals(nearest)[0] ?? other}`];
  }
  return [
    ...refusals(trial).map((text) => `At once, ${text}`),
    ...(differences.length === 0
      ? []
      : ['Compared with sending the same requests one after the other:']),
  ];
}

const refusals = ({ replies }: Trial): string[] =>
  replies.flatMap(({ outcome, isServerError, reason }, at) => {
    const how = outcome === 'refused' && !isServerError ? 'is refused' : 'fails';
    return outcome === 'ok' ? [] : `the ${at === 0 ? 'first' : 'second'} ${how}: ${reason}`;
  });

/** Returns the statement at which the schedule has interfered. */
const findTarget = ({ statements, schedule }: Trial): Executed | undefined =>
  statements.find((one) => pointAt(one, statements) === schedule.interference?.at);

function columnTitles(
  { kind, steps }: Race,
  { schedule: { order } }: Trial,
): readonly [string, string] {
  const { name } = steps[0]!;
  if (kind === 'pair') return [steps[order[0]!]!.name, steps[order[1]!]!.name];
  if (order.length === 1) return [name, 'its job'];
  if (kind === 'job') return [`${name} and its job`, steps[1]?.name ?? `second ${name}`];
  if (kind === 'twice') return [`first ${name}`, `second ${name}`];
  if (kind === 'retry') return [name, 'its retry'];
  return [`${name} of user ${order[0]! + 1}`, `${name} of user ${order[1]! + 1}`];
}

/** Skips the lines that send different statements, such as that of a helper for all queries. */
function sourceLineChooser(all: readonly Executed[]): (one: Executed) => string | null {
  const shapes = new Map<string, Set<string>>();
  for (const one of all)
    for (const line of one.lines)
      shapes.set(line, (shapes.get(line) ?? new Set()).add(statementShape(one.statement)));
  const count = (line: string): number => shapes.get(line)!.size;
  return ({ lines }) => {
    const [best] = lines.toSorted((one, other) => count(one) - count(other));
    // The one line that calls a library's handler tells nothing.
    return best === undefined || (shapes.size === 1 && count(best) > 2) ? null : best;
  };
}

/** Keeps the writes, locks and transactions, and the reads of the tables that differ. */
function shownStatements(trial: Trial, { differences }: Failure): RaceStatement[] {
  const all = trial.statements.filter((one) => one.sender !== 'worker' || isOfJob(one));
  const held = findTarget(trial);
  const differing = new Set(differences.map(({ table }) => wordOfTable(table)));
  const relevance = (one: Executed): number => {
    if (one === held || one.hasWaited || one.answer!.isError || takesLock(one)) return 0;
    const isAbout = mentions(one, differing);
    if (isWrite(one)) return isAbout ? 0 : 3;
    if (isControl(one)) return 1;
    if (!isAbout) return 5;
    // A write depends on the read just before it.
    const next = all
      .slice(all.indexOf(one) + 1)
      .find((later) => later.request === one.request && mentions(later, differing));
    return next !== undefined && isWrite(next) ? 2 : 4;
  };
  const ranks = new Map(all.map((one) => [one, relevance(one)]));
  // Of a read that is repeated with the same answer, the first and the last are enough.
  const texts = all.map((one) => `${one.request} ${one.statement.text} ${one.answer!.text}`);
  const isPolling = (one: Executed, at: number): boolean =>
    ranks.get(one)! >= 4 && texts[at - 1] === texts[at] && texts[at + 1] === texts[at];
  const ranked = all
    .filter((one, at) => !isPolling(one, at))
    .sort((one, other) => ranks.get(one)! - ranks.get(other)!);
  const isShort = all.length <= MAX_STATEMENTS;
  const shown = new Set(
    ranked.filter((one) => isShort || ranks.get(one)! < 5).slice(0, MAX_STATEMENTS),
  );
  const lineOf = sourceLineChooser(all);

  const leftOut = [0, 0];
  return all.flatMap((one) => {
    const { request, statement, answer, hasWaited } = one;
    const before = leftOut[request]!;
    leftOut[request] = shown.has(one) ? 0 : before + 1;
    if (!shown.has(one)) return [];
    const text = isCall(statement.text) ? statement.text : shortSql(statement.text, MAX_STATEMENT);
    const result = answer!.text === text.toUpperCase() ? '' : shortened(answer!.text, MAX_RESULT);
    const isLost = one === held && trial.schedule.interference!.type === 'cut';
    return {
      request,
      text,
      result: isLost ? `${result} (this answer is lost)`.trim() : result,
      line: lineOf(one),
      hasWaited,
      event: answer!.event,
      leftOut: before,
    };
  });
}

export function describeFinding(
  race: Race,
  plan: RacePlan,
  trial: Trial,
  failure: Failure,
): Omit<RaceFinding, 'allowEntries' | 'ignoreEntries' | 'end'> {
  const main = mainDifferences(failure.differences);
  const more = main.length - MAX_DIFFERENCES;
  return {
    race: plan,
    name: raceName(race),
    headline: headline(race, failure, trial),
    differences: [
      ...contextLines(race, failure, trial),
      ...main
        .slice(0, MAX_DIFFERENCES)
        .flatMap((one) => differenceLines(one, trial, failure.nearest)),
      ...(more > 0 ? [`and ${more} more differences`] : []),
    ],
    requests: columnTitles(race, trial),
    statements: shownStatements(trial, failure),
    alsoIn: [],
  };
}
