/** What databases did: which transaction read what, waited for whom, and committed when. */
import { wordsOf } from '../../../../../sim/src/index.ts';
import { shortened } from '../../servers/sessions/session.ts';
import { readSql } from '../../servers/sessions/sql.ts';
import type { Instant, LoggedConnection, Message } from './journal.ts';
import { shortSql } from './sql-text.ts';

/** A transaction block, or a statement outside of one. */
export interface Transaction {
  /** Blocks are numbered from 1, in the order in which they were sent. Otherwise 0. */
  readonly number: number;
  readonly connection: LoggedConnection;
  readonly statements: Message[];
}

export type TimelineEntry = Instant & { readonly line: string };

const MAX_RESULT = 100;
/** A transaction of up to so many statements is shown in full. */
const SHORT = 8;
const MAX_RELATED = 2;

/** Words that two statements share without being about the same data. */
const KEYWORDS =
  /^(select|insert|update|delete|into|values|from|where|set|and|or|not|null|true|false|as|on|by|order|limit|for|returning|\d{1,2})$/;

const statementText = ({ statement }: Message): string => shortSql(statement!.text);
const isCommit = ({ statement, answer }: Message): boolean =>
  statement!.commits && answer !== undefined && !answer.isError && answer.detail !== 'ROLLBACK';
const endOf = ({ statements }: Transaction): number =>
  statements.at(-1)!.answer?.sent.order ?? Infinity;

function namesIn({ statements }: Transaction): readonly string[] {
  const words = statements.flatMap(({ detail }) => wordsOf(detail.toLowerCase()));
  return words.filter((word) => !KEYWORDS.test(word));
}

/** In the `words` of a statement. The name may follow that of a schema. */
const TABLE =
  /\b(from|join|into|(?<!for |key |do )update|truncate(?: table)?) (?:only )?(?:\S+ \. )?("[^"]*"|[\p{L}_]\S*)((?: (?:as )?\S+)? , .*?(?= where | join | order | group |$))?/gu;

interface Access {
  readonly isWrite: boolean;
  /** The tables that it names, and some other words. */
  readonly tables: readonly string[];
  readonly written: readonly string[];
}

function accessOf({ statement }: Message): Access {
  const { statements } = readSql(statement!.text);
  const tables: string[] = [];
  const written: string[] = [];
  for (const { words, effect } of statements) {
    for (const { 1: keyword, 2: quoted, 3: more = '', index } of words.matchAll(TABLE)) {
      const name = quoted!.replaceAll('"', '');
      tables.push(name, ...more.replaceAll('"', '').split(' '));
      const isRead =
        keyword === 'join' || (keyword === 'from' && !words.endsWith('delete ', index));
      if (effect === 'write' && !isRead) written.push(name);
    }
  }
  return { isWrite: statement!.commits || written.length > 0, tables, written };
}

export class Transactions {
  readonly #all: Transaction[] = [];
  readonly #byStatement = new Map<Message, Transaction>();

  constructor(messages: readonly Message[]) {
    const blocks = new Map<string, Transaction>();
    for (const message of messages) {
      const { connection, statement } = message;
      if (statement === undefined) continue;

      const key = `${connection.number} ${statement.block}`;
      let transaction = blocks.get(key);
      if (transaction === undefined) {
        const number = statement.block === 0 ? 0 : blocks.size + 1;
        transaction = { number, connection, statements: [] };
        this.#all.push(transaction);
        if (number > 0) blocks.set(key, transaction);
      }
      transaction.statements.push(message);
      this.#byStatement.set(message, transaction);
    }
  }

  /** Returns undefined if the message is neither a statement nor the answer to one. */
  of(message: Message): Transaction | undefined {
    return this.#byStatement.get(message.request ?? message);
  }

  /** Adds those that the given ones waited for, and the writers of what a lone reader saw. */
  #withRelated(given: ReadonlySet<Transaction>): readonly Transaction[] {
    const blockers = [...given].flatMap(({ statements }) =>
      statements.flatMap((one) => this.#blockerOf(one) ?? []),
    );
    const all = new Set([
      ...given,
      ...blockers.filter((one) => !given.has(one)).slice(-MAX_RELATED),
    ]);

    const writes = ({ statements }: Transaction): boolean =>
      statements.some((one) => one.statement!.commits);
    const reader = [...given].at(-1);
    if (reader === undefined || [...all].some(writes)) return [...all];
    return [...all, ...this.#writersBefore(reader).slice(-MAX_RELATED)];
  }

  /**
   * The committed transactions that name the same tables or keys, in the order of their commits.
   */
  #writersBefore(reader: Transaction): readonly Transaction[] {
    const names = new Set(namesIn(reader));
    return this.#all
      .filter(
        (one) => one.connection.server === reader.connection.server && endOf(one) < endOf(reader),
      )
      .filter(
        ({ statements }) =>
          statements.some(isCommit) && statements.some(({ type }) => !READS.test(type)),
      )
      .filter((one) => namesIn(one).some((name) => names.has(name)))
      .sort((one, other) => endOf(one) - endOf(other));
  }

