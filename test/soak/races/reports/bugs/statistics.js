// A count that was read before a write enters the process's cache after that write has cleared
// it, and is served for a minute. With the fix, a write also disowns the load that is under way.
// The report is https://github.com/vectorize-io/hindsight/pull/2315
import { flow, one } from '../scaffold/kit.js';

export const schema = 'CREATE TABLE notes (id serial PRIMARY KEY, book text, content text);';

function app({ http, db, fixed }) {
  const cached = new Map();
  const loads = new Map();
  async function statistics(book) {
    if (cached.get(book)?.expires > Date.now()) return cached.get(book).value;
    if (loads.has(book)) return loads.get(book);
    const load = db
      .query('SELECT count(*)::int AS notes FROM notes WHERE book = $1', [book])
      .then(one);
    loads.set(book, load);
    try {
      const value = await load;
      if (loads.get(book) === load) cached.set(book, { value, expires: Date.now() + 60_000 });
      return value;
    } finally {
      if (loads.get(book) === load) loads.delete(book);
    }
  }
  http.get('/books/:book/statistics', async ({ params: { book } }, res) =>
    res.json(await statistics(book)),
  );
  http.post('/books/:book/notes', async ({ params: { book }, body: { content } }, res) => {
    await db.query('INSERT INTO notes (book, content) VALUES ($1, $2)', [book, content]);
    cached.delete(book);
    if (fixed) loads.delete(book);
    res.status(201).end();
  });
}

export const hosts = { app };

export default flow(async ({ me, step }) => {
  await step('view statistics', `GET /books/${me}/statistics`);
  await step('add note', `POST /books/${me}/notes`, { content: 'Water the plants' });
  await step('view new statistics', `GET /books/${me}/statistics`);
});
