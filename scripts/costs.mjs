// The CPU seconds of each test file: those that are committed, and those of this checkout's runs.
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';

export const RECORDED = 'test/costs.json';
export const MEASURED = 'test/dist/costs.json';

/** Smaller changes are noise: a file that runs first in its worker also pays for warming it up. */
const GROWTH = { factor: 1.5, seconds: 5 };
/** Fewer files than this say nothing about the speed of the host. */
const MIN_COMPARED = 5;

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

/**
 * Returns the files that grew, the largest growth first. A new file has grown from nothing. Hosts
 * differ in speed, so the record is multiplied by `scale`, the ratio of the median file.
 */
export function compareCosts(recorded, measured) {
  const ratios = Object.keys(measured)
    .filter((test) => recorded[test] >= 1)
    .map((test) => measured[test] / recorded[test])
    .sort((one, other) => one - other);
  const scale = ratios.length < MIN_COMPARED ? 1 : ratios[ratios.length >> 1];

  const grown = Object.entries(measured)
    .map(([test, now]) => ({ test, now, before: scale * (recorded[test] ?? 0) }))
    .filter(({ now, before }) => now > before * GROWTH.factor && now > before + GROWTH.seconds)
    .sort((one, other) => other.now - other.before - (one.now - one.before));
  return { scale, grown };
}
