/** A doctor may leave while another is on call. Two who leave at once write different rows. */
import { operation } from 'seedraft/programs';
import { pool, transaction } from '../transaction.js';

async function onCall(db) {
  return (await db.query('SELECT name FROM doctors WHERE on_call')).rowCount;
}

export default async function shift({ client }) {
  const name = client % 2 === 0 ? 'ann' : 'bob';
  await operation('leave', name, () =>
    transaction('REPEATABLE READ', async (db) => {
      if ((await onCall(db)) < 2) return false;
      await db.query('UPDATE doctors SET on_call = false WHERE name = $1', [name]);
      return true;
    }),
  );
  await operation('count', () => onCall(pool));
  await operation('return', name, async () => {
    await pool.query('UPDATE doctors SET on_call = true WHERE name = $1', [name]);
  });
}
