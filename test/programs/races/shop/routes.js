// Each route has a race, unless `isFixed`. It gets `sql`, which returns the rows of a statement.
const { Redis } = process.env.REDIS ? await import('ioredis') : {};

const isFixed = process.env.FIXED === 'yes';
const lock = isFixed ? 'FOR UPDATE' : '';
const cache = process.env.REDIS && new Redis(process.env.REDIS);
const REFUSED = { status: 409 };

export const routes = {
  async deposit(sql, { account, amount }) {
    const [row] = await sql(`SELECT balance FROM accounts WHERE name = $1 ${lock}`, account);
    const balance = (row?.balance ?? 0) + amount;
    await sql(
      'UPDATE accounts SET balance = $2, changed = now() WHERE name = $1',
      account,
      balance,
    );
  },

  async signUp(sql, { email }) {
    if (isFixed) await sql('SELECT pg_advisory_xact_lock(hashtext($1))', email);
    const known = await sql('SELECT id FROM users WHERE email = $1', email);
    if (known.length > 0) return REFUSED;
    return (await sql('INSERT INTO users (email) VALUES ($1) RETURNING id', email))[0];
  },

  async openWard(sql, { ward }) {
    await sql("INSERT INTO doctors VALUES ($1, 'ann'), ($1, 'bob') ON CONFLICT DO NOTHING", ward);
  },
  async leave(sql, { ward, name }) {
    const onCall = await sql(`SELECT name FROM doctors WHERE ward = $1 AND on_call ${lock}`, ward);
    if (onCall.length < 2) return REFUSED;
    await sql('UPDATE doctors SET on_call = false WHERE ward = $1 AND name = $2', ward, name);
  },

  async sendLink(sql, { email }) {
    return (await sql('INSERT INTO tokens (email) VALUES ($1) RETURNING token', email))[0];
  },
  async logIn(sql, { token }) {
    const [row] = await sql(
      `SELECT email FROM tokens WHERE token = $1 AND used IS NULL ${lock}`,
      token,
    );
    if (row === undefined) return REFUSED;
    await sql('UPDATE tokens SET used = now() WHERE token = $1', token);
    return (await sql('INSERT INTO sessions (email) VALUES ($1) RETURNING id', row.email))[0];
  },

  async buy(sql, { item, buyer }) {
    // A user's own requests take turns, so that only two users can race.
    await sql('SELECT pg_advisory_xact_lock(hashtext($1))', buyer);
    const [{ stock }] = await sql(`SELECT stock FROM items WHERE name = $1 ${lock}`, item);
    if (stock === 0) return REFUSED;
    await sql('UPDATE items SET stock = stock - 1 WHERE name = $1', item);
    await sql('INSERT INTO sales (item, buyer) VALUES ($1, $2)', item, buyer);
  },

  async charge(sql, { key }) {
    await sql('SELECT pg_advisory_xact_lock(hashtext($1))', key);
    if (isFixed && (await sql('SELECT id FROM charges WHERE key = $1', key)).length > 0) return;
    await sql('INSERT INTO charges (key, cents) VALUES ($1, 500)', key);
  },

  async bill(sql, { buyer }) {
    if (isFixed) await sql('LOCK invoices IN EXCLUSIVE MODE');
    const [{ last }] = await sql('SELECT coalesce(max(number), 0) AS last FROM invoices');
    await sql('INSERT INTO invoices (number, buyer) VALUES ($1, $2)', last + 1, buyer);
  },

  async enqueue(sql, { queue }) {
    await sql('INSERT INTO jobs (queue) VALUES ($1), ($1)', queue);
  },
  /** Takes the oldest job, and gives the next one a second worker if it has skipped the first. */
  async work(sql, { queue }) {
    const skip = 'ORDER BY id FOR UPDATE SKIP LOCKED';
    const jobs = await sql(
      `SELECT id FROM jobs WHERE queue = $1 AND worker IS NULL ${skip}`,
      queue,
    );
    if (jobs.length > 0) await sql('UPDATE jobs SET worker = 1 WHERE id = $1', jobs[0].id);
  },

  async vote(_, { poll }) {
    if (isFixed) return void (await cache.hincrby(`poll:${poll}`, 'votes', 1));
    const votes = Number(await cache.hget(`poll:${poll}`, 'votes'));
    await cache.hset(`poll:${poll}`, 'votes', votes + 1);
  },

  async count(sql) {
    return (await sql('SELECT count(*) FROM users'))[0];
  },
};
