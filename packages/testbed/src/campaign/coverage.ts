/**
 * Measures the coverage of a run: how often it took each branch (V8's block coverage), and how
 * often it hit each fault, rule precondition, message type and rare situation.
 */
import { createHash } from 'node:crypto';
import { type Profiler, Session } from 'node:inspector';
import type { RunResult } from '../../../../sim/src/index.ts';

/** Coverage as a step function: `levels[i]` applies from `places[i]` to the next place. */
export interface Coverage {
  /** Code positions, ascending. */
  readonly places: Float64Array;
  /**
   * Bucketed hit counts: level 0 is never, and 1 to TOP_LEVEL are at least 1, 4, 16 and 64 times.
   */
  readonly levels: Uint8Array;
  /**
   * Roughly proportional to the CPU time of the run, but independent of the load of the machine.
   */
  readonly work: number;
}

export const TOP_LEVEL = 4;

/** A position consists of a 32-bit hash of its function and an offset in that function. */
const PLACES_PER_FUNCTION = 2 ** 20;

type Range = Profiler.CoverageRange;
type Counted = Pick<RunResult, 'faults' | 'rules' | 'messages' | 'sometimes' | 'events'>;

/**
 * A function, or a counter of the run. Ranges are nested, the outer one first, and the innermost
 * one counts.
 */
export interface Part {
  readonly name: string;
  readonly ranges: readonly Range[];
}

/**
 * Collects V8 coverage. It covers only code loaded after its creation, and slows that code down.
 */
export class CoverageMeter {
  readonly #session = new Session();

  constructor() {
    this.#session.connect();
    this.#session.post('Profiler.enable');
    this.#session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: true });
  }

  reset(): void {
    this.#functions();
  }

  /** Returns the coverage since the last call. */
  take(result: Counted): Coverage {
    return coverageOf([...this.#functions(), ...countersOf(result)], result.events);
  }

  #functions(): Part[] {
    let scripts: Profiler.ScriptCoverage[] = [];
    // A session in the same thread answers at once.
    this.#session.post('Profiler.takePreciseCoverage', (error, taken) => {
      if (error === null) scripts = taken.result;
    });
    return scripts
      .filter(({ url }) => !url.startsWith('node:') && url !== import.meta.url)
      .flatMap(({ url, functions }) =>
        functions.map(({ ranges }) => ({ name: `${url}:${ranges[0]!.startOffset}`, ranges })),
      );
  }
}

function countersOf(result: Counted): Part[] {
  return (['faults', 'rules', 'messages', 'sometimes'] as const).flatMap((kind) =>
    Object.entries(result[kind]).map(([name, count]) => ({
      name: `${kind} ${name}`,
      ranges: [{ startOffset: 0, endOffset: 1, count }],
    })),
  );
}

export function coverageOf(parts: readonly Part[], events: number): Coverage {
  const steps = new Map<number, number>();
  let work = 1 + events;
  for (const { name, ranges } of parts) {
    const base = hashOf(name);
    const start = ranges[0]!.startOffset;
    for (const [offset, level] of stepsOf(ranges)) {
      steps.set(base * PLACES_PER_FUNCTION + offset - start, level);
    }
    for (const { count } of ranges) work += count;
  }

  const places = Float64Array.from(steps.keys()).sort();
  return { places, levels: Uint8Array.from(places, (index) => steps.get(index)!), work };
}

const hashes = new Map<string, number>();

/** Hashes a name with node:crypto. The codec's hash would itself show up in the coverage. */
function hashOf(name: string): number {
  const hash = hashes.get(name) ?? createHash('sha256').update(name).digest().readUInt32LE();
  hashes.set(name, hash);
  return hash;
}

/**
 * Converts ranges to a step function. V8 omits a range whose count equals that of the enclosing
 * one, so the ranges of two runs are not comparable, but their levels at an offset are.
 */
function stepsOf(ranges: readonly Range[]): [offset: number, level: number][] {
  const offsets = ranges.flatMap(({ startOffset, endOffset }) => [startOffset, endOffset]);
  const steps: [number, number][] = [];
  for (const offset of offsets.sort((one, other) => one - other)) {
    const inner = ranges.findLast((one) => one.startOffset <= offset && offset < one.endOffset);
    const level = levelOf(inner?.count ?? 0);
    if (level !== (steps.at(-1)?.[1] ?? 0)) steps.push([offset, level]);
  }
  return steps;
}

const levelOf = (count: number): number =>
  count === 0 ? 0 : Math.min(TOP_LEVEL, 1 + Math.floor(Math.log2(count) / 2));
