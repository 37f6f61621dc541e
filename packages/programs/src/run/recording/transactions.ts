/** What databases did: which transaction read what, waited for whom, and committed when. */
import { wordsOf } from '#simulator';
import { shortened } from '../../servers/sessions/session.ts';
import type { Instant, LoggedConnection, Message } from './journal.ts';

/** A transaction block, or a statement outside of one. */
export interface Transaction {
  /** Blocks are numbered from 1, in the order in which they were sent. Otherwise 0. */
  readonly number: number;
  readonly connection: LoggedConnection;
  readonly statements: Message[];
}

export type Step = Instant & { readonly line: string };

const MAX_STATEMENT = 120;
const MAX_RESULT = 100;
/** Of a long transaction, so many statements at each end are shown. */
const ENDS = 4;
const MAX_RELATED = 2;

/** Words that two statements share without being about the same data. */
const KEYWORDS =
  /^(select|insert|update|delete|into|values|from|where|set|and|or|not|null|true|false|as|on|by|order|limit|for|returning|\d{1,2})$/;

const statementText = ({ statement }: Message): string => shortened(statement!.text, MAX_STATEMENT);
const isCommit = ({ statement, answer }: Message): boolean =>
  statement!.commits && answer !== undefined && !answer.isError && answer.detail !== 'ROLLBACK';
const endOf = ({ statements }: Transaction): number =>
  statements.at(-1)!.answer?.sent.order ?? Infinity;

function namesIn({ statements }: Transaction): readonly string[] {
  const words = statements.flatMap(({ detail }) => wordsOf(detail.toLowerCase()));
  return words.filter((word) => !KEYWORDS.test(word));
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
  withRelated(given: ReadonlySet<Transaction>): readonly Transaction[] {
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

  stepsOf(transaction: Transaction): readonly Step[] {
    const { statements } = transaction;
    const isShown = (one: Message, index: number): boolean =>
      index < ENDS || index >= statements.length - ENDS || one.waitedFor !== undefined;
    return statements.filter(isShown).flatMap((one) => this.#stepsOfStatement(one, transaction));
  }

  #stepsOfStatement(statement: Message, transaction: Transaction): readonly Step[] {
    const { from, to, sent, read, answer } = statement;
    const [text, name] = [statementText(statement), transactionName(transaction)];
    if (read === null)
      return [{ ...sent, line: `${from} sends ${text} in ${name}, which ${to} never reads` }];

    const isFirst = transaction.number > 0 && statement === transaction.statements[0];
    const origin = isFirst ? ` (connection ${statement.connection.number} of ${from})` : '';
    const subject = `${to}, ${name}${origin}`;
    if (answer === undefined) return [{ ...read, line: `${subject}: ${text} gets no answer` }];

    const unheard =
      answer.read === null && statement.statement!.commits ? `; ${from} never learns it` : '';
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
