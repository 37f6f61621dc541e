// BullMQ's own keys must give no finding, and must not hide the two races of this service.
import { createServer } from 'node:http';
import { Queue, Worker } from 'bullmq';
import Redis from 'ioredis';

const connection = { host: 'cache' };
const cache = new Redis(connection);

function startQueue(name, prefix) {
  const work = async (job) => {
    if (job.name === 'bounce') throw new Error('no such address');
    await job.log('done');
  };
  new Worker(name, work, { connection, prefix });
  return new Queue(name, { connection, prefix });
}
const mails = startQueue('mails', 'bull');
const orders = startQueue('orders', 'app');

const routes = {
  mail: (user) => mails.add('mail', { user }),
  bounce: (user) => mails.add('bounce', { user }),
  order: (user) => orders.add('order', { user }),
  async welcome(user) {
    if (await cache.get(`welcomed:${user}`)) return;
    await cache.set(`welcomed:${user}`, 'yes');
    await mails.add('welcome', { user });
  },
  async rate(user) {
    const key = `app:orders:${user}`;
    await cache.hset(key, 'stars', Number(await cache.hget(key, 'stars')) + 1);
  },
};

createServer(async ({ url }, response) => {
  const [, step, user] = url.split('/');
  await routes[step](user);
  response.end();
}).listen(80);
