/** Describes a failed trial in the user's terms. */
import type { RaceFinding, RacePlan, RaceStatement } from 'seedraft/sim';
import { shortened } from '../../servers/sessions/session.ts';
import { shortSql } from '../recording/sql-text.ts';
import { isControl, isWrite, mentions, shapeOf, takesLock, wordOfTable } from './orders.ts';
import type { Executed } from './traffic.ts';
import type { Race, Schedule } from './trials.ts';
import { type Difference, type Failure, MASK, type Trial } from './verdict.ts';

const MAX_DIFFERENCES = 8;
const MAX_ROWS = 3;
const MAX_ROW = 140;
const MAX_STATEMENTS = 30;
const MAX_STATEMENT = 220;
const MAX_RESULT = 100;

export const nameOfRace = ({ steps }: Pick<Race, 'steps'>): string =>
  steps.map(({ name }) => name).join(' + ');

/** Leaves out what follows from another difference, such as the columns of a row too many. */
export function tellingOf(all: readonly Difference[]): readonly Difference[] {
  const has = (aspect: Difference['aspect'], path: string): boolean =>
    all.some((one) => one.aspect === aspect && one.path === path);
  const order = ['rows', 'amount', 'repeats', 'removed', 'value'];
  return all
    .filter(({ aspect, table, path }) => {
      if (aspect === 'rows' || aspect === 'amount') return true;
      return !has('rows', table) && !has('amount', path);
    })
    .sort((one, other) => order.indexOf(one.aspect) - order.indexOf(other.aspect));
}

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

function linesOf({ path, aspect, found, expected }: Difference, { changes }: Trial): string[] {
  if (aspect === 'repeats') return [`${path}: new rows have the same value`];
  if (aspect === 'removed')
    return [`${path}: ${found.length} values are removed instead of ${expected.length}`];
  if (aspect !== 'rows') {
    const [is, was] = [
      valuesText(found, expected, 'no change'),
      valuesText(expected, found, 'no change'),
    ];
    return [`${path}: ${is} instead of ${was}`];
  }
  const rows = changes
    .filter(({ table, before }) => table === path && before === null)
    .map(({ after }) => `  ${shortened(JSON.stringify(after![''] ?? after), MAX_ROW)}`);
  const isAlike = Number(found[0]) * Number(expected[0]) > 0;
  const instead = isAlike ? Math.abs(Number(expected[0])) : rowsText(expected, found);
  return [
    `${path}: ${rowsText(found, expected)} instead of ${instead}`,
    ...rows.slice(0, MAX_ROWS),
  ];
}

function headlineOf(
  { kind, steps }: Race,
  { cause }: Failure,
  { crash }: Trial,
  { overlap }: Schedule,
): string {
  const [one, other] = steps.map(({ name }) => `"${name}"`);
  if (kind === 'retry')
    return `${one} takes effect again if it is repeated after its answer was lost`;
  const how = overlap === null ? 'in turn' : 'at once';
  const when = {
    twice: `if it is sent twice ${how}`,
    pair: `if they are sent ${how}`,
    users: `if two users send it ${how}`,
    last: `if two users send it ${how} for the last item`,
  }[kind];
  const subject = kind === 'pair' ? `${one} and ${other}` : one;
  const verb = (plural: string, singular = `${plural}s`): string =>
    kind === 'pair' ? plural : singular;
  if (cause === 'crash')
    return `${subject} ${verb('crash', 'crashes')} ${crash!.split(' ')[0]} ${when}`;
  if (cause === 'both succeed')
    return `${subject} ${verb('both succeed', 'succeeds twice')} ${when}`;
  return `${subject} ${verb('leave')} wrong data ${when}`;
}

