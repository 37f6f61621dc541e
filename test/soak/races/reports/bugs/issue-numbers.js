// Two new issues compute the same next number, and the unique index fails one with HTTP 500.
// The fix repeats the whole transaction after such a collision.
// The report is https://github.com/go-gitea/gitea/issues/7887
import { flow, one, transaction } from '../scaffold/kit.js';

export const schema = `
  CREATE TABLE repos (id serial PRIMARY KEY, name text, issue_count int DEFAULT 0);
  CREATE TABLE issues (id serial PRIMARY KEY, repo int, number int, title text, UNIQUE (repo, number));`;

function app({ http, db, fixed }) {
  http.post('/repos', async ({ body: { name } }, res) => {
    res
      .status(201)
      .json(one(await db.query('INSERT INTO repos (name) VALUES ($1) RETURNING id', [name])));
  });
  http.post('/repos/:id/issues', async ({ params: { id }, body: { title } }, res) => {
    async function open(tx) {
      const { max } = one(await tx.query('SELECT max(number) FROM issues WHERE repo = $1', [id]));
      const number = (max ?? 0) + 1;
      await tx.query('INSERT INTO issues (repo, number, title) VALUES ($1, $2, $3)', [
        id,
        number,
        title,
      ]);
      one(
        await tx.query(
          'UPDATE repos SET issue_count = issue_count + 1 WHERE id = $1 RETURNING id',
          [id],
        ),
      );
      return { number };
    }
    for (let attempt = 1; ; attempt += 1) {
      try {
        return res.status(201).json(await transaction(db, open));
      } catch (error) {
        if (!fixed || error.code !== '23505' || attempt === 5) throw error;
      }
    }
  });
  http.get('/repos/:id/issues', async ({ params: { id } }, res) => {
    res.json(
      (await db.query('SELECT number, title FROM issues WHERE repo = $1 ORDER BY number', [id]))
        .rows,
    );
  });
}

export const hosts = { app };

export default flow(async ({ me, step }) => {
  const repo = await step('create repository', 'POST /repos', { name: me });
  if (!repo) return;
  await step('open issue', `POST /repos/${repo.id}/issues`, { title: 'The logo is blurred' });
  await step('list issues', `GET /repos/${repo.id}/issues`);
});
