import express from 'express';
import PgBoss from 'pg-boss';

const { DATABASE_URL = 'postgres://postgres@db/postgres', PORT = 80, HOST } = process.env;
const boss = new PgBoss(DATABASE_URL);
boss.on('error', console.error);
await boss.start();
await boss.createQueue('dead');

express()
  .use(express.json())
  .post('/:method', async ({ params, body }, response) => {
    response.json((await boss[params.method](...body)) ?? null);
  })
  .listen(PORT, HOST);
