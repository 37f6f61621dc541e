// This program creates the tables of a case.
import pg from 'pg';

const db = new pg.Client({ host: 'db', user: 'postgres' });
await db.connect();
await db.query(process.env.SCHEMA);
await db.end();
