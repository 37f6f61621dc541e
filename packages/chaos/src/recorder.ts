/**
 * Records the operations of the clients in order: the history to be checked, and the written values
 * that must still exist at the end. A process has one open operation at a time. If an operation is
 * never answered, its process ends, and another one replaces it.
 */
import type { HistoryEvent, Phase } from '../../check/src/index.ts';
import type { ChaosApi } from './apis.ts';

export interface Counts {
  ok: number;
  failed: number;
  unknown: number;
}

export class HistoryRecorder {
  readonly events: HistoryEvent[] = [];
  /** Keys that are written once, with their acknowledged values. */
  readonly acknowledged = new Map<string, string>();
  /** A message for each answer that broke its protocol. */
  readonly unexpected: string[] = [];
  /** Operation counts per client protocol. */
  readonly byApi = new Map<ChaosApi, Counts>();
  readonly #began = performance.now();
  readonly #apiOf: (ChaosApi | null)[] = [];
  #operations = 0;

  /** Returns the id of a new process. `api` is null for the final reads, which are not counted. */
  newProcess(api: ChaosApi | null): number {
    if (api !== null && !this.byApi.has(api)) this.byApi.set(api, { ok: 0, failed: 0, unknown: 0 });
    return this.#apiOf.push(api) - 1;
  }

  /** Returns a number that is unique in the run, for distinct values. */
  newOperation(): number {
    return ++this.#operations;
  }

  invoke(process: number, f: string, value: unknown): void {
    this.#append(process, 'invoke', f, value);
  }

  ok(process: number, f: string, value: unknown): void {
    this.#count(process, 'ok');
    this.#append(process, 'ok', f, value);
  }

  /** The operation certainly had no effect. */
  failed(process: number, f: string): void {
    this.#count(process, 'failed');
    this.#append(process, 'fail', f, null);
  }

  /** The operation may have had an effect, or may still have one. */
  unknown(process: number, f: string): void {
    this.#count(process, 'unknown');
    this.#append(process, 'info', f, null);
  }

  /** Total of all protocols. */
  get counts(): Counts {
    const total = { ok: 0, failed: 0, unknown: 0 };
    for (const { ok, failed, unknown } of this.byApi.values()) {
      total.ok += ok;
      total.failed += failed;
      total.unknown += unknown;
    }
    return total;
  }

  get operations(): number {
    const { ok, failed, unknown } = this.counts;
    return ok + failed + unknown;
  }

  #count(process: number, outcome: keyof Counts): void {
    const api = this.#apiOf[process] ?? null;
    if (api !== null) this.byApi.get(api)![outcome] += 1;
  }

  /** Appends an event, with its time in integer nanoseconds since the start. */
  #append(process: number, type: Phase, f: string, value: unknown): void {
    const time = Math.round((performance.now() - this.#began) * 1e6);
    this.events.push({ process, type, f, value, time });
  }
}
