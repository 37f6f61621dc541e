/**
 * The thread that samples the main thread for long-runs.ts. It counts samples and reads no clock,
 * so that a paused process does not look stuck.
 */
import { writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInThisContext } from 'node:vm';
import { parentPort, workerData } from 'node:worker_threads';
import { runningText, writeRunning } from './ends.ts';
import type { Alarms, Named, Sampled } from './long-runs.ts';

const SAMPLE_MS = 40;
const KILL = process.platform === 'win32' ? 'taskkill /F /PID' : 'kill -KILL';
const INSPECTOR_ANSWER_MS = 1000;

const { running, itemLength, item, progress, isInspected, directory, alarms } =
  workerData as Sampled;
const names = new Map<number, Named>();
let lastProgress = 0;
/** The number of samples since the member's own code last ran. */
let samples = 0;
let recorded = '';
let [isLogged, isEnding] = [false, false];

function sample(): void {
  const seen = Atomics.load(progress, 0);
  if (seen !== lastProgress) {
    [lastProgress, samples, isLogged, isEnding] = [seen, 0, false, false];
    record('');
    return;
  }
  // The count continues while no origin is set, as between the callbacks of endless promises.
  const named = names.get(Atomics.load(running, 0));
  if (named === undefined && samples === 0) return;
  samples += 1;
  if (named === undefined) return;
  const [, handler, code] = named;
  const length = itemLength[0]!;
  const text = length < 0 ? undefined : String.fromCharCode(...item.subarray(0, length));
  record(runningText(handler, { ...code, item: text }));
  if (alarms !== null) raise(alarms, handler);
}

function record(text: string): void {
  if (text !== recorded) writeRunning(directory, text);
  recorded = text;
}

function raise({ logAfter, killAfter }: Alarms, handler: string): void {
  if (!isLogged && samples * SAMPLE_MS >= logAfter) {
    isLogged = true;
    const ending = Number.isFinite(killAfter)
      ? `The member kills its process after ${killAfter / 1000} s (--frozen-timeout).`
      : `If the member stays silent, end it with \`${KILL} ${process.pid}\`.`;
    void log(
      handler,
      `has blocked this member for ${logAfter / 1000} s, and no time limit can end it. ${ending} Correct this code, or limit its input.`,
    );
  }
  if (!isEnding && samples * SAMPLE_MS >= killAfter) {
    isEnding = true;
    void end(handler, killAfter);
  }
}

async function end(handler: string, killAfter: number): Promise<void> {
  const seen = lastProgress;
  if ((await mayBeDebugged()) || Atomics.load(progress, 0) !== seen) return;
  await log(
    handler,
    `has blocked this member for ${killAfter / 1000} s, so the member kills its process. Start it again: see 'A handler that ends or blocks its member' in docs/operating/disaster-recovery.md`,
  );
  // Linux ignores this signal if the first process of a container sends it to itself.
  if (process.pid !== 1) process.kill(process.pid, 'SIGKILL');
  else {
    setFlagsFromString('--allow-natives-syntax');
    runInThisContext('%AbortJS("the member is frozen")');
  }
}

/**
 * The inspector may have been opened since the member last looked. A main thread at a breakpoint
 * answers, and one in a native call does not.
 */
async function mayBeDebugged(): Promise<boolean> {
  if (Atomics.load(isInspected, 0) === 1) return true;
  if (!process.features.inspector) return false;
  const session = new (await import('node:inspector/promises')).Session();
  session.connectToMainThread();
  const expression = `process.getBuiltinModule('node:inspector').url() !== undefined`;
  // The evaluation fails if a debugger keeps a hard stop from taking effect.
  const answer = session.post('Runtime.evaluate', { expression }).then(
    ({ result }) => result.value !== false,
    () => true,
  );
  const isOpen = await Promise.race([answer, sleep(INSPECTOR_ANSWER_MS, false)]);
  session.disconnect();
  return isOpen;
}

async function log(handler: string, predicate: string): Promise<void> {
  try {
    const { createLogger } = await import('../log.ts');
    const { settings } = alarms!;
    // A worker's process.stderr goes through the main thread, which is blocked.
    const stderr = { write: (line: string) => writeSync(2, line) };
    const logger = createLogger(settings.name || 'seedraft', settings, stderr);
    logger.error({ code: 'MACHINE_STUCK', handler }, `${handler} ${predicate}`);
  } catch {
    // A closed or full stderr must not end the sampling.
  }
}

parentPort!.on('message', (named: Named) => names.set(named[0], named));
setInterval(sample, SAMPLE_MS);
parentPort!.postMessage('ready');
