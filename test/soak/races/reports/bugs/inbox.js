// A deletion leaves a marker, in case it arrives before its post. If it comes between the check
// for that marker and the insert, the post stays. The fix checks and marks under the post's lock.
// The report is https://github.com/mastodon/mastodon/pull/9815
import { randomUUID } from 'node:crypto';
import { flow, sleep } from '../scaffold/kit.js';

export const usesRedis = true;
export const schema = 'CREATE TABLE posts (uri text PRIMARY KEY, author text, content text);';

const UNLOCK = "if redis.call('GET', KEYS[1]) == ARGV[1] then redis.call('DEL', KEYS[1]) end";

function app({ http, db, cache, fixed }) {
  async function locked(uri, work) {
    const owner = randomUUID();
    while (!(await cache.set(`lock:${uri}`, owner, 'EX', 900, 'NX'))) await sleep(50);
    await work().finally(() => cache.eval(UNLOCK, 1, `lock:${uri}`, owner));
  }
  async function create({ uri, author, content }) {
    if (!fixed && (await cache.exists(`gone:${uri}`))) return;
    await locked(uri, async () => {
      if (fixed && (await cache.exists(`gone:${uri}`))) return;
      const known = await db.query('SELECT uri FROM posts WHERE uri = $1', [uri]);
      if (known.rowCount === 0)
        await db.query('INSERT INTO posts VALUES ($1, $2, $3)', [uri, author, content]);
    });
  }
  async function remove({ uri }) {
    const mark = () => cache.set(`gone:${uri}`, '1', 'EX', 3600);
    await (fixed ? locked(uri, mark) : mark());
    await db.query('DELETE FROM posts WHERE uri = $1', [uri]);
  }
  http.post('/inbox', async ({ body }, res) => {
    await (body.type === 'Delete' ? remove(body) : create(body));
    res.status(202).end();
  });
  http.get('/timelines/:author', async ({ params: { author } }, res) => {
    res.json((await db.query('SELECT * FROM posts WHERE author = $1 ORDER BY uri', [author])).rows);
  });
}

export const hosts = { app };

export default flow(async ({ me, step }) => {
  const uri = `${me}/posts/1`;
  await step('deliver post', 'POST /inbox', { type: 'Create', uri, author: me, content: 'Hello' });
  await step('see post', `GET /timelines/${me}`);
  await step('deliver deletion', 'POST /inbox', { type: 'Delete', uri });
  await step('see empty timeline', `GET /timelines/${me}`);
});
