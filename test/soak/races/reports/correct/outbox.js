// An order and its event are committed together. Two relays deliver events in batches, at least
// once and in any order, and the warehouse keeps the highest version of each order.
import { call, flow, loop, one, transaction } from '../scaffold/kit.js';

export const schema = `
  CREATE TABLE orders (id serial PRIMARY KEY, customer text, state text DEFAULT 'placed', version int DEFAULT 1);
  CREATE TABLE outbox (id bigserial PRIMARY KEY, payload jsonb, sent_at timestamptz);
  CREATE TABLE shipments (order_id int PRIMARY KEY, state text, version int);`;

function app({ http, db }) {
  const change = (sql, values) =>
    transaction(db, async (tx) => {
      const order = one(await tx.query(sql, values));
      await tx.query('INSERT INTO outbox (payload) VALUES ($1)', [order]);
      return order;
    });
  http.post('/orders', async ({ body: { customer } }, res) => {
    res
      .status(201)
      .json(await change('INSERT INTO orders (customer) VALUES ($1) RETURNING *', [customer]));
  });
  http.post('/orders/:id/confirm', async ({ params: { id } }, res) => {
    const confirm = `UPDATE orders SET state = 'confirmed', version = version + 1
      WHERE id = $1 AND state = 'placed' RETURNING *`;
    res.json(await change(confirm, [id]));
  });
}

function relay({ db }) {
  const batch =
    'SELECT * FROM outbox WHERE sent_at IS NULL ORDER BY id LIMIT 20 FOR UPDATE SKIP LOCKED';
  void loop(() =>
    transaction(db, async (tx) => {
      const { rows } = await tx.query(batch);
      if (rows.length === 0) return false;
      await call(
        'POST http://warehouse/events',
        rows.map(({ payload }) => payload),
      );
      await tx.query('UPDATE outbox SET sent_at = now() WHERE id = ANY($1)', [
        rows.map(({ id }) => id),
      ]);
      return true;
    }),
  );
}

function warehouse({ http, db }) {
  http.post('/events', async ({ body }, res) => {
    const upsert = `INSERT INTO shipments VALUES ($1, $2, $3) ON CONFLICT (order_id) DO UPDATE
      SET state = excluded.state, version = excluded.version WHERE shipments.version < excluded.version`;
    for (const { id, state, version } of body) await db.query(upsert, [id, state, version]);
    res.end();
  });
  http.get('/shipments/:id', async ({ params: { id } }, res) => {
    res.json(
      (await db.query('SELECT state FROM shipments WHERE order_id = $1', [id])).rows[0] ?? {},
    );
  });
}

export const hosts = { app, warehouse, 'relay-a': relay, 'relay-b': relay };

export default flow(async ({ me, step, until }) => {
  const order = await step('order', 'POST /orders', { customer: me });
  if (!order) return;
  await step('confirm', `POST /orders/${order.id}/confirm`);
  await until(
    'track',
    `GET http://warehouse/shipments/${order.id}`,
    ({ state }) => state === 'confirmed',
  );
});
