/** Takes jobs from the queue, and has the mailer send each. */
import { Worker } from 'bullmq';

async function send(job) {
  const response = await fetch(`http://mailer/mails/${job.data.to}`, {
    method: 'POST',
    headers: { 'idempotency-key': crypto.randomUUID() },
    signal: AbortSignal.timeout(2000),
  });
  if (!response.ok) throw new Error(`the mailer answered ${response.status}`);
}

const worker = new Worker('mail', send, {
  connection: { host: 'redis', keepAlive: 1000 },
  concurrency: 4,
  // A job whose lock is not renewed counts as stalled, and runs again. The defaults are 30 s.
  lockDuration: 2000,
  stalledInterval: 2000,
  maxStalledCount: 100,
});
worker.on('stalled', (id) => console.log(`job ${id} has stalled`));
worker.on('error', (error) => console.log(error.message));
