/** Tests of services load seedraft from cached bytecode, which is faster than Node's way. */
import { isMainThread } from 'node:worker_threads';
import { OwnCode } from '../../programs/src/index.ts';
import { hasLoader } from './own-code.ts';

/** Runs the entry point of a thread. A worker may be ended at any time, and must save by itself. */
export async function importCached(entry: URL): Promise<void> {
  if (hasLoader()) return void (await import(entry.href));

  const code = new OwnCode();
  const copy = await code.import(new URL('./own-code.js', import.meta.url).href);
  (copy as typeof import('./own-code.ts')).setOwnCode(code);
  if (isMainThread) process.once('exit', () => code.scripts.save());
  await code.import(entry.href);
}
