// A session is written once, at login. Later requests only prolong it, which cannot restore a
// deleted one. A request that was admitted before a logout may still finish.
import { promisify } from 'node:util';
import { RedisStore } from 'connect-redis';
import session from 'express-session';
import { createClient } from 'redis';
import { flow, one, refuse } from '../scaffold/kit.js';

export const usesRedis = true;
export const schema = `
  CREATE TABLE users (id serial PRIMARY KEY, name text UNIQUE, theme text DEFAULT 'light',
    logins int DEFAULT 1, last_login timestamptz DEFAULT now());`;

async function app({ http, db }) {
  const client = createClient({ url: 'redis://cache' }).on('error', console.error);
  await client.connect();
  http.use(
    session({
      store: new RedisStore({ client }),
      secret: 'for tests only',
      resave: false,
      saveUninitialized: false,
      rolling: true,
      cookie: { maxAge: 3_600_000 },
    }),
  );
  const userOf = (req) => req.session.user ?? refuse(401, 'logged out');
  http.post('/login', async (req, res) => {
    const upsert = `INSERT INTO users (name) VALUES ($1)
      ON CONFLICT (name) DO UPDATE SET logins = users.logins + 1, last_login = now() RETURNING id`;
    const { id } = one(await db.query(upsert, [req.body.name]));
    await promisify((done) => req.session.regenerate(done))();
    req.session.user = id;
    await promisify((done) => req.session.save(done))();
    res.json({ id });
  });
  http.patch('/profile', async (req, res) => {
    const update = 'UPDATE users SET theme = $2 WHERE id = $1 RETURNING theme';
    res.json(one(await db.query(update, [userOf(req), req.body.theme])));
  });
  http.get('/profile', async (req, res) => {
    res.json(one(await db.query('SELECT * FROM users WHERE id = $1', [userOf(req)])));
  });
  http.post('/logout', async (req, res) => {
    await promisify((done) => req.session.destroy(done))();
    res.clearCookie('connect.sid').end();
  });
}

export const hosts = { app };

export default flow(async ({ me, step }) => {
  await step('log in', 'POST /login', { name: me });
  await step('choose theme', 'PATCH /profile', { theme: 'dark' });
  await step('view profile', 'GET /profile');
  await step('log out', 'POST /logout');
});
