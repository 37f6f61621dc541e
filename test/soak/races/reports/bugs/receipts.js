// The customer's request and the provider's webhook both find an order unpaid, so it gets two
// notes and two receipts. The fix is an expiring lock, whose loser leaves the work to the winner.
// The report is https://github.com/Automattic/woocommerce-payments/pull/3520
import { call, flow, one } from '../scaffold/kit.js';

export const usesRedis = true;
export const schema = `
  CREATE TABLE orders (id serial PRIMARY KEY, customer text, paid boolean DEFAULT false);
  CREATE TABLE notes (id serial PRIMARY KEY, order_id int REFERENCES orders, body text);`;

function app({ http, db, cache, fixed }) {
  async function markPaid(id) {
    if (fixed && !(await cache.set(`paying:${id}`, '1', 'EX', 300, 'NX'))) return;
    try {
      const order = one(await db.query('SELECT * FROM orders WHERE id = $1', [id]));
      if (order.paid) return;
      await db.query('UPDATE orders SET paid = true WHERE id = $1', [id]);
      await db.query("INSERT INTO notes (order_id, body) VALUES ($1, 'Payment received')", [id]);
      await call('POST http://mail/receipts', { to: order.customer, order: order.id });
    } finally {
      if (fixed) await cache.del(`paying:${id}`);
    }
  }
  http.post('/orders', async ({ body: { customer } }, res) => {
    res
      .status(201)
      .json(
        one(await db.query('INSERT INTO orders (customer) VALUES ($1) RETURNING id', [customer])),
      );
  });
  http.post('/orders/:id/pay', async ({ params: { id } }, res) => {
    await call(`PUT http://provider/payments/${id}`);
    await markPaid(id);
    res.end();
  });
  http.post('/webhooks/paid', async ({ body: { id } }, res) => {
    await markPaid(id);
    res.end();
  });
}

// The provider charges an order once, and sends its webhook a moment later.
function provider({ http }) {
  const charged = new Set();
  http.put('/payments/:id', ({ params: { id } }, res) => {
    if (!charged.has(id))
      setTimeout(() => call('POST /webhooks/paid', { id }).catch(console.error), 200);
    charged.add(id);
    res.end();
  });
}

function mail({ http }) {
  http.post('/receipts', (_req, res) => res.status(202).end());
}

export const hosts = { app, provider, mail };

export default flow(async ({ me, step }) => {
  const order = await step('order', 'POST /orders', { customer: me });
  if (order) await step('pay', `POST /orders/${order.id}/pay`);
});
