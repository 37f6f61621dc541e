/** `seedraft rows import`: sets the rows of a file in a table, a batch at a time. */
import { statSync } from 'node:fs';
import { didYouMean } from '../../../../basics/src/index.ts';
import { type Client, SeedraftError } from '../../../../client/src/index.ts';
import type { KvResult } from '../../../../kv/src/index.ts';
import {
  encodeImport,
  RejectedError,
  resultOf,
  sendUntilRun,
} from '../../../../machine/src/index.ts';
import { EXIT, sanitizeLine, UsageError } from '../../../../support/src/index.ts';
import type { CliCommand } from '../command.ts';
import { note } from '../output.ts';
import { addConnectOptions, type ConnectFlags, withClient } from '../shared/connect.ts';
import { type FileRow, rowsIn } from './rows-file.ts';

/** The leader does nothing else during a batch, so it stays far below the limits of a command. */
const BATCH_ROWS = 250;
const BATCH_LENGTH = 256 * 1024;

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
        'earlier ones stay, and the exit code is 1. For a namespace of the key-value store, each ' +
        'line is {"key":...,"value":...}, and may have a "ttl" in ms.',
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

class Import {
  readonly #client: Client;
  readonly #table: string;
  readonly #timeout: number;
  /** The number of rows that are set. */
  #rows = 0;
  #lastLine = 0;
  #hasKeys = false;

  constructor(client: Client, table: string, timeout: number) {
    this.#client = client;
    this.#table = table;
    this.#timeout = timeout;
  }

  async run(file: string, name: string): ReturnType<Parameters<typeof withClient>[1]> {
    await this.#assertTable();
    const counts = (): object => ({ table: this.#table, rows: this.#rows });
    try {
      await this.#setAll(rowsIn(file, name, this.#hasKeys));
      if (this.#rows === 0) {
        const store = this.#hasKeys
          ? ' This cluster runs the key-value store, which has no tables.'
          : '';
        throw new UsageError(
          `nothing was imported: ${name} is empty. Check the command that has written it.${store}`,
        );
      }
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
    const { rows, machine } = await this.#client.status();
    this.#hasKeys = machine === undefined && (await this.#answersAsKeys());
    if (this.#hasKeys) return;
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

  /**
   * Whether the cluster runs the built-in key-value store. This tries a read-only query of that
   * store, since a member's status does not tell it apart from a user's state machine class.
   */
  async #answersAsKeys(): Promise<boolean> {
    const answer = await this.#client.query(['count', this.#table]).catch(() => null);
    return (answer as KvResult | null)?.status === 'counted';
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

  async #put(batch: readonly FileRow[]): Promise<Pick<RejectedError, 'code' | 'details'> | null> {
    const puts = batch.map(({ entry: [key, value], ttl }) => [
      'put',
      this.#table,
      key,
      value,
      { anyType: true, ...(ttl !== undefined && { ttl }) },
    ]);
    const answer = (await this.#client.command(['transact', [], puts])) as KvResult;
    const results = answer.status === 'done' ? answer.results : [answer];
    const refusal = results.find((result) => result.status === 'refused');
    return refusal ? { code: refusal.code, details: refusal.reason } : null;
  }

  async #send(batch: readonly FileRow[]): Promise<Pick<RejectedError, 'code' | 'details'> | null> {
    try {
      if (this.#hasKeys) return await this.#put(batch);
      const command = encodeImport({ table: this.#table, rows: batch.map(({ entry }) => entry) });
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
