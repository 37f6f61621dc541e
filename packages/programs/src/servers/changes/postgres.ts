/**
 * Reads changes from all databases of a PostgreSQL server. One connection keeps a snapshot of the
 * earlier moment, and only rows that a transaction has touched since are read. So the cost hardly
 * depends on the size of the tables, and triggers and cascades count.
 */
import { UserMistake } from '../../../../../sim/src/index.ts';
import type { Console } from '../console.ts';
import { SUPERUSER } from '../kinds/postgres.ts';
import type { ChangeReader, Reading, Row, RowChange } from './changes.ts';

const PROTOCOL_3 = 3 << 16;
const SETTINGS = ['statement_timeout', 'lock_timeout', 'idle_in_transaction_session_timeout'];

const DATABASES = 'SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate';
/** The earlier snapshot also lists tables that were dropped since, whose name is now a number. */
const IS_TABLE = `relkind = 'r' AND relpersistence <> 't' AND c.oid >= 16384
  AND c.oid::regclass::text <> c.oid::text`;
const BEGIN = `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY;
  SELECT pg_snapshot_xmin(pg_current_snapshot())::text::xid`;
/** The result changes when a table is created, dropped, truncated or given a column. */
const LAYOUT = `SELECT string_agg(concat_ws(' ', oid::regclass, relfilenode, relnatts), ',' ORDER BY oid)
  FROM pg_class c WHERE relkind = 'r' AND relpersistence <> 't' AND oid >= 16384`;
/** In the role of a replica, a session fires no triggers and checks no foreign keys. */
const UNDO_SETTINGS = `SET LOCAL session_replication_role = replica;
  SET LOCAL synchronous_commit = off; SET LOCAL lock_timeout = '100ms'`;
const nameOf = (oid: string): string =>
  `coalesce(pg_partition_root(${oid}), ${oid})::regclass::text`;
const TABLES = `SELECT json_build_object(
  'source', c.oid::regclass::text,
  'type', reltype::regtype::text,
  'name', ${nameOf('c.oid')},
  'key', (SELECT json_agg(attname) FROM pg_index JOIN pg_attribute ON attrelid = indrelid
    AND attnum = ANY (indkey) WHERE indrelid = c.oid AND indisprimary),
  'columns', (SELECT string_agg(quote_ident(attname), ',' ORDER BY attnum) FROM pg_attribute
    WHERE attrelid = c.oid AND attnum > 0 AND NOT attisdropped AND attgenerated = ''),
  'serials', (SELECT json_agg(attname) FROM pg_attribute LEFT JOIN pg_attrdef ON adrelid = attrelid
    AND adnum = attnum WHERE attrelid = c.oid
    AND (attidentity <> '' OR pg_get_expr(adbin, adrelid) LIKE 'nextval(%')),
  'references', (SELECT json_object_agg(attname, ${nameOf('confrelid')}) FROM pg_constraint
    JOIN pg_attribute ON attrelid = conrelid AND ARRAY[attnum] = conkey
    WHERE conrelid = c.oid AND contype = 'f'))
  FROM pg_class c WHERE ${IS_TABLE} ORDER BY c.oid`;

interface Table {
  readonly source: string;
  readonly type: string;
  readonly name: string;
  readonly key: readonly string[] | null;
  /** Lists the columns that an INSERT can set, as SQL. */
  readonly columns: string | null;
  readonly serials: readonly string[] | null;
  readonly references: Readonly<Record<string, string>> | null;
}

interface StoredRow {
  readonly ctid: string;
  /** This SQL literal keeps each value exactly, which JSON does not. */
  readonly literal: string;
  readonly row: Row;
}

function framed(type: string, body: Buffer): Buffer {
  const length = Buffer.alloc(4);
  length.writeUInt32BE(4 + body.length);
  return Buffer.concat([Buffer.from(type), length, body]);
}

class Session {
  readonly #console: Console;
  #isStarted = false;

