/**
 * Tells from PostgreSQL's replies when it has committed. A command tag shows `COMMIT` and most
 * writes. A function that writes has the tag of a read, but its session writes the WAL.
 */
import type { SqlStatement } from './sql.ts';

const COMMIT_TAGS = /^(COMMIT|PREPARE TRANSACTION)\b/;
/** These are committed when the server is ready again outside of a block. */
const WRITE_TAGS = /^(INSERT|UPDATE|DELETE|MERGE|TRUNCATE|CALL|DO)\b/;

export class PostgresCommits {
  /** The `words` of statements that have written although their text does not show it. */
  readonly #writers: Set<string>;
  #isConfirmed = false;

  // Since the server was last ready:
  #hasWritten = false;
  #hasWrittenLog = false;
  #isUndone = false;
  #statements: SqlStatement[] = [];

  constructor(writers: Set<string>) {
    this.#writers = writers;
  }

  isWriter(words: string): boolean {
    return this.#writers.has(words);
  }

  /** Whether a commit has been confirmed since the last call. */
  take(): boolean {
    const isConfirmed = this.#isConfirmed;
    this.#isConfirmed = false;
    return isConfirmed;
  }

  wroteLog(): void {
    this.#hasWrittenLog = true;
  }

  /** `statement` is what the tag answers, if that is known. */
  completed(tag: string, statement: SqlStatement | undefined): void {
    if (COMMIT_TAGS.test(tag)) this.#isConfirmed = true;
    else if (tag === 'ROLLBACK') this.#isUndone = true;
    else if (WRITE_TAGS.test(tag) || statement?.effect === 'write') {
      this.#hasWritten = true;
      this.#isUndone = false;
    }
    if (statement !== undefined) this.#statements.push(statement);
  }

  failed(): void {
    this.#isUndone = true;
  }

  /** `isIdle`: outside of a transaction block. */
  ready(isIdle: boolean): void {
    const [only, ...others] = this.#statements;
    if (isIdle && !this.#isUndone && only !== undefined) {
      this.#isConfirmed ||= this.#hasWritten || this.#hasWrittenLog;
      // Of several statements, any may have been the one that wrote.
      if (this.#hasWrittenLog && others.length === 0 && only.effect === null)
        this.#writers.add(only.words);
    }
    this.#hasWritten = false;
    this.#hasWrittenLog = false;
    this.#isUndone = false;
    this.#statements = [];
  }
}
