// Completing a checkout locks its payment first, while the payment's webhook locks the checkout
// first, so the two can deadlock. With the fix, both begin with the checkout.
// The report is https://github.com/saleor/saleor/issues/14649
import { flow, one, transaction } from '../scaffold/kit.js';

export const schema = `
  CREATE TABLE checkouts (id serial PRIMARY KEY, customer text, completed boolean DEFAULT false);
  CREATE TABLE payments (checkout int PRIMARY KEY REFERENCES checkouts, cents int,
    state text DEFAULT 'new');`;

function app({ http, db, fixed }) {
  http.post('/checkouts', async ({ body: { customer, cents } }, res) => {
    const checkout = await transaction(db, async (tx) => {
      const { id } = one(
        await tx.query('INSERT INTO checkouts (customer) VALUES ($1) RETURNING id', [customer]),
      );
      await tx.query('INSERT INTO payments VALUES ($1, $2)', [id, cents]);
      return { id };
    });
    res.status(201).json(checkout);
  });
  http.post('/checkouts/:id/complete', async ({ params: { id } }, res) => {
    await transaction(db, async (tx) => {
      if (fixed) await tx.query('SELECT id FROM checkouts WHERE id = $1 FOR UPDATE', [id]);
      const { state } = one(
        await tx.query('SELECT * FROM payments WHERE checkout = $1 FOR UPDATE', [id]),
      );
      if (state === 'new')
        await tx.query("UPDATE payments SET state = 'pending' WHERE checkout = $1", [id]);
      await tx.query('UPDATE checkouts SET completed = true WHERE id = $1', [id]);
    });
    res.end();
  });
  http.post('/webhooks/captured', async ({ body: { id } }, res) => {
    await transaction(db, async (tx) => {
      const { completed } = one(
        await tx.query('SELECT * FROM checkouts WHERE id = $1 FOR UPDATE', [id]),
      );
      await tx.query("UPDATE payments SET state = 'captured' WHERE checkout = $1", [id]);
      if (!completed) await tx.query('UPDATE checkouts SET completed = true WHERE id = $1', [id]);
    });
    res.end();
  });
}

export const hosts = { app };

export default flow(async ({ me, step }) => {
  const checkout = await step('start checkout', 'POST /checkouts', { customer: me, cents: 4200 });
  if (!checkout) return;
  await step('complete', `POST /checkouts/${checkout.id}/complete`);
  await step('payment captured', 'POST /webhooks/captured', checkout);
});