  constructor(console: Console, database: string) {
    this.#console = console;
    const options = SETTINGS.map((name) => `${name}\x000\0`).join('');
    const body = Buffer.from(`....user\0${SUPERUSER}\0database\0${database}\0${options}\0`);
    body.writeUInt32BE(PROTOCOL_3);
    console.send(framed('', body));
  }

  /** Returns the first column of each row. */
  *query(sql: string): Reading<string[]> {
    if (!this.#isStarted) yield* this.#result();
    this.#isStarted = true;
    this.#console.send(framed('Q', Buffer.from(`${sql}\0`)));
    return yield* this.#result();
  }

  *#result(): Reading<string[]> {
    const console = this.#console;
    const { replies } = console;
    const values: string[] = [];
    const hasMessage = (): boolean =>
      replies.length > (replies.peek(5)?.readUInt32BE(1) ?? Infinity);
    let error: string | undefined;
    for (;;) {
      if (!hasMessage()) yield () => hasMessage() || console.isClosed;
      if (!hasMessage()) throw unreadable(error ?? 'it has closed the connection');
      const message = replies.take(1 + replies.peek(5)!.readUInt32BE(1))!;
      const type = String.fromCharCode(message[0]!);
      if (type === 'Z' && error !== undefined) throw unreadable(error);
      if (type === 'Z') return values;
      if (type === 'D') values.push(message.toString('utf8', 11));
      if (type === 'E') error = /\0M([^\0]*)/.exec(String(message))![1]!;
    }
  }
}

const unreadable = (why: string): UserMistake =>
  new UserMistake(`the tables of PostgreSQL cannot be read: ${why}`);

/** Uses a prepared statement, since planning for a hundred tables takes longer than reading. */
class TouchedRows {
  readonly session: Session;
  layout: string | undefined;
  #tables: readonly Table[] = [];

  constructor(session: Session) {
    this.session = session;
  }

  /** Returns the rows that were written since a transaction, or were ever locked or deleted. */
  *since(transaction: string): Reading<Map<string, { table: Table; rows: StoredRow[] }>> {
    const [layout] = yield* this.session.query(LAYOUT);
    if (layout !== this.layout) yield* this.#prepare();
    this.layout = layout;

    const found = new Map(
      this.#tables.map((table) => [table.source, { table, rows: [] as StoredRow[] }]),
    );
    if (found.size === 0) return found;
    for (const line of yield* this.session.query(`EXECUTE touched('${transaction}')`)) {
      const [at, ctid, literal, row] = JSON.parse(line) as [number, string, string, Row];
      found.get(this.#tables[at]!.source)!.rows.push({ ctid, literal, row });
    }
    return found;
  }

  *#prepare(): Reading<void> {
    this.#tables = (yield* this.session.query(TABLES)).map((line) => JSON.parse(line) as Table);
    if (this.#tables.length === 0) return;
    const parts = this.#tables.map(
      ({ source }, at) =>
        `SELECT json_build_array(${at}, ctid, quote_literal(ROW(r.*)::text), to_json(r.*))
          FROM ONLY ${source} r WHERE xmax <> '0' OR age(xmin) <= age($1)`,
    );
    yield* this.session.query(`DEALLOCATE ALL; SET plan_cache_mode = force_generic_plan;
      PREPARE touched(xid) AS ${parts.join(' UNION ALL ')}`);
  }
}

interface Database {
  readonly earlier: TouchedRows;
  readonly now: TouchedRows;
  /** This is the oldest transaction that the snapshot may not see, or empty without a snapshot. */
  transaction: string;
  /** These statements revert the latest changes. */
  undo: string[];
}

export class PostgresChanges implements ChangeReader {
  readonly #open: () => Console;
  readonly #server: Session;
  readonly #databases = new Map<string, Database>();

  constructor(open: () => Console) {
    this.#open = open;
    this.#server = new Session(open(), 'postgres');
  }

