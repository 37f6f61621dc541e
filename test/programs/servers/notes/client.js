/** Writes notes, and looks for those that were acknowledged. */
import { operation } from 'seedraft/programs';
import { pool } from '../transaction.js';

const acknowledged = [];

export function afterwards() {
  return operation('missing', async () => {
    const asked = [...acknowledged];
    const { rows } = await pool.query('SELECT id FROM notes');
    return asked.filter((id) => !rows.some((row) => row.id === id));
  });
}

export default async function write({ client, iteration }) {
  const id = `note-${client}-${iteration}`;
  await operation('write', id, async () => {
    await pool.query('INSERT INTO notes VALUES ($1)', [id]);
    acknowledged.push(id);
  });
  if (iteration % 4 === 0) await afterwards();
}
