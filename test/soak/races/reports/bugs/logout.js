// A page view writes its session back to prolong it, and so restores one that a logout has just
// deleted. The fix writes only if the session still exists, in one command.
// The report is https://github.com/auth0/nextjs-auth0/pull/2590
import { randomUUID } from 'node:crypto';
import { flow, refuse } from '../scaffold/kit.js';

export const usesRedis = true;

function app({ http, cache, fixed }) {
  const keyOf = ({ headers }) => `session:${headers.cookie?.slice('sid='.length)}`;
  http.post('/login', async ({ body: { name } }, res) => {
    const id = randomUUID();
    await cache.set(`session:${id}`, JSON.stringify({ name }), 'EX', 3600);
    res.cookie('sid', id).end();
  });
  http.get('/profile', async (req, res) => {
    const session = (await cache.get(keyOf(req))) ?? refuse(401, 'logged out');
    if (fixed) await cache.set(keyOf(req), session, 'EX', 3600, 'XX');
    else await cache.set(keyOf(req), session, 'EX', 3600);
    res.json(JSON.parse(session));
  });
  http.post('/logout', async (req, res) => {
    await cache.del(keyOf(req));
    res.end();
  });
}

export const hosts = { app };

export default flow(async ({ me, step }) => {
  await step('log in', 'POST /login', { name: me });
  await step('view profile', 'GET /profile');
  await step('log out', 'POST /logout');
});