  *begin(): Reading<void> {
    for (const name of yield* this.#server.query(DATABASES)) {
      const connect = (): TouchedRows => new TouchedRows(new Session(this.#open(), name));
      if (!this.#databases.has(name))
        this.#databases.set(name, {
          earlier: connect(),
          now: connect(),
          transaction: '',
          undo: [],
        });
      const database = this.#databases.get(name)!;
      const sql = database.transaction === '' ? BEGIN : `COMMIT; ${BEGIN}`;
      database.transaction = (yield* database.earlier.session.query(sql))[0]!;
    }
  }

  *end(): Reading<readonly RowChange[]> {
    const changes: RowChange[] = [];
    for (const database of this.#databases.values()) {
      const { earlier, now, transaction } = database;
      const before = yield* earlier.since(transaction);
      yield* earlier.session.query('COMMIT');
      database.transaction = '';
      database.undo = [];
      for (const [source, { table, rows }] of yield* now.since(transaction)) {
        const old = before.get(source)?.rows ?? [];
        const [removed, added] = [without(old, rows), without(rows, old)];
        for (const change of pairRows(table, removed, added)) changes.push(change);
        database.undo.push(...undoStatements(table, removed, added));
      }
    }
    return changes;
  }

  *undo(): Reading<boolean> {
    const databases = [...this.#databases.values()];
    if (databases.some(({ earlier, now }) => earlier.layout !== now.layout)) return false;
    try {
      for (const { now, undo } of databases)
        if (undo.length > 0) yield* now.session.query([UNDO_SETTINGS, ...undo].join(';'));
      return true;
    } catch (error) {
      // For example, a transaction of the service may still lock one of the rows.
      if (error instanceof UserMistake) return false;
      throw error;
    }
  }
}

type Rows = readonly StoredRow[];

function without(rows: Rows, others: Rows): Rows {
  const counts = new Map<string, number>();
  for (const { literal } of others) counts.set(literal, (counts.get(literal) ?? 0) + 1);
  return rows.filter(
    ({ literal }) => counts.set(literal, (counts.get(literal) ?? 0) - 1).get(literal)! < 0,
  );
}

function undoStatements({ source, type, columns }: Table, removed: Rows, added: Rows): string[] {
  const places = added.map(({ ctid }) => `'${ctid}'`).join();
  const rows = removed.map(({ literal }) => `${literal}::${type}`).join();
  return [
    places && `DELETE FROM ONLY ${source} WHERE ctid IN (${places})`,
    rows &&
      `INSERT INTO ${source} (${columns}) OVERRIDING SYSTEM VALUE
        SELECT ${columns} FROM unnest(ARRAY[${rows}])`,
  ].filter(Boolean);
}

/** Without a primary key, rows are paired by likeness, which costs the square of their number. */
const MAX_PAIRED = 100;

function pairRows(table: Table, removed: Rows, added: Rows): RowChange[] {
  const { key, serials, references } = table;
  const name = table.name.replaceAll('"', '');
  const own = [...(key?.length === 1 ? key : []), ...(serials ?? [])].map((one) => [one, name]);
  const foreign = Object.entries(references ?? {}).map(([one, to]) => [
    one,
    to.replaceAll('"', ''),
  ]);
  const ids = Object.fromEntries([...own, ...foreign]) as RowChange['ids'];

  const keyOf = (row: Row, at: number): string =>
    JSON.stringify(key?.map((column) => row[column]) ?? at);
  const gone = new Map(removed.map(({ row }, at) => [keyOf(row, at), row]));
  const changes = added.map(({ row: after }): RowChange => {
    const id = key === null ? mostAlike(gone, after) : keyOf(after, 0);
    const before = gone.get(id) ?? null;
    gone.delete(id);
    return { table: name, before, after, ids };
  });
  return [
    ...changes,
    ...[...gone.values()].map((before) => ({ table: name, before, after: null, ids })),
  ];
}

function mostAlike(rows: ReadonlyMap<string, Row>, row: Row): string {
  if (rows.size > MAX_PAIRED) return '';
  const likeness = (other: Row): number =>
    Object.keys(row).filter((column) => row[column] === other[column]).length;
  return [...rows].sort(([, one], [, other]) => likeness(other) - likeness(one))[0]?.[0] ?? '';
}
