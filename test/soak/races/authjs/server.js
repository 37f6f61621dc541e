import { ExpressAuth } from '@auth/express';
import PostgresAdapter from '@auth/pg-adapter';
import express from 'express';
import pg from 'pg';

const { DATABASE_URL = 'postgres://postgres@db/postgres', PORT = 80, HOST } = process.env;
const mails = {};
const mail = {
  id: 'mail',
  type: 'email',
  sendVerificationRequest({ identifier, url }) {
    mails[identifier] = [...(mails[identifier] ?? []), url];
  },
};
const adapter = PostgresAdapter(new pg.Pool({ connectionString: DATABASE_URL }));

express()
  .get('/mails/:to', ({ params }, response) => response.json(mails[params.to]))
  .use('/auth', ExpressAuth({ adapter, providers: [mail], secret: 'test', trustHost: true }))
  .listen(PORT, HOST);
