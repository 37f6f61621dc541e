/** Moves money between two accounts, and checks whether any was lost. */
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';

const pool = new pg.Pool({
  host: 'postgres',
  user: 'postgres',
  max: 3,
  connectionTimeoutMillis: 3000,
  query_timeout: 3000,
});
pool.on('error', (error) => console.log(`idle: ${error.message}`));
// Without it, a connection that breaks between two queries ends the program.
pool.on('connect', (client) => client.on('error', () => {}));

await sleep(100);
await pool.query('create table accounts (name text primary key, money int, at timestamptz)');
await pool.query("insert into accounts values ('ann', 100, now()), ('bob', 100, now())");

async function move(money: number): Promise<void> {
  const client = await pool.connect();
  try {
    await client.query('begin');
    await client.query("update accounts set money = money - $1, at = now() where name = 'ann'", [
      money,
    ]);
    await client.query("update accounts set money = money + $1, at = now() where name = 'bob'", [
      money,
    ]);
    await client.query('commit');
    client.release();
  } catch (error) {
    client.release(true);
    throw error;
  }
}

let moved = 0;
for (let round = 0; round < 20; round += 1) {
  await move(1).then(
    () => {
      moved += 1;
    },
    (error) => console.log(error.message),
  );
  await sleep(100);
}
const { rows } = await pool.query('select name, money, at from accounts order by name');
console.log(`moved ${moved}:`, rows.map(({ name, money }) => `${name} ${money}`).join(', '));
console.log(rows[0].at.toISOString());
console.log('done');
