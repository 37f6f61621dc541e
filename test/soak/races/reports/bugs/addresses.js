// A network may forbid duplicate addresses, which the application checks and no index does.
// Two requests both pass the check and record one address. The fix takes an advisory lock.
// The report is https://github.com/netbox-community/netbox/issues/10282
import { flow, one, refuse, transaction } from '../scaffold/kit.js';

export const schema = `
  CREATE TABLE networks (id serial PRIMARY KEY, name text, no_duplicates boolean DEFAULT true);
  CREATE TABLE addresses (id serial PRIMARY KEY, network int REFERENCES networks, address inet);`;

const ADDRESS_LOCK = 1;

function app({ http, db, fixed }) {
  http.post('/networks', async ({ body: { name } }, res) => {
    res
      .status(201)
      .json(one(await db.query('INSERT INTO networks (name) VALUES ($1) RETURNING id', [name])));
  });
  http.post('/networks/:id/addresses', async ({ params: { id }, body: { address } }, res) => {
    await transaction(db, async (tx) => {
      if (fixed) await tx.query('SELECT pg_advisory_xact_lock($1)', [ADDRESS_LOCK]);
      const network = one(await tx.query('SELECT * FROM networks WHERE id = $1', [id]));
      const same = await tx.query('SELECT id FROM addresses WHERE network = $1 AND address = $2', [
        id,
        address,
      ]);
      if (network.no_duplicates && same.rowCount > 0) refuse(400, 'address in use');
      await tx.query('INSERT INTO addresses (network, address) VALUES ($1, $2)', [id, address]);
    });
    res.status(201).end();
  });
  http.get('/networks/:id/addresses', async ({ params: { id } }, res) => {
    res.json((await db.query('SELECT * FROM addresses WHERE network = $1 ORDER BY id', [id])).rows);
  });
}

export const hosts = { app };

export default flow(async ({ me, step }) => {
  const network = await step('create network', 'POST /networks', { name: me });
  if (!network) return;
  await step('add address', `POST /networks/${network.id}/addresses`, { address: '192.0.2.7' });
  await step('list addresses', `GET /networks/${network.id}/addresses`);
});
