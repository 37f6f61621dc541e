/**
 * Records which probes are reached, for coverage and for generated mutants.
 *
 * A probe appends its number to a file when it is first reached. V8's coverage and Istanbul's
 * counters are saved only when a process exits in good order, whereas tests end most members with
 * SIGKILL. V8's offsets are also wrong for the modules that the loader of programs transforms.
 */
import { existsSync, readFileSync } from 'node:fs';

const MAX_PROBES = 1 << 18;

/**
 * The recorder is part of each module, since an import would change what bundles and packages hold.
 * It appends to the file that PROBE_LOG names, so a browser, or a process that was started without
 * that variable, records nothing. `.config/vitest.setup.ts` calls `reopen` for each test file.
 * `$mutant` is the number of the generated mutant that is switched on.
 */
export const RECORDER =
  `const { reached: $reached, reach: $reach, mutant: $mutant } = globalThis.$probes ?? (() => {
    const host = globalThis.process, { openSync, writeSync, closeSync } = host?.getBuiltinModule?.('fs') ?? {};
    const reached = new Uint8Array(${MAX_PROBES}), word = new Uint32Array(1);
    let log;
    const value = {
      reached,
      mutant: Number(host?.env?.MUTANT_NUMBER),
      reach(probe) { word[0] = probe; try { writeSync(log, word); } catch {} reached[probe] = 1; },
      reopen() {
        reached.fill(0);
        try { if (log) closeSync(log); log = openSync(host.env.PROBE_LOG, 'a'); } catch {}
      },
    };
    value.reopen();
    Object.defineProperty(globalThis, '$probes', { value });
    return value;
  })();`.replace(/\n\s*/g, ' ');

/** Returns the expression that records this probe, in a module that begins with RECORDER. */
export function probeOf(number: number): string {
  if (number >= MAX_PROBES) throw new Error('there are too many probes: raise MAX_PROBES');
  return `$reached[${number}]||$reach(${number})`;
}

/** Returns the numbers of the probes that were reached, from the file that PROBE_LOG pointed to. */
export const readReached = (log: string): Set<number> =>
  new Set(new Uint32Array(new Uint8Array(existsSync(log) ? readFileSync(log) : []).buffer));

/** Returns the probes that this thread has reached since the last call. */
export function takeReached(): number[] {
  const { reached } = (globalThis as { $probes?: { reached: Uint8Array } }).$probes ?? {};
  if (reached === undefined) return [];
  const numbers: number[] = [];
  for (let at = reached.indexOf(1); at !== -1; at = reached.indexOf(1, at + 1)) numbers.push(at);
  reached.fill(0);
  return numbers;
}
