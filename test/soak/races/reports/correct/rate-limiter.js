// Each user may make three requests in a minute. The library counts in one atomic Redis script,
// so no order of requests lets a fourth through.
import { RateLimiterRedis } from 'rate-limiter-flexible';
import { flow, one } from '../scaffold/kit.js';

export const usesRedis = true;
export const schema = `
  CREATE TABLE messages (id serial PRIMARY KEY, sender text, content text, sent_at timestamptz DEFAULT now());`;

async function app({ http, db, cache }) {
  await cache.connect();
  const limiter = new RateLimiterRedis({ storeClient: cache, points: 3, duration: 60 });
  http.use('/users/:name', async ({ params: { name } }, res, next) => {
    try {
      res.set('RateLimit-Remaining', String((await limiter.consume(name)).remainingPoints));
    } catch (refusal) {
      if (refusal instanceof Error) throw refusal;
      return res
        .status(429)
        .set('Retry-After', String(Math.ceil(refusal.msBeforeNext / 1000)))
        .end();
    }
    next();
  });
  http.post('/users/:name/messages', async ({ params: { name }, body: { content } }, res) => {
    const insert = 'INSERT INTO messages (sender, content) VALUES ($1, $2) RETURNING *';
    res.status(201).json(one(await db.query(insert, [name, content])));
  });
  http.get('/users/:name/messages', async ({ params: { name } }, res) => {
    res.json((await db.query('SELECT * FROM messages WHERE sender = $1 ORDER BY id', [name])).rows);
  });
}

export const hosts = { app };

export default flow(async ({ me, step }) => {
  await step('send', `POST /users/${me}/messages`, { content: 'Hello' });
  await step('send another', `POST /users/${me}/messages`, { content: 'See you at noon' });
  await step('list', `GET /users/${me}/messages`);
});
