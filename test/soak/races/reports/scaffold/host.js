// This program runs one host of a case. A worker listens too, to show that it is ready.
import express from 'express';
import Redis from 'ioredis';
import pg from 'pg';

const { CASE, FIXED, ROLE } = process.env;
const { hosts } = await import(`../${CASE}.js`);
const http = express().use(express.json());
const db = new pg.Pool({ host: 'db', user: 'postgres' }).on('error', console.error);
const cache = new Redis({ host: 'cache', lazyConnect: true });

await hosts[ROLE]({ http, db, cache, fixed: FIXED === '1' });
http.use((error, _req, res, _next) =>
  res.status(error.status ?? 500).json({ error: error.message }),
);
http.listen(80);
