/**
 * Public reports of bugs in libraries for PostgreSQL and Redis. Each has a program that imports the
 * library as `library`. It exposes `problem` if it sees one, and `done` once all its work has
 * ended.
 */

export interface Report {
  /** `owner/repository#number` on GitHub. */
  readonly issue: string;
  readonly package: string;
  readonly versions: readonly [bug: string, fix: string];
  readonly isFixIncomplete?: true;
  /** Further packages to install. */
  readonly peers?: readonly string[];
  /** The source of its definition. The host is `db`. */
  readonly server: string;
  readonly instances?: number;
  readonly program: string;
  /** Default: random faults of the network and of processes. */
  readonly scenario?: object;
}

/** In the scope of every program. `repeat` starts work for 5 s, and waits until all has settled. */
export const PRELUDE = `
import { setTimeout as sleep } from 'node:timers/promises';
import { expose } from 'seedraft/programs';
const ignore = () => {};
async function repeat(pause, work) {
  const all = [];
  for (let round = 1; performance.now() < 5000; round += 1) {
    all.push(work(round).catch(ignore));
    await sleep(pause);
  }
  await Promise.all(all);
}
const done = () => expose('done', true);
// A program whose work hangs must not exit, and start afresh.
setInterval(ignore, 60000);`;

const POSTGRES_JS = { package: 'postgres', versions: ['3.4.9', '4.3.0'] } as const;
const postgresJs = (options: string): string => `
  import postgres from 'library';
  // The older version also throws from a timer when its socket is gone, which would come first.
  process.on('uncaughtException', ignore);
  const sql = postgres({ host: 'db', user: 'postgres', connect_timeout: 2, keep_alive: 1, backoff: () => 0.05, onnotice: ignore, ${options} });`;
const ioredis = (options: string): string => `
  import Redis from 'library';
  const redis = new Redis({ host: 'db', keepAlive: 1000, ${options} }).on('error', ignore);`;
const PG = ['pg@8.23.1'];

