/** Proves that races of two neighbouring steps are found and described, in a service with Redis. */
import { expect, test } from 'vitest';
import { CASES, problemIn } from '../../soak/races-reports.ts';
import { hasServer } from '../servers/installed.ts';
import { search } from './shop.ts';

/** Each route is a step of the client. The commands of one turn are written together. */
const searchRoutes = (routes) =>
  search(
    `import { operation } from 'seedraft/programs';
    export default async ({ client, iteration }) => {
      for (const step of ${JSON.stringify(Object.keys(routes))})
        await operation(step, async () =>
          (await fetch(\`http://shop/\${step}/order:\${client}-\${iteration}\`)).text());
    };`,
    {
      files: {
        'app.js': `import { createServer } from 'node:http';
          import { createClient } from 'redis';
          const db = await createClient({ url: 'redis://cache' }).connect();
          const routes = { ${Object.entries(routes).map(([name, body]) => `async ${name}(key) { ${body} }`)} };
          createServer(({ url }, response) => {
            const [, step, key] = url.split('/');
            routes[step](key).then(() => response.end());
          }).listen(80);`,
        'seedraft.config.ts': `import { defineConfig, program, redis } from 'seedraft/programs';
          export default defineConfig({
            programs: { cache: redis(), shop: program('./app.js') },
            client: './client.js',
          });`,
      },
    },
  );
const withRedis = test.skipIf(!hasServer('redis'));

withRedis('the rebuilt report of a session that comes back is found', async () => {
  expect(await problemIn(CASES.find(({ name }) => name === 'bugs/logout'))).toBeNull();
});

withRedis('commands that are written together are shown for their own requests', async () => {
  const { races } = await searchRoutes({
    add: 'await db.set(key, Number(await db.get(key)) + 1);',
  });
  const sent = races.findings[0].statements.map(({ request, text }) => request + text.slice(0, 3));
  expect(sent.sort()).toEqual(['0GET', '0SET', '1GET', '1SET']);
});

withRedis('binary and expiring keys are restored, and of a queue only the jobs count', async () => {
  const { races } = await searchRoutes({
    open: `await db.set(key + ':é', Buffer.from([0, 200, 255]), { EX: 3 });
      await db.hSet('own:mail:meta', 'opts.maxLenEvents', 9);`,
    send: `if ((await db.strLen(key + ':é')) !== 3) return;
      await db.del(key + ':é');
      await db.xAdd('own:mail:events', '*', { event: 'added' });
      await db.hSet('own:mail:' + (await db.incr('own:mail:id')), { name: 'mail', data: key, opts: '{}' });
      await db.incr('own:mail:sent');`,
  });
  expect(races.findings).toMatchObject([
    { allowEntries: ['send: own:mail:*', 'send: own:mail:sent'] },
  ]);
  // With a new user for each trial, the data of the jobs would be masked.
  expect(races.masked).toEqual([]);
});
