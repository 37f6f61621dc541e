// The test files whose last run in this checkout has failed. `npm run test:changed` begins with them.
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import path from 'node:path';

const FAILURES = 'test/dist/failures.txt';

export function readFailures(root) {
  const file = path.join(root, FAILURES);
  return existsSync(file) ? (readFileSync(file, 'utf8').match(/.+/g) ?? []) : [];
}

export function updateFailures(root, { failed, passed }) {
  const all = new Set([...readFailures(root), ...failed]).difference(new Set(passed));
  const file = path.join(root, FAILURES);
  mkdirSync(path.dirname(file), { recursive: true });
  writeFileSync(`${file}.${process.pid}`, [...all].join('\n'));
  renameSync(`${file}.${process.pid}`, file);
}
