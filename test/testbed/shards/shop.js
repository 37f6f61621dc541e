import { createServer } from 'node:http';

createServer((_, response) => response.end(Number(process.env.HAS_BUG) ? '2' : '1')).listen(80);
