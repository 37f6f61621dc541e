/**
 * The thread that samples the main thread for long-runs.ts. It counts samples and reads no clock,
 * so that a paused process does not look stuck.
 */
import { rmSync, writeFileSync, writeSync } from 'node:fs';
import { parentPort, workerData } from 'node:worker_threads';
import type { Sampled } from './long-runs.ts';

const SAMPLE_MS = 40;
const KILL = process.platform === 'win32' ? 'taskkill /F /PID' : 'kill -KILL';

const { running, progress, file, stuckAfter, settings } = workerData as Sampled;
const handlers = new Map<number, string>();
let lastProgress = 0;
/** The number of samples since the member's own code last ran. */
let samples = 0;
let recorded: string | null = null;
let isLogged = false;

function sample(): void {
  const seen = Atomics.load(progress, 0);
  if (seen !== lastProgress) {
    [lastProgress, samples, isLogged] = [seen, 0, false];
    record(null);
    return;
  }
  // The count continues while no origin is set, as between the callbacks of endless promises.
  const handler = handlers.get(Atomics.load(running, 0));
  if (handler === undefined && samples === 0) return;
  samples += 1;
  if (handler === undefined) return;
  record(handler);
  if (isLogged || samples * SAMPLE_MS < stuckAfter) return;
  isLogged = true;
  // A closed or full stderr must not end the sampling.
  logStuck(handler).catch(() => {});
}

/** The file needs no fsync, since it must survive a crash of the process but not of the host. */
function record(handler: string | null): void {
  if (handler === recorded) return;
  recorded = handler;
  try {
    if (handler === null) rmSync(file);
    else writeFileSync(file, `${handler}\n`, { mode: 0o600 });
  } catch {
    // The error is ignored, since the member itself reports a full or missing disk.
  }
}

async function logStuck(handler: string): Promise<void> {
  const { createLogger } = await import('../log.ts');
  // A worker's process.stderr goes through the main thread, which is blocked.
  const stderr = { write: (line: string) => writeSync(2, line) };
  createLogger(settings.name || 'seedraft', settings, stderr).error(
    { code: 'MACHINE_STUCK', handler },
    `${handler} has blocked this member for ${stuckAfter / 1000} s, and no time limit can end it. If the member stays silent, end it with \`${KILL} ${process.pid}\`, and correct this code or limit its input.`,
  );
}

parentPort!.on('message', ([number, handler]: [number, string]) => handlers.set(number, handler));
setInterval(sample, SAMPLE_MS);
parentPort!.postMessage('ready');
