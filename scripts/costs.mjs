// The cost of each test file: those that are committed, and those of this checkout's runs.
//
// A cost is CPU time in units of a fixed workload, which is timed beside the tests. So a slower host
// leaves the costs as they are, and a slower product raises them.
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';

export const RECORDED = 'test/costs.json';
export const MEASURED = 'test/dist/costs.json';

const REFERENCE = path.join(import.meta.dirname, 'reference-workload.mjs');
/** With this many runs of the reference, a unit is about one CPU second on an ordinary host. */
const RUNS_PER_UNIT = 2.5;
const MAX_CHEAP_COST = 3;
/** Smaller changes are noise: a file that runs first in its worker also pays for warming it up. */
const GROWTH = { factor: 1.5, units: 5 };

/** Measures how many CPU seconds a unit takes on this host at the moment. */
export async function measureUnit() {
  // Node does more at its start if it has variables such as NODE_OPTIONS.
  const { stdout } = await promisify(execFile)(process.execPath, [REFERENCE], { env: {} });
  return RUNS_PER_UNIT * Number(stdout);
}

/**
 * Whether CI runs a file of the slower tiers before the others. A file without a cost is new or
 * renamed, and so among the likeliest to fail.
 */
export const isCheap = (costs, test) => (costs[test] ?? 0) <= MAX_CHEAP_COST;

export function readCosts(root, name) {
  const file = path.join(root, name);
  return existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};
}

/** Adds `costs` to those in the file `name`, and drops the test files that no longer exist. */
export function updateCosts(root, name, costs) {
  const all = { ...readCosts(root, name), ...costs };
  const tests = Object.keys(all).filter((test) => existsSync(path.join(root, test)));
  const rounded = tests.sort().map((test) => [test, Number(all[test].toFixed(1))]);

  const file = path.join(root, name);
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(
    `${file}.${process.pid}`,
    `${JSON.stringify(Object.fromEntries(rounded), null, 2)}\n`,
  );
  renameSync(`${file}.${process.pid}`, file);
}

/** Returns the files that grew, the largest growth first. A new file has grown from nothing. */
export function grownFiles(recorded, measured) {
  return Object.entries(measured)
    .map(([test, now]) => ({ test, now, before: recorded[test] ?? 0 }))
    .filter(({ now, before }) => now > before * GROWTH.factor && now > before + GROWTH.units)
    .sort((one, other) => other.now - other.before - (one.now - one.before));
}
