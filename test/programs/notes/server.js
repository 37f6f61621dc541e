/** Keeps each note in a file, and syncs the file but not its folder. */
import { closeSync, existsSync, fsyncSync, openSync, writeSync } from 'node:fs';
import { createServer } from 'node:http';

const server = createServer(({ method, url }, response) => {
  if (method === 'PUT') {
    const file = openSync(`/data${url}`, 'w');
    writeSync(file, 'text');
    fsyncSync(file);
    closeSync(file);
  }
  response.statusCode = url === '/broken' ? 500 : 200;
  response.end(String(existsSync(`/data${url}`)));
});
server.listen(80);
