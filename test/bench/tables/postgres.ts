/** PostgreSQL with two standbys, either of which must have a commit before it is answered. */
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import path from 'node:path';
import { freePorts } from '../../node/free-ports.ts';
import { secondsOfTree } from '../campaigns/cpu-time.ts';
import { customerOf, OPENING_BALANCE } from './bank.ts';
import { CALLERS } from './members.ts';

interface Connection {
  connect(): Promise<void>;
  query(statement: string | { name: string; text: string; values: number[] }): Promise<unknown>;
  end(): Promise<void>;
}
const { Client } = createRequire(import.meta.url)('pg') as {
  Client: new (options: object) => Connection;
};

const INSTALLED = '/usr/lib/postgresql';
/** PostgreSQL gets as much cache as the default of `--state-cache`. */
const CACHE = '128MB';
type Transfer = (caller: number, accounts: { from: number; to: number }) => Promise<unknown>;

export const hasPostgres = (): boolean => existsSync(INSTALLED);

export async function startPostgres(folder: string, accounts: number) {
  const version = Math.max(...readdirSync(INSTALLED).map(Number));
  mkdirSync(folder);
  for (const open of [folder, path.dirname(folder)]) chmodSync(open, 0o777);
  const run = (program: string, ...args: string[]): void => {
    const command = [path.join(INSTALLED, `${version}`, 'bin', program), ...args];
    // It refuses to run as root.
    const [file, ...rest] =
      process.getuid?.() === 0 ? ['runuser', '-u', 'postgres', '--', ...command] : command;
    execFileSync(file!, rest, { cwd: folder, stdio: 'ignore' });
  };
  const port = await freePorts(3);
  const started: string[] = [];
  const start = (name: string): void => {
    const options = `-p ${port + started.length} -k ${folder} -h 127.0.0.1 -c shared_buffers=${CACHE}`;
    run('pg_ctl', '-D', name, '-l', `${name}.log`, '-w', '-o', options, 'start');
    started.push(name);
  };
  const stopServers = (): void => {
    for (const name of started.splice(0)) run('pg_ctl', '-D', name, '-m', 'immediate', 'stop');
  };
  process.once('exit', stopServers);

  run('initdb', '-D', 'primary', '-A', 'trust', '-U', 'postgres');
  start('primary');
  const connections = Array.from(
    { length: CALLERS },
    () => new Client({ host: '127.0.0.1', port, user: 'postgres' }),
  );
  await Promise.all(connections.map((one) => one.connect()));
  const admin = connections[0]!;
  await admin.query(
    'CREATE TABLE accounts (id int PRIMARY KEY, balance bigint NOT NULL CHECK (balance >= 0), owner text)',
  );
  async function openAccounts(from: number, before: number): Promise<void> {
    await admin.query(
      `INSERT INTO accounts SELECT n, ${OPENING_BALANCE}, 'owner ' || n FROM generate_series(${from}, ${before - 1}) n`,
    );
    await admin.query('VACUUM ANALYZE');
  }
  await openAccounts(0, accounts);
  await admin.query('CREATE TABLE customers (id int PRIMARY KEY, customer jsonb)');
  async function enrol(from: number, before: number): Promise<void> {
    await admin.query(
      `INSERT INTO customers SELECT n, '${JSON.stringify(customerOf(0))}'::jsonb || jsonb_build_object('name', 'customer ' || n) FROM generate_series(${from}, ${before - 1}) n`,
    );
    await admin.query('VACUUM ANALYZE');
  }
  for (const name of ['first', 'second']) {
    run(
      'pg_basebackup',
      '-h',
      '127.0.0.1',
      '-p',
      `${port}`,
      '-U',
      'postgres',
      '-D',
      name,
      '-R',
      '-c',
      'fast',
    );
    start(name);
  }
  await admin.query("ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (*)'");
  await admin.query('SELECT pg_reload_conf()');

  const prepared = (caller: number, name: string, text: string, ...values: number[]) =>
    connections[caller]!.query({ name, text, values });
  const transaction: Transfer = async (caller, { from, to }) => {
    const add = 'UPDATE accounts SET balance = balance + $2 WHERE id = $1';
    await connections[caller]!.query('BEGIN');
    await prepared(caller, 'read', 'SELECT balance FROM accounts WHERE id = $1 FOR UPDATE', from);
    await prepared(caller, 'add', add, from, -1);
    await prepared(caller, 'add', add, to, 1);
    await connections[caller]!.query('COMMIT');
  };
  const both =
    'UPDATE accounts SET balance = balance + CASE id WHEN $1 THEN -1 ELSE 1 END WHERE id IN ($1, $2)';
  const statement: Transfer = (caller, { from, to }) => prepared(caller, 'both', both, from, to);
  const balance = (caller: number, id: number) =>
    prepared(caller, 'balance', 'SELECT balance FROM accounts WHERE id = $1', id);
  const sumOfPage =
    'SELECT count(*), sum(balance) FROM (SELECT balance FROM accounts WHERE id >= $1 ORDER BY id LIMIT 2000) page';
  const page = (caller: number, from: number) => prepared(caller, 'page', sumOfPage, from);
  const sumOfNested =
    "SELECT count(*), sum((customer->'account'->'balance')::bigint) FROM (SELECT customer FROM customers WHERE id >= $1 ORDER BY id LIMIT 2000) page";
  const nestedPage = (caller: number, from: number) =>
    prepared(caller, 'nested', sumOfNested, from);

  const pidOf = (name: string): string =>
    readFileSync(path.join(folder, name, 'postmaster.pid'), 'utf8').split('\n')[0]!;
  const cpuSeconds = (): number =>
    started.reduce((sum, name) => sum + secondsOfTree(pidOf(name)), 0);

  async function stop(): Promise<void> {
    await Promise.all(connections.map((one) => one.end()));
    stopServers();
  }
  return {
    version,
    transaction,
    statement,
    balance,
    page,
    nestedPage,
    openAccounts,
    enrol,
    cpuSeconds,
    stop,
  };
}
