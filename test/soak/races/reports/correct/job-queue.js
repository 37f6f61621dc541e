// Two workers lease jobs from a table. A job whose lease ends is taken again, and only its latest
// attempt can store a result. Which worker takes which job does not matter.
import { flow, loop, one, sleep } from '../scaffold/kit.js';

export const schema = `
  CREATE TABLE jobs (id bigserial PRIMARY KEY, payload jsonb, state text DEFAULT 'queued',
    attempts int DEFAULT 0, worker text, available_at timestamptz DEFAULT now(), result jsonb);`;

function app({ http, db }) {
  http.post('/jobs', async ({ body }, res) => {
    res
      .status(202)
      .json(one(await db.query('INSERT INTO jobs (payload) VALUES ($1) RETURNING id', [body])));
  });
  http.get('/jobs/:id', async ({ params: { id } }, res) => {
    res.json(one(await db.query('SELECT state, result FROM jobs WHERE id = $1', [id])));
  });
  http.delete('/jobs/:id', async ({ params: { id } }, res) => {
    res.json(one(await db.query('DELETE FROM jobs WHERE id = $1 RETURNING id', [id])));
  });
}

function worker({ db }) {
  const claim = `UPDATE jobs SET state = 'running', worker = $1, attempts = attempts + 1,
      available_at = now() + interval '5 minutes'
    WHERE id = (SELECT id FROM jobs WHERE state <> 'done' AND available_at <= now()
      ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED)
    RETURNING *`;
  const finish = "UPDATE jobs SET state = 'done', result = $3 WHERE id = $1 AND attempts = $2";
  void loop(async () => {
    const [job] = (await db.query(claim, [process.env.ROLE])).rows;
    if (!job) return false;
    await sleep(50); // This stands for the work.
    await db.query(finish, [job.id, job.attempts, { words: job.payload.text.split(' ').length }]);
    return true;
  });
}

export const hosts = { app, 'worker-a': worker, 'worker-b': worker };

export default flow(async ({ me, step, until }) => {
  const job = await step('submit', 'POST /jobs', { text: `An essay by ${me}` });
  if (!job) return;
  await until('get result', `GET /jobs/${job.id}`, ({ state }) => state === 'done');
  await step('remove', `DELETE /jobs/${job.id}`);
});
