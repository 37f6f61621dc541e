/** `seedraft rows import`: sets the rows of a file in a table, a batch at a time. */
import { statSync } from 'node:fs';
import { parseJson } from 'seedraft/api';
import { type Client, SeedraftError } from 'seedraft/client';
import {
  assertStorable,
  encodeImport,
  fromJson,
  isKey,
  RejectedError,
  resultOf,
  sendUntilRun,
} from '#machine';
import { sanitizeLine } from '../../support/escape.ts';
import { EXIT, UsageError } from '../../support/exit-codes.ts';
import { didYouMean } from '../../support/nearest-names.ts';
import { readLines } from '../../support/read-lines.ts';
import type { CliCommand } from '../command.ts';
import { note } from '../output.ts';
import { addConnectOptions, type ConnectFlags, withClient } from '../shared/connect.ts';

/** The leader does nothing else during a batch, so it stays far below the limits of a command. */
const BATCH_ROWS = 250;
const BATCH_LENGTH = 256 * 1024;

interface FileRow {
  readonly line: number;
  /** Of its line. */
  readonly length: number;
  readonly entry: readonly [key: unknown, row: unknown];
}

/** A line that cannot be imported. */
class BadLine extends Error {
  readonly code: string;
  readonly line: number;

  constructor(code: string, line: number, message: string) {
    super(message);
    this.code = code;
    this.line = line;
  }
}

export function addRowsImport(rows: CliCommand): void {
  rows
    .command('import')
    .summary('set rows from JSON lines')
    .description(
      'Sets the rows of a file that has a line {"key":...,"row":...} for each, and replaces rows ' +
        'with the same keys. No handler runs, so nothing checks their shape. Requires the admin ' +
        'role. A file is checked before its first row is set. If the cluster rejects a row, the ' +
        'earlier ones stay, and the exit code is 1.',
    )
    .argument('<table>')
    .argument('<file>', 'JSON lines, or - for stdin')
    .use(addConnectOptions)
    .examples(['rows import accounts accounts.jsonl', 'what rows export has printed'])
    .runs(async (table: string, file: string, flags: ConnectFlags) => {
      const name = file === '-' ? 'standard input' : file;
      // A pipe can be read only once.
      if (file !== '-' && !isPipe(file)) for await (const _ of rowsIn(file, name));
      return withClient(flags, (client, timeout) =>
        new Import(client, table, timeout).run(file, name),
      );
    });
}

function isPipe(file: string): boolean {
  try {
    const found = statSync(file);
    return !found.isFile() && !found.isDirectory();
  } catch {
    return false;
  }
}

/** Throws UsageError. */
async function* rowsIn(file: string, name: string): AsyncGenerator<FileRow, undefined> {
  for await (const { number: line, text } of readLines(file, name)) {
    if (text.trim() === '') continue;
    let entry: FileRow['entry'];
    try {
      entry = entryOf(text);
    } catch (error) {
      throw new UsageError(
        `${name}:${line}: ${sanitizeLine((error as Error).message).replace(/\.?$/, '.')}`,
      );
    }
    yield { line, length: text.length, entry };
  }
}

const FORM = 'Write each row on one line, as {"key": "ada", "row": {"balance": 5}}';

function entryOf(text: string): FileRow['entry'] {
  const parsed = parseJson(text);
  if (!parsed.ok)
    throw new Error(parsed.code === 'NOT_JSON' ? `${parsed.message} ${FORM}` : parsed.message);
  const json = Object(parsed.value) as Record<string, unknown>;
  if (Object.keys(json).sort().join() !== 'key,row') {
    throw new Error(`The line must be an object with key and row, and nothing else. ${FORM}`);
  }

  const [key, row] = [fromJson(json.key, 'key'), fromJson(json.row, 'row')];
  if (!isKey(key)) throw new Error('The key must be a string, a number, or a list of those');
  // As deep as in a request.
  assertStorable([[[row]]], 'row');
  return [key, row];
}

class Import {
  readonly #client: Client;
  readonly #table: string;
  readonly #timeout: number;
  #rows = 0;
  #lastLine = 0;

  constructor(client: Client, table: string, timeout: number) {
    this.#client = client;
    this.#table = table;
    this.#timeout = timeout;
  }

  async run(file: string, name: string): ReturnType<Parameters<typeof withClient>[1]> {
    await this.#assertTable();
    const counts = (): object => ({ table: this.#table, rows: this.#rows });
    try {
      await this.#setAll(rowsIn(file, name));
      return { text: this.#areSet(` of ${sanitizeLine(this.#table)}`), json: counts() };
    } catch (error) {
      if (this.#rows > 0)
        note(
          `${this.#areSet('')}, up to line ${this.#lastLine}; importing them again does no harm.`,
        );
      if (!(error instanceof BadLine)) throw error;
      const { code, line, message } = error;
      note(`error: ${name}:${line}: ${sanitizeLine(message)}`);
      return {
        text: '',
        json: { ...counts(), error: { code, message, line } },
        code: EXIT.missing,
      };
    }
  }

  #areSet(of: string): string {
    return this.#rows === 1 ? `1 row${of} is set` : `${this.#rows} rows${of} are set`;
  }

  async #assertTable(): Promise<void> {
    const { rows } = await this.#client.status();
    if (rows === undefined) throw new UsageError('the machine of this cluster has no tables.');
    // Only the leader knows the tables for certain. This also tries the role.
    const rejection = await this.#send([]);
    if (rejection?.code !== 'INVALID_INPUT') return;
    const near = didYouMean(
      this.#table,
      rows.tables.map(({ name }) => name),
    );
    throw new UsageError(
      sanitizeLine(`there is no table ${this.#table}; ${rejection.details}.${near}`),
    );
  }

  async #setAll(rows: AsyncIterable<FileRow>): Promise<void> {
    let batch: FileRow[] = [];
    let length = 0;
    for await (const row of rows) {
      if (batch.length === BATCH_ROWS || length + row.length > BATCH_LENGTH) {
        await this.#set(batch);
        [batch, length] = [[], 0];
      }
      batch.push(row);
      length += row.length;
    }
    await this.#set(batch);
  }

  /** A batch that is rejected has changed nothing, so its halves lead to the row at fault. */
  async #set(batch: readonly FileRow[]): Promise<void> {
    if (batch.length === 0) return;
    const rejection = await this.#send(batch);
    if (rejection === null) {
      this.#rows += batch.length;
      this.#lastLine = batch.at(-1)!.line;
      return;
    }
    const { code, details = 'the cluster is busy' } = rejection;
    if (batch.length === 1 || code === 'TRY_AGAIN')
      throw new BadLine(code, batch[0]!.line, `${code}: ${details}`);
    const half = batch.length >> 1;
    await this.#set(batch.slice(0, half));
    await this.#set(batch.slice(half));
  }

  async #send(batch: readonly FileRow[]): Promise<Pick<RejectedError, 'code' | 'details'> | null> {
    const command = encodeImport({ table: this.#table, rows: batch.map(({ entry }) => entry) });
    try {
      const send = (left?: { timeout: number }): Promise<unknown> =>
        this.#client.command(command, left);
      resultOf('the import', await sendUntilRun(send, { timeout: this.#timeout }));
      return null;
    } catch (error) {
      if (error instanceof RejectedError) return error;
      const isTooLarge = error instanceof SeedraftError && error.code === 'ENTRY_TOO_LARGE';
      if (isTooLarge)
        return { code: error.code, details: 'the row does not fit into an entry of the log' };
      throw error;
    }
  }
}
