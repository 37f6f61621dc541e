// Two requests find no valid access token, and both spend the refresh token, which works once.
// One of them fails. With the fix, the callers in a process share one refresh for each user.
// The report is https://github.com/veryfront/veryfront-code/issues/2249
import { randomUUID } from 'node:crypto';
import { call, flow, one, refuse } from '../scaffold/kit.js';

export const schema = `
  CREATE TABLE connections (name text PRIMARY KEY, refresh_token text, access_token text,
    expires timestamptz DEFAULT 'epoch');`;

function app({ http, db, fixed }) {
  async function accessToken(name) {
    const stored = one(await db.query('SELECT * FROM connections WHERE name = $1', [name]));
    if (stored.expires.getTime() > Date.now()) return stored.access_token;
    const { access, refresh } = await call('POST http://provider/token', {
      refresh: stored.refresh_token,
    });
    const save = `UPDATE connections SET access_token = $2, refresh_token = $3,
      expires = now() + interval '1 hour' WHERE name = $1`;
    await db.query(save, [name, access, refresh]);
    return access;
  }
  const pending = new Map();
  function sharedToken(name) {
    if (!pending.has(name))
      pending.set(
        name,
        accessToken(name).finally(() => pending.delete(name)),
      );
    return pending.get(name);
  }
  http.post('/connections', async ({ body: { name, refresh } }, res) => {
    await db.query('INSERT INTO connections VALUES ($1, $2) ON CONFLICT DO NOTHING', [
      name,
      refresh,
    ]);
    res.end();
  });
  http.get('/connections/:name/events', async ({ params: { name } }, res) => {
    const token = await (fixed ? sharedToken(name) : accessToken(name));
    res.json(
      await call('GET http://provider/events', undefined, { authorization: `Bearer ${token}` }),
    );
  });
}

function provider({ http }) {
  const spent = new Set();
  http.post('/token', ({ body: { refresh } }, res) => {
    if (spent.has(refresh)) refuse(400, 'invalid_grant');
    spent.add(refresh);
    res.json({ access: randomUUID(), refresh: randomUUID() });
  });
  http.get('/events', (_req, res) => res.json([{ title: 'Lunch' }]));
}

export const hosts = { app, provider };

export default flow(async ({ me, step }) => {
  await step('connect calendar', 'POST /connections', { name: me, refresh: `grant-${me}` });
  await step('list events', `GET /connections/${me}/events`);
});