  /** Nobody wakes the victim of a deadlock, but it frees the one that it waited for. */
  #blockerOf(statement: Message): Transaction | undefined {
    if (statement.waitedFor !== undefined) return this.of(statement.waitedFor);
    if (statement.answer?.isError !== true) return undefined;
    const isFreed = ({ waitedFor, answer }: Message): boolean =>
      waitedFor === statement && answer?.sent.event === statement.answer!.sent.event;
    return hasWaited(statement)
      ? this.#all.find(({ statements }) => statements.some(isFreed))
      : undefined;
  }

  /**
   * Tells the followed transactions. `sequences` has all statements of each operation. Of these,
   * and of long transactions, it tells the writes and the reads of written tables.
   */
  stepsOf(
    followed: ReadonlySet<Transaction>,
    sequences: readonly (readonly Message[])[],
  ): readonly TimelineEntry[] {
    const others = sequences.flat();
    const writers = others.filter((one) => accessOf(one).isWrite).map((one) => this.of(one)!);
    const shown = new Set(this.#withRelated(new Set([...followed, ...writers])));
    const written = new Set(
      [...shown].flatMap(({ statements }) => statements.flatMap((one) => accessOf(one).written)),
    );
    const isOfWritten = (one: Message): boolean =>
      accessOf(one).tables.some((name) => written.has(name));
    for (const one of others) if (isOfWritten(one)) shown.add(this.of(one)!);

    // A SELECT without a table calls a function, which may write or lock.
    const matters = (one: Message): boolean =>
      one.type !== 'SELECT' ||
      accessOf(one).tables.length === 0 ||
      isOfWritten(one) ||
      one.waitedFor !== undefined ||
      one.answer?.isError !== false ||
      LOCKS.test(one.detail);
    const steps = [...shown].flatMap((transaction) => {
      const { statements } = transaction;
      const isShown = (one: Message): boolean =>
        statements.length <= SHORT ||
        matters(one) ||
        (written.size === 0 && statements.indexOf(one) >= statements.length - SHORT);
      return [
        ...statements.filter(isShown).flatMap((one) => this.#stepsOfStatement(one, transaction)),
        ...gapsIn(statements, isShown, () => transactionName(transaction)),
      ];
    });
    const gaps = sequences.flatMap((sequence) =>
      gapsIn(
        sequence,
        (one) => shown.has(this.of(one)!),
        ({ from }) => `for ${from}`,
      ),
    );
    return [...steps, ...new Map(gaps.map((gap) => [gap.order, gap])).values()];
  }

  #stepsOfStatement(statement: Message, transaction: Transaction): readonly TimelineEntry[] {
    const { from, to, sent, read, answer } = statement;
    const [text, name] = [statementText(statement), transactionName(transaction)];
    if (read === null)
      return [{ ...sent, line: `${from} sends ${text} in ${name}, which ${to} never reads` }];

    const isFirst = transaction.number > 0 && statement === transaction.statements[0];
    const origin = isFirst ? ` (connection ${statement.connection.number} of ${from})` : '';
    const subject = `${to}, ${name}${origin}`;
    if (answer === undefined) return [{ ...read, line: `${subject}: ${text} gets no answer` }];

    const unheard =
      answer.read === null && statement.statement!.commits
        ? `; ${from} never learns this result`
        : '';
    const outcome = `${resultOf(statement)}${unheard}`;
    const blocker = this.#blockerOf(statement);
    if (blocker === undefined && (statement.statement!.commits || !hasWaited(statement))) {
      return [{ ...answer.sent, line: `${subject}: ${text}${outcome}` }];
    }

    const millis = ((answer.sent.time - read.time) / 1000).toFixed(1);
    return [
      {
        ...read,
        line: `${subject}: ${text} waits${blocker ? ` for ${transactionName(blocker)}` : ''}`,
      },
      // Within its event it comes last, after the COMMIT that has ended the wait.
      {
        ...answer.sent,
        order: Number.MAX_SAFE_INTEGER,
        line: `${to}, ${name}: ${statement.type} continues after ${millis} ms${outcome}`,
      },
    ];
  }
}

/** The types of statements that leave a transaction read-only. */
const READS = /^(BEGIN|START|SELECT|COMMIT|END)$/;

const LOCKS = /\bfor (no key |key )?(update|share)\b/i;

/** One step for each run of statements that are not shown. */
function gapsIn(
  statements: readonly Message[],
  isShown: (one: Message) => boolean,
  nameOf: (first: Message) => string,
): readonly TimelineEntry[] {
  const runs: Message[][] = [[]];
  for (const one of statements) {
    if (isShown(one)) runs.push([]);
    else runs.at(-1)!.push(one);
  }
  return runs
    .filter(({ length }) => length > 0)
    .map(({ 0: first, length }) => {
      const count = length === 1 ? '1 other read is' : `${length} other reads are`;
      return {
        ...(first!.answer?.sent ?? first!.sent),
        line: `${first!.to}, ${nameOf(first!)}: … ${count} left out`,
      };
    });
}

function hasWaited({ read, answer }: Message): boolean {
  return read !== null && answer !== undefined && answer.sent.time > read.time;
}

function transactionName({ number, connection }: Transaction): string {
  return number > 0
    ? `transaction ${number}`
    : `connection ${connection.number} of ${connection.client}`;
}

/** `BEGIN` and `COMMIT` answer with their own names. */
function resultOf({ type, answer }: Message): string {
  const { detail } = answer!;
  return detail === type || detail === '' ? '' : ` → ${shortened(detail, MAX_RESULT)}`;
}
