/** Transfers lock their accounts in the order in which they name them. */
import { operation } from 'seedraft/programs';
import { transaction } from '../transaction.js';

export default function transfer() {
  const [from, to] = Math.random() < 0.5 ? ['ann', 'bob'] : ['bob', 'ann'];
  return operation('transfer', { from, to }, () =>
    transaction('READ COMMITTED', async (db) => {
      for (const name of [from, to]) {
        const change = name === from ? -1 : 1;
        await db.query('UPDATE accounts SET money = money + $1 WHERE name = $2', [change, name]);
      }
    }),
  );
}
