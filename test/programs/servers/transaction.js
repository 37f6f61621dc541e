/** Transactions of a simulated client, each on its one connection to the host `db`. */
import pg from 'pg';

const timeouts = { connectionTimeoutMillis: 2500, query_timeout: 2500 };
export const pool = new pg.Pool({ host: 'db', user: 'postgres', max: 1, ...timeouts });
pool.on('error', () => {});
pool.on('connect', (db) => db.on('error', () => {}));

export async function transaction(level, work) {
  const db = await pool.connect();
  try {
    await db.query(`BEGIN ISOLATION LEVEL ${level}`);
    const result = await work(db);
    await db.query('COMMIT');
    db.release();
    return result;
  } catch (error) {
    // An error of SQL leaves the connection usable.
    const isUsable = error.severity === 'ERROR' && (await db.query('ROLLBACK').catch(() => null));
    db.release(!isUsable);
    throw error;
  }
}