export const REPORTS: readonly Report[] = [
  {
    ...POSTGRES_JS,
    issue: 'porsager/postgres#1216',
    server: 'postgres()',
    program: `${postgresJs('max: 1, prepare: false')}
      while (!(await sql\`CREATE TABLE IF NOT EXISTS entries (id int, side text)\`.catch(ignore))) await sleep(100);
      repeat(600, (id) => sql.begin(async (tx) => {
        await tx\`INSERT INTO entries VALUES (\${id}, 'debit')\`;
        await sleep(800);
        await tx\`INSERT INTO entries VALUES (\${id}, 'credit')\`;
      }));
      await sleep(10000);
      const halves = await postgres({ host: 'db', user: 'postgres' })\`SELECT id FROM entries GROUP BY id HAVING count(*) = 1\`.catch(() => []);
      if (halves.length > 0) expose('problem', 'half of a transaction was committed');
      done();`,
  },
  {
    ...POSTGRES_JS,
    issue: 'porsager/postgres#1186',
    server: 'postgres()',
    program: `${postgresJs('max: 2, max_pipeline: 1')}
      const queries = [];
      while (performance.now() < 5000) {
        await sql.begin((tx) => {
          const own = [tx\`SELECT pg_sleep(0.2)\`, tx\`SELECT 1\`, tx\`SELECT 2\`, tx\`SELECT 3\`];
          queries.push(Promise.allSettled(own));
          return Promise.all(own);
        }).catch(() => sleep(100));
      }
      await Promise.all(queries);
      done();`,
  },
  {
    ...POSTGRES_JS,
    issue: 'porsager/postgres#1189',
    server: 'postgres()',
    scenario: { swarm: [] },
    program: `${postgresJs('max: 3, max_pipeline: 2')}
      await repeat(60, async () => {
        const work = Math.random() < 0.6 ? sql\`SELECT pg_sleep(0.3)\` : sql.begin((tx) => tx\`SELECT 1\`);
        await work.catch(({ code }) => code === 'UNSAFE_TRANSACTION' && expose('problem', code));
      });
      done();`,
  },
  {
    issue: 'brianc/node-postgres#1777',
    package: 'pg-pool',
    versions: ['2.0.4', '2.0.5'],
    peers: PG,
    server: 'postgres()',
    program: `
      import Pool from 'library';
      import pg from 'pg';
      class Client extends pg.Client {
        constructor(options) {
          super({ ...options, connectionTimeoutMillis: 1000 });
          this.on('error', ignore);
        }
      }
      const pool = new Pool({ host: 'db', user: 'postgres', max: 1, query_timeout: 1000, Client }).on('error', ignore);
      while (performance.now() < 5000) {
        await Promise.allSettled([1, 2, 3].map(() => pool.query('SELECT 1')));
        await sleep(100);
      }
      done();`,
  },
  {
    issue: 'knex/knex#4694',
    package: 'knex',
    versions: ['0.95.11', '0.95.12'],
    isFixIncomplete: true,
    peers: PG,
    server: 'postgres()',
    instances: 3,
    scenario: { swarm: [] },
    program: `
      import Knex from 'library';
      const knex = Knex({ client: 'pg', connection: { host: 'db', user: 'postgres' } });
      const migrationSource = { getMigrations: async () => [], getMigrationName: String, getMigration: ignore };
      while (!(await knex.migrate.latest({ migrationSource }).catch(ignore)) && performance.now() < 1000);
      const locks = await knex('knex_migrations_lock');
      if (locks.length > 1) expose('problem', 'the lock table has ' + locks.length + ' rows');
      done();`,
  },
  {
    issue: 'timgit/pg-boss#535',
    package: 'pg-boss',
    versions: ['10.3.3', '10.4.0'],
    server: 'postgres()',
    scenario: { swarm: [] },
    program: `
      import PgBoss from 'library';
      const boss = new PgBoss({ host: 'db', user: 'postgres', database: 'postgres' }).on('error', ignore);
      await boss.start();
      await boss.createQueue('sync', { policy: 'stately', retryLimit: 3 });
      await boss.work('sync', { batchSize: 2, pollingIntervalSeconds: 0.5 }, async () => {
        await sleep(300);
        if (performance.now() < 2000) throw new Error('try again');
      });
      await repeat(200, () => boss.send('sync', {}, { singletonKey: 'ann' }));
      while ((await boss.getQueueSize('sync')) > 0) await sleep(1000);
      done();`,
  },
  {
    issue: 'graphile/worker#178',
    package: 'graphile-worker',
    versions: ['0.11.0', '0.11.1'],
    isFixIncomplete: true,
    server: 'postgres()',
    program: `
      import worker from 'library';
      const logger = { scope: () => logger, error: ignore, warn: ignore, info: ignore, debug: ignore };
      const taskList = { report: (_, { withPgClient }) => withPgClient((db) => db.query('SELECT pg_sleep(0.3)')) };
      // Without a timeout, both versions wait for ever on a connection that has gone silent.
      const options = { connectionString: 'postgres://postgres@db?query_timeout=5000', taskList, logger, crontab: '', noHandleSignals: true };
      let runner;
      while (!(runner = await worker.run(options).catch(ignore))) await sleep(200);
      runner.promise.catch(ignore);
      done();
      await repeat(400, () => runner.addJob('report'));`,
  },
  {
    issue: 'redis/ioredis#1718',
    package: 'ioredis',
    versions: ['5.3.0', '5.3.1'],
    server: 'redis()',
    program: `${ioredis('maxRetriesPerRequest: null')}
      while (performance.now() < 5000) await redis.blpop('nothing', 0.2).catch(ignore);
      done();`,
  },
  {
    issue: 'redis/ioredis#2193',
    package: 'ioredis',
    versions: ['6.0.0', '6.2.0'],
    server: 'redis()',
    program: `${ioredis('autoResendUnfulfilledCommands: false')}
      while (performance.now() < 5000) await redis.blpop('nothing', 0.2).catch(() => sleep(100));
      done();`,
  },
  {
    issue: 'redis/ioredis#2187',
    package: 'ioredis',
    versions: ['6.0.0', '6.2.0'],
    server: 'redis()',
    scenario: { network: { drop: '10%' } },
    program: `${ioredis('commandTimeout: 200')}
      await redis.subscribe('news').catch(ignore);
      done();`,
  },
  {
    issue: 'taskforcesh/bullmq#4585',
    package: 'bullmq',
    versions: ['6.1.2', '6.9.0'],
    peers: ['ioredis@6.0.0'],
    server: "redis({ settings: { appendonly: true, appendfsync: 'always' } })",
    scenario: { swarm: [], faults: [{ at: '1s', crash: 'db-1', disk: 'kept', restart: '3s' }] },
    program: `
      import { Queue, Worker } from 'library';
      const connection = { host: 'db', keepAlive: 1000 };
      const queue = new Queue('mail', { connection }).on('error', ignore);
      new Worker('mail', async () => done(), { connection, drainDelay: 1 }).on('error', ignore);
      await sleep(5000);
      await queue.add('welcome', {});`,
  },
];
