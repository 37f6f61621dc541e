/**
 * `node:sqlite` opens files, and reads the clock and randomness, without calling JavaScript. In a
 * run, a database must be in memory or in a class's own directory, and its functions ask the run.
 */
import { sealedIn, sealedRun } from './context.ts';
import { isInOwnDirectory } from './files.ts';
import { type Call, guard } from './guard.ts';
import { type Bag, builtinModule } from './host-objects.ts';

interface Statement {
  readonly sourceSQL: string;
  setReadBigInts(isOn: boolean): void;
  all(...values: unknown[]): Bag[];
}

interface Database {
  location(): string | null;
  /** Deno lacks it. */
  createTagStore?(): object;
  prepare(sql: string): Statement;
  function(name: string, options: object, compute: (...given: unknown[]) => unknown): void;
}

/** Each function of dates, with the position of its date. If that is missing, it means now. */
const DATES = {
  date: 0,
  time: 0,
  datetime: 0,
  julianday: 0,
  unixepoch: 0,
  timediff: 0,
  strftime: 1,
};
const KEYWORDS = { current_date: 'date', current_time: 'time', current_timestamp: 'datetime' };
const OPENS_FILE = /(^|;)\s*(attach|vacuum\b[^;]*\binto)\b/i;
const PURE_QUERY = /^\s*select\b(?!.*('now'|'subsec|current_|random|(date|time|day|epoch)\(\)))/is;

const databases = new WeakMap<object, Database>();
const withRunsFunctions = new WeakSet<Database>();
let scratch: Database;

/** Calls SQLite's own function, in a database where it is not replaced. */
function builtIn(name: string, values: readonly unknown[]): unknown {
  return sealedIn(undefined, () => {
    const statement = scratch.prepare(`SELECT ${name}(${values.map(() => '?')}) AS result`);
    statement.setReadBigInts(true);
    return statement.all(...values)[0]!.result;
  });
}

function dated(name: string, at: number, given: readonly unknown[]): unknown {
  const lacksDate = at === given.length || /^subsec(ond)?$/i.test(String(given[at]));
  const values = (lacksDate ? given.toSpliced(at, 0, 'now') : given).map((value) => {
    const now = /^now$/i.test(String(value)) ? sealedRun()?.now(`SQLite's ${name}`) : undefined;
    return now === undefined ? value : builtIn('datetime', [now / 1000, 'unixepoch', 'subsec']);
  });
  return builtIn(name, values);
}

function randomBytes(name: string, size: number): Uint8Array {
  const byte = (): number | undefined => sealedRun()?.random(`SQLite's ${name}`);
  if (byte() === undefined) return builtIn('randomblob', [size]) as Uint8Array;
  return Uint8Array.from({ length: Math.max(1, size) }, () => byte()! * 256);
}

function useRunsFunctions(database: Database): void {
  if (withRunsFunctions.has(database)) return;
  withRunsFunctions.add(database);
  const own = database.prepare('SELECT name FROM pragma_function_list WHERE NOT builtin').all();
  const replace = (name: string, deterministic: boolean, compute: (all: unknown[]) => unknown) => {
    const options = { deterministic, varargs: true, useBigIntArguments: true };
    if (!own.some((one) => one.name === name))
      database.function(name, options, (...values) => compute(values));
  };
  for (const [name, at] of Object.entries(DATES))
    replace(name, true, (all) => dated(name, at, all));
  for (const [name, as] of Object.entries(KEYWORDS)) replace(name, false, () => dated(as, 0, []));
  replace('random', false, () => new DataView(randomBytes('random', 8).buffer).getBigInt64(0));
  replace('randomblob', false, ([size]) => randomBytes('randomblob', Number(size)));
}

const isOwnFile = (call: Call, file: unknown): boolean =>
  !file || file === ':memory:' || isInOwnDirectory(call.run, file);

function mayExecute(call: Call, database: Database | undefined, sql: string): boolean {
  // The statement was prepared before the guards were set.
  if (database === undefined) return PURE_QUERY.test(sql);
  if (!isOwnFile(call, database.location())) return false;
  useRunsFunctions(database);
  return call.run.directories.size > 0 || !OPENS_FILE.test(sql);
}

export function guardSqlite(): void {
  const sqlite = builtinModule('node:sqlite');
  if (sqlite === undefined) return;
  scratch = new (sqlite.DatabaseSync as new (path: string) => Database)(':memory:');
  const methodsOf = (name: string): Bag => (sqlite[name] as { prototype: Bag }).prototype;
  const [ofDatabase, ofStatement] = [methodsOf('DatabaseSync'), methodsOf('StatementSync')];
  const bySql = (call: Call) => mayExecute(call, call.self as Database, String(call.given[0]));
  const byStatement = (call: Call): boolean =>
    mayExecute(call, databases.get(call.self as object), (call.self as Statement).sourceSQL);

  guard(ofDatabase, 'exec', 'sqlite.exec', bySql);
  guard(ofDatabase, 'prepare', 'sqlite.prepare', bySql, (statement, database) =>
    databases.set(statement as object, database as Database),
  );
  guard(ofDatabase, 'applyChangeset', 'sqlite.applyChangeset', bySql);
  const ofTags = Object.getPrototypeOf(scratch.createTagStore?.() ?? { __proto__: {} }) as Bag;
  const byTag = (call: Call): boolean =>
    mayExecute(call, (call.self as { db: Database }).db, String(call.given[0]));
  for (const name of ['all', 'get', 'iterate', 'run']) {
    guard(ofStatement, name, `sqlite.${name}`, byStatement);
    guard(ofTags, name, `sqlite.${name}`, byTag);
  }
  for (const name of ['Database', 'DatabaseSync'])
    guard(sqlite, name, `sqlite.${name}`, (call) => isOwnFile(call, call.given[0]));
  guard(sqlite, 'backup', 'sqlite.backup');
}
