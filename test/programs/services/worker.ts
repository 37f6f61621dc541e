/** Shuts down gracefully on request, and handles its own errors until then. */
import { existsSync, writeFileSync } from 'node:fs';

process.on('unhandledRejection', (reason) => console.log(`rejected: ${reason}`));
process.on('uncaughtException', (error) => console.log(`thrown: ${error.message}`));
process.on('exit', (code) => console.log(`ends with ${code}`));
process.on('SIGTERM', (name) => void stop(name));

async function stop(name: string): Promise<void> {
  console.log(`got ${name}`);
  await new Promise((resolve) => setTimeout(resolve, 100));
  writeFileSync('/data/state', 'saved');
  process.exitCode = 3;
  process.exit();
}

if (existsSync('/data/state')) setTimeout(() => console.log('done'), 20);
void Promise.reject('a promise');
setTimeout(() => {
  throw new Error('a timer');
}, 10);
setTimeout(() => process.kill(process.pid, 'SIGTERM'), 1000);
