// Two checkouts both see enough stock, and together they sell more than there is.
// The fix locks the order and its product before the check.
// The report is https://github.com/openfoodfoundation/openfoodnetwork/issues/4018
import { flow, one, refuse, transaction } from '../scaffold/kit.js';

export const schema = `
  CREATE TABLE products (sku text PRIMARY KEY, stock int NOT NULL);
  CREATE TABLE orders (id serial PRIMARY KEY, customer text, sku text REFERENCES products,
    quantity int, state text DEFAULT 'cart');`;

function app({ http, db, fixed }) {
  http.post('/products', async ({ body: { sku, stock } }, res) => {
    await db.query('INSERT INTO products VALUES ($1, $2) ON CONFLICT DO NOTHING', [sku, stock]);
    res.end();
  });
  http.post('/orders', async ({ body: { customer, sku, quantity } }, res) => {
    const insert = `INSERT INTO orders (customer, sku, quantity)
      SELECT $1::text, sku, $3::int FROM products WHERE sku = $2 RETURNING id`;
    res.status(201).json(one(await db.query(insert, [customer, sku, quantity])));
  });
  http.post('/orders/:id/checkout', async ({ params: { id } }, res) => {
    const lock = fixed ? ' FOR UPDATE' : '';
    await transaction(db, async (tx) => {
      const { sku, quantity, state } = one(
        await tx.query(`SELECT * FROM orders WHERE id = $1${lock}`, [id]),
      );
      if (state !== 'cart') refuse(409, 'already placed');
      const { stock } = one(
        await tx.query(`SELECT stock FROM products WHERE sku = $1${lock}`, [sku]),
      );
      if (stock < quantity) refuse(409, 'out of stock');
      await tx.query('UPDATE products SET stock = stock - $2 WHERE sku = $1', [sku, quantity]);
      await tx.query("UPDATE orders SET state = 'placed' WHERE id = $1", [id]);
    });
    res.end();
  });
}

export const hosts = { app };

export default flow(async ({ me, iteration, step }) => {
  const sku = `honey-${iteration}`;
  await step('list product', 'POST /products', { sku, stock: 5 });
  const order = await step('fill cart', 'POST /orders', { customer: me, sku, quantity: 3 });
  if (order) await step('check out', `POST /orders/${order.id}/checkout`);
});
