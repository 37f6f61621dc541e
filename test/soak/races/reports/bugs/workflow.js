// The last child of a workflow finishes its parent. If two end together, each sees the other as
// open, and the parent waits forever. The fix records each outcome under the parent's lock.
// The report is https://github.com/durable-workflow/workflow/issues/493
import { flow, loop, one, sleep, transaction } from '../scaffold/kit.js';

export const usesRedis = true;
export const schema = `
  CREATE TABLE workflows (id serial PRIMARY KEY, name text, done boolean DEFAULT false);
  CREATE TABLE children (id serial PRIMARY KEY, parent int REFERENCES workflows, pages int,
    done boolean DEFAULT false);`;

function app({ http, db, cache }) {
  http.post('/workflows', async ({ body: { name, pages } }, res) => {
    const { rows } = await transaction(db, async (tx) => {
      const { id } = one(
        await tx.query('INSERT INTO workflows (name) VALUES ($1) RETURNING id', [name]),
      );
      const insert =
        'INSERT INTO children (parent, pages) SELECT $1::int, unnest($2::int[]) RETURNING *';
      return tx.query(insert, [id, pages]);
    });
    await cache.lpush('jobs', ...rows.map((child) => JSON.stringify(child)));
    res.status(202).json({ id: rows[0].parent });
  });
  http.get('/workflows/:id', async ({ params: { id } }, res) => {
    res.json(one(await db.query('SELECT * FROM workflows WHERE id = $1', [id])));
  });
}

function worker({ db, cache, fixed }) {
  void loop(async () => {
    const { id, parent, pages } = JSON.parse((await cache.brpop('jobs', 0))[1]);
    await sleep(pages * 50); // This stands for rendering the pages.
    await transaction(db, async (tx) => {
      if (fixed) await tx.query('SELECT id FROM workflows WHERE id = $1 FOR UPDATE', [parent]);
      await tx.query('UPDATE children SET done = true WHERE id = $1', [id]);
      const open = await tx.query('SELECT id FROM children WHERE parent = $1 AND NOT done', [
        parent,
      ]);
      if (open.rowCount === 0)
        await tx.query('UPDATE workflows SET done = true WHERE id = $1', [parent]);
    });
    return true;
  });
}

export const hosts = { app, 'worker-a': worker, 'worker-b': worker };

export default flow(async ({ me, step, until }) => {
  const workflow = await step('start export', 'POST /workflows', { name: me, pages: [1, 4] });
  if (workflow) await until('see it finish', `GET /workflows/${workflow.id}`, ({ done }) => done);
});
