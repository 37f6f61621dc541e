import { createHash } from 'node:crypto';
import { rmSync } from 'node:fs';
import path from 'node:path';
import Database from 'better-sqlite3';
import { z } from 'zod';

// The triggers keep a sum of the hashes of all rows, which is the digest of the state.
const SCHEMA = `
  CREATE TABLE accounts (
    name TEXT PRIMARY KEY,
    note TEXT NOT NULL,
    balance INTEGER NOT NULL CHECK (balance BETWEEN 0 AND 1e15)
  ) STRICT;
  CREATE TABLE digest (sum INTEGER NOT NULL);
  INSERT INTO digest VALUES (0);
  CREATE TRIGGER inserted AFTER INSERT ON accounts BEGIN ${count('+', 'NEW')} END;
  CREATE TRIGGER deleted AFTER DELETE ON accounts BEGIN ${count('-', 'OLD')} END;
  CREATE TRIGGER updated AFTER UPDATE ON accounts BEGIN ${count('-', 'OLD')} ${count('+', 'NEW')} END;`;

function count(sign, row) {
  const hash = `hash(${row}.name, ${row}.note, ${row}.balance)`;
  return `UPDATE digest SET sum = (sum ${sign} ${hash}) & ${2 ** 48 - 1};`;
}

const hash = (...row) => createHash('sha256').update(JSON.stringify(row)).digest().readUIntBE(0, 6);

// Every member runs these, so they must not use random(), the time, or LIMIT without ORDER BY.
const SQL = {
  open: 'INSERT INTO accounts VALUES (?, ?, 0) RETURNING balance',
  add: 'UPDATE accounts SET balance = balance + ? WHERE name = ? RETURNING balance',
  close: 'DELETE FROM accounts WHERE name = ? RETURNING balance',
  balance: 'SELECT balance FROM accounts WHERE name = ?',
  insert: 'INSERT INTO accounts VALUES (:name, :note, :balance)',
  digest: 'SELECT sum FROM digest',
  size: 'SELECT page_count * page_size AS bytes FROM pragma_page_count, pragma_page_size',
};

export default class Accounts {
  inputSchemas = {
    command: z.object({
      type: z.enum(['open', 'add', 'close']),
      name: z.string(),
      note: z.string().default(''),
      amount: z.int().default(0),
    }),
    query: z.object({ name: z.string() }),
  };

  #chunkRows;
  #file;
  #database;
  #statements;

  constructor(chunkRows = 500) {
    this.#chunkRows = chunkRows;
  }

  ownDirectory = {
    open: (directory) => {
      this.#file = path.join(directory, 'accounts.db');
      this.#create();
    },
    close: () => this.#database.close(),
  };

  #create() {
    const database = new Database(this.#file);
    this.#database = database;
    // The log of Raft is what survives a crash, so SQLite need not wait for the disk.
    database.exec('PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL');
    database.function('hash', { deterministic: true, varargs: true }, hash);
    database.exec(SCHEMA);
    const prepared = Object.entries(SQL).map(([name, sql]) => [name, database.prepare(sql)]);
    this.#statements = Object.fromEntries(prepared);
  }

  apply({ type, name, note, amount }) {
    if (type === 'open') return this.#run('open', name, note);
    return type === 'add' ? this.#run('add', amount, name) : this.#run('close', name);
  }

  query({ name }) {
    return this.#run('balance', name);
  }

  #run(statement, ...values) {
    try {
      // Unlike `get`, `all` runs a statement to its end, and so reports an error of the commit.
      const [row] = this.#statements[statement].all(...values);
      return row === undefined ? { error: 'NOT_FOUND' } : { balance: row.balance };
    } catch (error) {
      // A constraint fails on all members alike. A full disk does not, so it must stop this one.
      if (!error.code?.startsWith('SQLITE_CONSTRAINT')) throw error;
      return { error: error.code };
    }
  }

  // A second connection sees the rows as they were at its first read, while commands go on.
  *snapshot() {
    const reader = new Database(this.#file, { readonly: true });
    try {
      reader.exec('BEGIN');
      const page = reader.prepare(
        'SELECT rowid, * FROM accounts WHERE rowid > ? ORDER BY 1 LIMIT ?',
      );
      for (let rows = page.all(0, this.#chunkRows); rows.length > 0;) {
        yield rows.map(({ name, note, balance }) => ({ name, note, balance }));
        rows = page.all(rows.at(-1).rowid, this.#chunkRows);
      }
    } finally {
      // This also runs if the member abandons the snapshot.
      reader.close();
    }
  }

  *restore(chunks) {
    this.#empty();
    for (const rows of chunks) {
      this.#database.exec('BEGIN');
      for (const row of rows) this.#statements.insert.run(row);
      this.#database.exec('COMMIT');
      yield;
    }
  }

  // Deleting the rows of a large database would block the member for seconds.
  #empty() {
    this.#database.close();
    for (const suffix of ['', '-wal', '-shm']) rmSync(this.#file + suffix, { force: true });
    this.#create();
  }

  digest() {
    const { sum } = this.#statements.digest.get();
    return { hi: Math.floor(sum / 2 ** 32), lo: sum % 2 ** 32 };
  }

  size() {
    return this.#statements.size.get().bytes;
  }

  neverGrows(command) {
    return command.type === 'close';
  }
}
