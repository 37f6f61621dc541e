import { createServer } from 'node:http';
import { FAILS_AFTER, ROWS } from './size.js';

const orders = Array.from({ length: ROWS }, (_, id) => `/orders/${id}`);

createServer(({ url }, response) => {
  const number = orders.push(url) - ROWS;
  response.end(JSON.stringify(number < FAILS_AFTER ? number : null));
}).listen(80);
