import { createServer } from 'node:http';
import { toNodeHandler } from 'better-auth/node';
import { auth, inbox } from './auth.js';

const handler = toNodeHandler(auth);
createServer((request, response) => {
  const [, address] = request.url.split('/inbox/');
  if (address === undefined) void handler(request, response);
  else response.end(inbox.get(address));
}).listen(process.env.PORT ?? 80);
