/** Decodes version 3 of PostgreSQL's protocol, with simple and extended queries. */
import { PostgresCommits } from './postgres-commits.ts';
import {
  type Answer,
  type Session,
  type Statement,
  shortened,
  shownValue,
  Unread,
} from './session.ts';
import { readSql, type Sql, type SqlStatement } from './sql.ts';

/** Instead of a version, a first packet may ask for TLS or GSSAPI. One byte answers it. */
const ENCRYPTION_REQUESTS = [80_877_103, 80_877_104];
/** An ORM lists thousands of characters of columns before it names a table. */
const MAX_STATEMENT = 100_000;
const SHOWN_ROWS = 3;
const SHOWN_COLUMNS = 6;
const NO_SQL = readSql('');

/** Reads the fields of a message. Past its end it returns zeros and empty values. */
class Fields {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  bytes(length: number): Buffer {
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  integer(size: 2 | 4): number {
    const bytes = this.bytes(size);
    return bytes.length < size ? 0 : bytes.readIntBE(0, size);
  }

  text(): string {
    const end = this.#bytes.indexOf(0, this.#at);
    return end < 0 ? '' : String(this.bytes(end + 1 - this.#at).subarray(0, -1));
  }

  /** A count, and as many values with their lengths. Null stands for NULL. */
  values(): readonly (string | null)[] {
    return Array.from({ length: this.integer(2) & 0xffff }, () => {
      const length = this.integer(4);
      return length < 0 ? null : shownValue(this.bytes(length));
    });
  }
}

/** What the server owes an answer to, in order. A simple query includes its own Sync. */
interface Pending {
  readonly statement: Statement | null;
  readonly isSync: boolean;
  /** A simple query may have several statements. Each gets a command tag. */
  readonly parts?: readonly SqlStatement[];
}

function nextMessage(unread: Unread): { readonly type: string; readonly fields: Fields } | null {
  const header = unread.peek(5);
  const message = header && unread.take(1 + Math.max(4, header.readUInt32BE(1)));
  return (
    message && { type: String.fromCharCode(message[0]!), fields: new Fields(message.subarray(5)) }
  );
}

function literalOf(value: string | null): string {
  if (value === null) return 'NULL';
  return /^-?\d+(\.\d+)?$/.test(value) ? value : `'${value.replaceAll("'", "''")}'`;
}

export class PostgresSession implements Session {
  readonly #requests = new Unread();
  readonly #replies = new Unread();
  #hasStarted = false;
  #encryptionReplies = 0;

  /** The SQL of prepared statements, and that of portals with their parameters, by name. */
  readonly #prepared = new Map<string, Sql>();
  readonly #portals = new Map<string, Sql>();
  readonly #pending: Pending[] = [];
  readonly #commits: PostgresCommits;
  #blocks = 0;
  #isInBlock = false;

  /** The result so far of the oldest pending statement. */
  #rows: string[] = [];
  #rowCount = 0;
  #results: string[] = [];
  #hasFailed = false;

  /** The sessions of one server share `writers` (postgres-commits.ts). */
  constructor(writers = new Set<string>()) {
    this.#commits = new PostgresCommits(writers);
  }

  /** Whether these bytes are a client's first packet. */
  static recognises(bytes: Buffer): boolean {
    if (bytes.length < 8 || bytes.readUInt32BE(0) !== bytes.length) return false;
    return bytes.readUInt16BE(4) === 3 || ENCRYPTION_REQUESTS.includes(bytes.readUInt32BE(4));
  }

  request(bytes: Uint8Array): readonly Statement[] {
    this.#requests.add(bytes);
    this.#skipStartup();
    if (!this.#hasStarted) return [];

    const statements: Statement[] = [];
    for (let next = nextMessage(this.#requests); next; next = nextMessage(this.#requests)) {
      const statement = this.#takeRequest(next.type, next.fields);
      if (statement !== null) statements.push(statement);
    }
    return statements;
  }

  #skipStartup(): void {
    while (!this.#hasStarted) {
      const header = this.#requests.peek(8);
      const packet = header && this.#requests.take(Math.max(8, header.readUInt32BE(0)));
      if (packet === null) return;
      if (ENCRYPTION_REQUESTS.includes(packet.readUInt32BE(4))) this.#encryptionReplies += 1;
      else {
        this.#hasStarted = true;
        this.#pending.push({ statement: null, isSync: true });
      }
    }
  }

  #takeRequest(type: string, fields: Fields): Statement | null {
    if (type === 'Q') return this.#begin(readSql(fields.text()), true);
    if (type === 'E') return this.#begin(this.#portals.get(fields.text()) ?? NO_SQL, false);
    if (type === 'P') this.#prepared.set(fields.text(), readSql(fields.text()));
    else if (type === 'B') this.#bind(fields);
    else if (type === 'S') this.#pending.push({ statement: null, isSync: true });
    return null;
  }

  #bind(fields: Fields): void {
    const portal = fields.text();
    const { text, statements } = this.#prepared.get(fields.text()) ?? NO_SQL;
    fields.bytes(2 * (fields.integer(2) & 0xffff));
    const values = fields.values();
    const filled = text.replaceAll(/\$(\d+)/g, (name, number: string) => {
      const value = values[Number(number) - 1];
      return value === undefined ? name : literalOf(value);
    });
    this.#portals.set(portal, { text: filled, statements });
  }

  /**
   * Blocks are followed by the requests, since a client may send BEGIN and more without waiting.
   */
  #begin({ text, statements }: Sql, isSync: boolean): Statement {
    let block = this.#isInBlock ? this.#blocks : 0;
    let commits = false;
    let hasWritten = false;
    for (const { words, effect, chains } of statements) {
      const ends = effect === 'commit' || effect === 'rollback';
      if (ends) this.#isInBlock = false;
      if (!this.#isInBlock && (effect === 'begin' || (ends && chains))) {
        this.#isInBlock = true;
        this.#blocks += 1;
        block ||= this.#blocks;
      }
      commits ||= effect === 'commit';
      hasWritten = !ends && (hasWritten || effect === 'write' || this.#commits.isWriter(words));
    }

    commits ||= hasWritten && !this.#isInBlock;
    const statement = { text: shortened(text, MAX_STATEMENT), commits, block };
    this.#pending.push({ statement, isSync, parts: statements });
    return statement;
  }

  takeCommit(): boolean {
    return this.#commits.take();
  }

  wroteLog(): void {
    this.#commits.wroteLog();
  }

  reply(bytes: Uint8Array): readonly Answer[] {
    this.#replies.add(bytes);
    while (this.#encryptionReplies > 0 && this.#replies.take(1)) this.#encryptionReplies -= 1;

    const answers: Answer[] = [];
    for (let next = nextMessage(this.#replies); next; next = nextMessage(this.#replies)) {
      const answer = this.#takeReply(next.type, next.fields);
      if (answer !== null) answers.push(answer);
    }
    return answers;
  }

  #takeReply(type: string, fields: Fields): Answer | null {
    switch (type) {
      case 'D':
        this.#addRow(fields);
        return null;
      case 'C':
        return this.#complete(fields.text());
      case 's':
      case 'I':
        return this.#complete('');
      case 'E':
        return this.#fail(fields);
      case 'Z':
        return this.#becomeReady(String(fields.bytes(1)));
      case 'A':
        fields.integer(4);
        return {
          statement: null,
          text: `NOTIFY ${fields.text()} ${fields.text()}`.trim(),
          isError: false,
        };
      default:
        return null;
    }
  }

  #addRow(fields: Fields): void {
    this.#rowCount += 1;
    if (this.#rowCount > SHOWN_ROWS) return;
    const values = fields.values().map(literalOf);
    const shown = values.length > SHOWN_COLUMNS ? [...values.slice(0, SHOWN_COLUMNS), '…'] : values;
    this.#rows.push(values.length === 1 ? values[0]! : `(${shown.join(', ')})`);
  }

  #complete(tag: string): Answer | null {
    this.#commits.completed(tag, this.#pending[0]?.parts?.[this.#results.length]);
    const more = this.#rowCount > SHOWN_ROWS ? `, … (${this.#rowCount} rows)` : '';
    const withoutRows = tag === 'SELECT 0' ? 'no rows' : tag;
    this.#results.push(this.#rowCount === 0 ? withoutRows : `${this.#rows.join(', ')}${more}`);
    this.#rows = [];
    this.#rowCount = 0;
    return this.#pending[0]?.isSync === false
      ? this.#answer(this.#pending.shift()!.statement)
      : null;
  }

  #fail(fields: Fields): Answer | null {
    const parts = new Map<string, string>();
    for (let part = fields.text(); part !== ''; part = fields.text())
      parts.set(part[0]!, part.slice(1));
    this.#results.push(`${parts.get('S')} ${parts.get('C')}: ${parts.get('M')}`);
    this.#hasFailed = true;
    this.#commits.failed();

    // After a fatal error the server is never ready again.
    const [oldest] = this.#pending;
    if (oldest?.isSync && oldest.statement !== null && parts.get('S') === 'ERROR') return null;
    if (oldest?.isSync === false) this.#pending.shift();
    return this.#answer(oldest?.statement ?? null);
  }

  /** After an error the server has skipped all statements up to the Sync. */
  #becomeReady(status: string): Answer | null {
    this.#commits.ready(status === 'I');
    const sync = this.#pending.findIndex(({ isSync }) => isSync);
    const statement = this.#pending.splice(0, sync + 1).at(-1)?.statement ?? null;
    if (this.#pending.length === 0) this.#isInBlock = status !== 'I';
    return statement && this.#answer(statement);
  }

  #answer(statement: Statement | null): Answer {
    const answer = { statement, text: this.#results.join('; '), isError: this.#hasFailed };
    this.#rows = [];
    this.#rowCount = 0;
    this.#results = [];
    this.#hasFailed = false;
    return answer;
  }
}
