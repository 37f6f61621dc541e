// A job is queued inside the transaction that creates its event. A quick worker finds no event,
// and the job fails without notifying anybody. The fix queues it after the commit.
// The report is https://github.com/griffithlab/civic-server/pull/661
import { flow, loop, one, sleep, transaction } from '../scaffold/kit.js';

export const usesRedis = true;
export const schema = `
  CREATE TABLE comments (id serial PRIMARY KEY, content text);
  CREATE TABLE events (id serial PRIMARY KEY, comment_id int REFERENCES comments, mentioned text);
  CREATE TABLE notifications (event_id int PRIMARY KEY REFERENCES events, recipient text);`;

function app({ http, db, cache, fixed }) {
  http.post('/comments', async ({ body: { content, mention } }, res) => {
    const event = await transaction(db, async (tx) => {
      const comment = one(
        await tx.query('INSERT INTO comments (content) VALUES ($1) RETURNING id', [content]),
      );
      const insert = 'INSERT INTO events (comment_id, mentioned) VALUES ($1, $2) RETURNING id';
      const { id } = one(await tx.query(insert, [comment.id, mention]));
      if (!fixed) await cache.lpush('jobs', id);
      return id;
    });
    if (fixed) await cache.lpush('jobs', event);
    res.status(201).end();
  });
  http.get('/notifications/:name', async ({ params: { name } }, res) => {
    res.json(
      (await db.query('SELECT * FROM notifications WHERE recipient = $1 ORDER BY 1', [name])).rows,
    );
  });
}

function worker({ db, cache }) {
  void loop(async () => {
    const [, id] = await cache.brpop('jobs', 0);
    await sleep(30); // This stands for the time that a job framework takes to start a job.
    const { mentioned } = one(await db.query('SELECT * FROM events WHERE id = $1', [id]));
    await db.query('INSERT INTO notifications VALUES ($1, $2)', [id, mentioned]);
    return true;
  });
}

export const hosts = { app, worker };

export default flow(async ({ me, step, until }) => {
  await step('comment', 'POST /comments', { content: 'Please review this', mention: me });
  await until('get notified', `GET /notifications/${me}`, (list) => list.length > 0);
});
