// A wallet sums its ledger and appends to it in a serializable transaction. PostgreSQL aborts one
// of two that conflict, and the service repeats it after a random pause, so none is overdrawn.
import { flow, one, refuse, sleep, transaction } from '../scaffold/kit.js';

export const schema = `
  CREATE TABLE ledger (id bigserial PRIMARY KEY, wallet text, cents int, balance_after int,
    booked_at timestamptz DEFAULT now());
  CREATE INDEX ON ledger (wallet);`;

const BALANCE = 'SELECT coalesce(sum(cents), 0)::int AS balance FROM ledger WHERE wallet = $1';

async function serializable(db, work) {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await transaction(db, work, 'BEGIN ISOLATION LEVEL SERIALIZABLE');
    } catch (error) {
      if (!['40001', '40P01'].includes(error.code) || attempt === 10) throw error;
      await sleep(Math.random() * 10 * 2 ** attempt);
    }
  }
}

function app({ http, db }) {
  http.post('/wallets/:name/entries', async ({ params: { name }, body: { cents } }, res) => {
    const entry = await serializable(db, async (tx) => {
      const { balance } = one(await tx.query(BALANCE, [name]));
      if (balance + cents < 0) refuse(422, 'not enough money');
      const insert =
        'INSERT INTO ledger (wallet, cents, balance_after) VALUES ($1, $2, $3) RETURNING *';
      return one(await tx.query(insert, [name, cents, balance + cents]));
    });
    res.status(201).json(entry);
  });
  http.get('/wallets/:name', async ({ params: { name } }, res) =>
    res.json(one(await db.query(BALANCE, [name]))),
  );
}

export const hosts = { app };

export default flow(async ({ me, step }) => {
  await step('deposit', `POST /wallets/${me}/entries`, { cents: 10_000 });
  await step('withdraw', `POST /wallets/${me}/entries`, { cents: -6000 });
  await step('view balance', `GET /wallets/${me}`);
});
