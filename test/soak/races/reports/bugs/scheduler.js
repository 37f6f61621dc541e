// The scheduler switches off a task that runs once by saving its whole copy of the row, which
// undoes an edit made since it was read. The fix saves only the column that it has changed.
// The report is https://github.com/celery/django-celery-beat/pull/1070
import { flow, loop, one } from '../scaffold/kit.js';

export const schema = `
  CREATE TABLE tasks (id serial PRIMARY KEY, title text, due timestamptz, enabled boolean DEFAULT true);
  CREATE TABLE runs (id serial PRIMARY KEY, task int REFERENCES tasks);`;

function app({ http, db }) {
  http.post('/tasks', async ({ body: { title, inSeconds } }, res) => {
    const insert =
      'INSERT INTO tasks (title, due) VALUES ($1, now() + make_interval(secs => $2)) RETURNING id';
    res.status(201).json(one(await db.query(insert, [title, inSeconds])));
  });
  http.patch('/tasks/:id', async ({ params: { id }, body: { title } }, res) => {
    res.json(
      one(await db.query('UPDATE tasks SET title = $2 WHERE id = $1 RETURNING title', [id, title])),
    );
  });
  http.get('/tasks/:id', async ({ params: { id } }, res) => {
    res.json(one(await db.query('SELECT * FROM tasks WHERE id = $1', [id])));
  });
}

function scheduler({ db, fixed }) {
  void loop(async () => {
    const { rows } = await db.query(
      'SELECT * FROM tasks WHERE enabled AND due <= now() ORDER BY id',
    );
    for (const { id, title, due } of rows) {
      await db.query('INSERT INTO runs (task) VALUES ($1)', [id]);
      if (fixed) await db.query('UPDATE tasks SET enabled = false WHERE id = $1', [id]);
      else
        await db.query('UPDATE tasks SET title = $2, due = $3, enabled = false WHERE id = $1', [
          id,
          title,
          due,
        ]);
    }
  });
}

export const hosts = { app, scheduler };

export default flow(async ({ me, step, until }) => {
  const task = await step('schedule', 'POST /tasks', { title: `Backup for ${me}`, inSeconds: 1 });
  if (!task) return;
  await step('rename', `PATCH /tasks/${task.id}`, { title: `Full backup for ${me}` });
  await until('see it run', `GET /tasks/${task.id}`, ({ enabled }) => !enabled);
});
