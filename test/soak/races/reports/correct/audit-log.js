// A change and its audit entry are written together under the row's lock, so each entry starts
// where the previous change ended. Views are logged too, and their place in the log is free.
import { randomUUID } from 'node:crypto';
import { flow, one, transaction } from '../scaffold/kit.js';

export const schema = `
  CREATE TABLE customers (id serial PRIMARY KEY, profile jsonb, version int DEFAULT 1);
  CREATE TABLE audit (id bigserial PRIMARY KEY, request_id uuid, customer int, action text,
    old_value jsonb, new_value jsonb, logged_at timestamptz DEFAULT clock_timestamp());`;

function audit(db, id, action, before = null, after = null) {
  const insert = `INSERT INTO audit (request_id, customer, action, old_value, new_value)
    VALUES ($1, $2, $3, $4, $5)`;
  return db.query(insert, [randomUUID(), id, action, before, after]);
}

function app({ http, db }) {
  http.post('/customers', async ({ body }, res) => {
    const customer = await transaction(db, async (tx) => {
      const created = one(
        await tx.query('INSERT INTO customers (profile) VALUES ($1) RETURNING *', [body]),
      );
      await audit(tx, created.id, 'create', null, body);
      return created;
    });
    res.status(201).json(customer);
  });
  http.patch('/customers/:id', async ({ params: { id }, body }, res) => {
    await transaction(db, async (tx) => {
      const { profile } = one(
        await tx.query('SELECT profile FROM customers WHERE id = $1 FOR UPDATE', [id]),
      );
      const changed = { ...profile, ...body };
      await tx.query('UPDATE customers SET profile = $2, version = version + 1 WHERE id = $1', [
        id,
        changed,
      ]);
      await audit(tx, id, 'update', profile, changed);
    });
    res.end();
  });
  http.get('/customers/:id', async ({ params: { id } }, res) => {
    const customer = one(await db.query('SELECT * FROM customers WHERE id = $1', [id]));
    await audit(db, id, 'view');
    res.json(customer);
  });
  http.get('/customers/:id/audit', async ({ params: { id } }, res) => {
    res.json((await db.query('SELECT * FROM audit WHERE customer = $1 ORDER BY id', [id])).rows);
  });
}

export const hosts = { app };

export default flow(async ({ me, step }) => {
  const customer = await step('create', 'POST /customers', { name: me, plan: 'free' });
  if (!customer) return;
  await step('upgrade', `PATCH /customers/${customer.id}`, { plan: 'team' });
  await step('set city', `PATCH /customers/${customer.id}`, { city: 'Lyon' });
  await step('view', `GET /customers/${customer.id}`);
  await step('read log', `GET /customers/${customer.id}/audit`);
});
