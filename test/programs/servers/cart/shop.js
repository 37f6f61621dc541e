/** Loses an update among other reads, as with an ORM. */
import http from 'node:http';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: 'postgres://postgres@db' });
const columns = Array.from({ length: 60 }, (_, at) => `"Line"."quantity" AS "Line_${at}"`).join(
  ', ',
);

async function add(db) {
  const others = async () => {
    for (let count = 0; count < 6; count += 1) await db.query('SELECT id FROM setting');
  };
  await others();
  const { rows } = await db.query(
    `SELECT ${columns} FROM "public"."cart_line" "Line" WHERE id = 1`,
  );
  await others();
  await db.query('UPDATE cart_line SET quantity = $1', [rows[0].Line_0 + 1]);
  await others();
  return rows[0].Line_0 + 1;
}

http
  .createServer(async (_request, response) => {
    const db = await pool.connect();
    if (process.env.BLOCK) await db.query('BEGIN');
    const quantity = await add(db);
    if (process.env.BLOCK) await db.query('COMMIT');
    db.release();
    response.end(String(quantity));
  })
  .listen(80);