function contextOf(
  race: Race,
  { cause, nearest }: Failure,
  trial: Trial,
  { cutAfter }: Schedule,
): string[] {
  if (cause === 'crash') return trial.crash!.split('\n').slice(0, 4);
  if (race.kind === 'retry') {
    const lost = cutAfter === 'response' ? 'to the client' : 'of the database to a commit';
    return [`The connection broke before the answer ${lost}. Against one request:`];
  }
  const refusal = ({ replies }: Trial): string | undefined => {
    const at = replies.findIndex(({ outcome }) => outcome !== 'ok');
    return at < 0
      ? undefined
      : `the ${at === 0 ? 'first' : 'second'} is refused: ${replies[at]!.reason}`;
  };
  if (cause === 'both succeed') return [`In turn, ${refusal(nearest)}`];
  const atOnce = refusal(trial) === undefined ? [] : [`At once, ${refusal(trial)}`];
  return [...atOnce, 'Against the same requests in turn:'];
}

function titlesOf({ kind, steps }: Race, { order }: Trial): readonly [string, string] {
  const { name } = steps[0]!;
  if (kind === 'pair') return [steps[order[0]!]!.name, steps[order[1]!]!.name];
  if (kind === 'twice') return [`first ${name}`, `second ${name}`];
  if (kind === 'retry') return [name, 'its retry'];
  return [`${name} of user ${order[0]! + 1}`, `${name} of user ${order[1]! + 1}`];
}

/** Skips the lines that send different statements, such as that of a helper for all queries. */
function tellingLines(all: readonly Executed[]): (one: Executed) => string | null {
  const shapes = new Map<string, Set<string>>();
  for (const one of all)
    for (const line of one.lines)
      shapes.set(line, (shapes.get(line) ?? new Set()).add(shapeOf(one)));
  const count = (line: string): number => shapes.get(line)!.size;
  return ({ lines }) => {
    const [best] = lines.toSorted((one, other) => count(one) - count(other));
    // The one line that calls a library's handler tells nothing.
    return best === undefined || (shapes.size === 1 && count(best) > 2) ? null : best;
  };
}

/** Keeps the writes, locks and transactions, and the reads of the tables that differ. */
function statementsOf(
  trial: Trial,
  { differences }: Failure,
  { holdAfter }: Schedule,
): RaceStatement[] {
  const all = trial.statements
    .filter(({ answer }) => answer !== null)
    .sort((one, other) => one.answer!.event - other.answer!.event);
  const held = all.filter(({ request }) => request === 0)[(holdAfter ?? 0) - 1];
  const differing = new Set(differences.map(({ table }) => wordOfTable(table)));
  const rankOf = (one: Executed): number => {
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
  const ranks = new Map(all.map((one) => [one, rankOf(one)]));
  const ranked = all.toSorted((one, other) => ranks.get(one)! - ranks.get(other)!);
  const isShort = all.length <= MAX_STATEMENTS;
  const shown = new Set(
    ranked.filter((one) => isShort || ranks.get(one)! < 5).slice(0, MAX_STATEMENTS),
  );
  const lineOf = tellingLines(all);

  const leftOut = [0, 0];
  return all.flatMap((one) => {
    const { request, statement, answer, hasWaited } = one;
    const before = leftOut[request]!;
    leftOut[request] = shown.has(one) ? 0 : before + 1;
    if (!shown.has(one)) return [];
    const text = shortSql(statement.text, MAX_STATEMENT);
    const result = answer!.text === text.toUpperCase() ? '' : shortened(answer!.text, MAX_RESULT);
    return {
      request,
      text,
      result,
      line: lineOf(one),
      hasWaited,
      event: answer!.event,
      leftOut: before,
    };
  });
}

export function findingOf(
  race: Race,
  plan: RacePlan,
  schedule: Schedule,
  trial: Trial,
  failure: Failure,
): RaceFinding {
  const telling = tellingOf(failure.differences);
  const more = telling.length - MAX_DIFFERENCES;
  return {
    race: plan,
    name: nameOfRace(race),
    headline: headlineOf(race, failure, trial, schedule),
    differences: [
      ...contextOf(race, failure, trial, schedule),
      ...telling.slice(0, MAX_DIFFERENCES).flatMap((one) => linesOf(one, trial)),
      ...(more > 0 ? [`and ${more} more differences`] : []),
    ],
    requests: titlesOf(race, trial),
    statements: statementsOf(trial, failure, schedule),
    alsoIn: [],
  };
}
