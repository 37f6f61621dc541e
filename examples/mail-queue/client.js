import { Queue } from 'bullmq';
import { operation } from 'seedraft/programs';

const queue = new Queue('mail', { connection: { host: 'redis', commandTimeout: 2000 } });
queue.on('error', () => {});

/** Signs one user up, who is to get one mail. */
export default async function signUp({ client, iteration }) {
  const to = `user-${client}-${iteration}`;
  const options = { jobId: to, attempts: 100, backoff: 500 };
  await operation('sign up', to, async () => (await queue.add('welcome', { to }, options)).id);
}
