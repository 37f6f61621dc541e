// Runs each request in a transaction.
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import pg from 'pg';
import { routes } from './routes.js';

const pool = new pg.Pool({ host: 'db', user: 'postgres' });
pool.on('connect', (client) => client.on('error', () => {})).on('error', () => {});

async function answer(request) {
  const input = await json(request);
  const client = await pool.connect();
  try {
    await client.query('BEGIN');
    const sql = async (text, ...values) => (await client.query(text, values)).rows;
    const output = await routes[request.url.slice(1)](sql, input);
    await client.query('COMMIT');
    client.release();
    return output ?? {};
  } catch (error) {
    client.release(error);
    return { status: 500, error: error.message };
  }
}

createServer((request, response) => {
  void answer(request).then((output) => {
    response.writeHead(output.status ?? 200).end(JSON.stringify(output));
  });
}).listen(80);
