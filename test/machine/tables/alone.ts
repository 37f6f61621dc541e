/** One machine with tables, driven as a leader drives it, over a disk that is a Map. */
import { decodeOrThrow, encode } from 'seedraft/codec';
import { decodeAnswer, encodeRequest, Rejection } from '../../../packages/machine/src/index.ts';

export const START = Date.UTC(2030, 0);

export class Disk {
  cacheBytes = 4000;
  rows = new Map();
  /** A hard stop can leave the cache of a real disk half updated. */
  isCacheDamaged = false;
  clearCache = () => {
    this.isCacheDamaged = false;
  };
  get = (name) => (this.isCacheDamaged ? undefined : this.rows.get(name));
  put = (name, value) => void this.rows.set(name, value);
  delete = (name) => void this.rows.delete(name);
}

/** A rejection becomes `{ rejected, details }`, which tests can compare. */
export function resultOf(answer) {
  const value = decodeAnswer(answer);
  return value instanceof Rejection ? { rejected: value.code, details: value.details } : value;
}

export class Alone {
  date = START;
  maxBytes = 4 << 20;
  /** The supervisor's clocks, in ms. */
  clock = 0;
  cpuTime = 0;
  budget = Infinity;
  isFull = false;
  maxStateBytes = Infinity;
  pending = [];
  reports = [];
  /** What the machine has proposed by itself. */
  proposed = [];
  isRestored = false;
  paused = [];
  /** The work in which earlier processes have ended, and the keys of what was held back. */
  ends = [];
  held = [];
  /** Whether a hard stop strikes at the end of the next job, after its last task. */
  stopsNextJob = false;

  /** Without a disk the rows are in memory. */
  constructor(definition, disk = null) {
    this.disk = disk;
    this.start(definition);
  }

  start(definition = this.definition) {
    this.definition = definition;
    this.machine = definition();
    this.pending = [];
    if (this.disk !== null) this.machine.disk.open(this.disk);
    const alone = this;
    this.machine.evaluation.supervise({
      get ends() {
        return alone.ends;
      },
      setEnds: (ends) => {
        this.ends = ends;
      },
      onHeld: (_, key) => this.held.push(key),
      timeout: 100,
      inTime: (action) => this.inTime(action),
      now: () => this.clock,
      cpuTime: () => this.cpuTime,
      onTransaction: (report) => this.reports.push(report),
      onAbandoned: (name, effect, bound) => this.reports.push({ name, effect, bound }),
      wake() {},
      propose: (command, done) => this.proposed.push({ command, done }),
      onRecovered: (kind, name) => this.reports.push({ kind, name, outcome: 'recovered' }),
    });
  }

  inTime(action) {
    action();
    if (!this.stopsNextJob) return true;
    this.stopsNextJob = false;
    if (this.disk !== null) this.disk.isCacheDamaged = true;
    return false;
  }

  /** Starts again from the disk, or from a snapshot; with another definition, as a deployment. */
  restart(definition) {
    if (this.disk === null) return this.restore(this.chunks(), definition);
    this.machine.disk.save();
    this.start(definition);
  }

  chunks() {
    if (this.disk === null) return [...{ [Symbol.iterator]: () => this.machine.snapshot() }];
    this.machine.disk.save();
    const encodePage = this.machine.disk.encoder();
    const names = [...this.disk.rows.keys()].sort();
    return names.flatMap((key) => encodePage([{ key, value: this.disk.get(key) }]));
  }

  restore(chunks, definition) {
    this.disk?.rows.clear();
    this.start(definition);
    const sent = decodeOrThrow(encode(chunks));
    if (this.disk === null) return this.machine.restore(sent);
    const restorer = this.machine.disk.restorer();
    for (const chunk of sent) restorer.take(chunk);
    restorer.end();
  }

  /** Evaluates entries, each a list of `[name, input]` or objects, and leaves them unapplied. */
  evaluate(...proposals) {
    const requests = proposals.map((calls) =>
      calls.map((call) => (Array.isArray(call) ? encodeRequest(...call) : call)),
    );
    const { date, maxBytes, isFull, isRestored, budget, paused } = this;
    const freeBytes = this.maxStateBytes - this.machine.size();
    const context = { date, maxBytes, isFull, freeBytes, isRestored, budget, paused };
    const { entries } = this.machine.evaluation.evaluate(requests, context);
    this.pending.push(...entries);
    return entries.map(({ results }) => results.map(resultOf));
  }

  apply(count = this.pending.length) {
    const { evaluation } = this.machine;
    for (const { change } of this.pending.splice(0, count)) {
      evaluation.write(decodeOrThrow(encode(change)), evaluation.head().index + 1);
      evaluation.settle();
    }
  }

  discard(kept) {
    this.pending.length = kept;
    this.machine.evaluation.discard(kept);
  }

  command(name, input) {
    const [[result]] = this.evaluate([[name, input]]);
    this.apply();
    return result;
  }

  /** Applies what `write(transaction)` writes, as for rows that only an earlier release wrote. */
  writeDirectly(write) {
    const { executor, rows, evaluation } = this.machine;
    const task = { kind: 'bookkeeping', mode: 'write', run: (_, one) => write(one) };
    const { writes } = executor.run(task, { view: rows, maxBytes: Infinity });
    evaluation.write([this.date, ...writes.flat()], evaluation.head().index + 1);
    this.restart();
  }

  /** A command of tables/operations.ts. */
  send(operation) {
    const [[result]] = this.evaluate([operation]);
    this.apply();
    return result;
  }

  query(name, input) {
    return resultOf(this.machine.query(encodeRequest(name, input), { time: 0 }));
  }

  tick(milliseconds = 0) {
    this.date += milliseconds;
    this.evaluate([]);
    this.apply();
  }

  /** Proposes entries without commands for as long as some are due, and returns their number. */
  settle() {
    let ticks = 0;
    for (; this.machine.evaluation.dueAt() <= this.date; ticks += 1) this.tick();
    return ticks;
  }

  dryRun() {
    const dryRun = this.machine.evaluation.dryRun();
    while (dryRun.hasWork) dryRun.step(this.maxBytes);
    return dryRun.status;
  }

  get failures() {
    return this.reports.flatMap(({ error }) => error?.message ?? []);
  }
}

export const anything = { '~standard': { validate: (value) => ({ value }) } };

/** Operations that take any input. */
export const handlers = (all) =>
  Object.fromEntries(Object.entries(all).map(([name, run]) => [name, { input: anything, run }]));

/** The same operations, with `access: 'public'`. */
export const allPublic = (all) =>
  Object.fromEntries(
    Object.entries(all).map(([name, one]) => [
      name,
      { ...(typeof one === 'function' ? { run: one } : one), access: 'public' },
    ]),
  );

/** The order that the manual states, written without the encoding of keys. */
export function compareKeys(one, other) {
  const rank = (key) => ['number', 'string', 'object'].indexOf(typeof key);
  if (rank(one) !== rank(other)) return rank(one) - rank(other);
  if (!Array.isArray(one)) return one < other ? -1 : Number(one > other);
  for (let at = 0; at < Math.min(one.length, other.length); at += 1) {
    const order = compareKeys(one[at], other[at]);
    if (order !== 0) return order;
  }
  return one.length - other.length;
}
