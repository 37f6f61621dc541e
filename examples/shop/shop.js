/** Sells the seats of a concert in order, and charges for each. */
import express from 'express';
import pg from 'pg';

const pool = new pg.Pool({
  connectionString: process.env.DATABASE_URL,
  max: 3,
  connectionTimeoutMillis: 1000,
  query_timeout: 1000,
});
// Without these listeners, a broken connection would end the process.
pool.on('error', () => {});
pool.on('connect', (db) => db.on('error', () => {}));

async function sell(db, order) {
  const concert = await db.query("SELECT sold FROM concerts WHERE name = 'gala'");
  const seat = concert.rows[0].sold + 1;
  await db.query("UPDATE concerts SET sold = $1 WHERE name = 'gala'", [seat]);
  await db.query('INSERT INTO charges VALUES ($1, $2, 4200)', [order, seat]);
  return seat;
}

/** Runs `work` in a transaction, and tries again if that fails. */
async function transaction(work, attempts = 3) {
  const db = await pool.connect();
  try {
    await db.query('BEGIN');
    const result = await work(db);
    await db.query('COMMIT');
    db.release();
    return result;
  } catch (error) {
    db.release(error);
    if (attempts === 1) throw error;
    return await transaction(work, attempts - 1);
  }
}

const shop = express();

shop.post('/orders/:order', async ({ params }, response) => {
  response.json(await transaction((db) => sell(db, params.order)));
});

shop.get('/orders/:order/charges', async ({ params }, response) => {
  const { rows } = await pool.query('SELECT cents FROM charges WHERE order_id = $1', [
    params.order,
  ]);
  response.json(rows.map(({ cents }) => cents));
});

shop.use((error, _request, response, _next) => response.status(503).send(error.message));
shop.listen(80);
