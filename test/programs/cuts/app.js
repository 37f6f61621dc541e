/** Answers with 50,000 bytes, at once or in five parts, and prints how each request ended. */
import http from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

http
  .createServer((request, response) => {
    request.on('error', () => console.log(`${request.url} broke`));
    request.resume().on('end', async () => {
      console.log(`${request.url} arrived`);
      if (!request.url.includes('stream')) return response.end(Buffer.alloc(50_000));
      for (let part = 0; part < 5; part += 1)
        await sleep(5).then(() => response.write(Buffer.alloc(10_000)));
      response.end();
    });
  })
  .listen(80);
