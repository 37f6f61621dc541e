/** Command lines of docs/operating/tables.md, so that tests run them as they are written. */
import { readFileSync } from 'node:fs';
import { expect } from 'vitest';

const page = readFileSync(new URL('../../../docs/operating/tables.md', import.meta.url), 'utf8');

/** The arguments of a line, which must be in the page, for the member at `address`. */
export function documented(line, address = '') {
  expect(page).toContain(`\nseedraft ${line}\n`);
  return line.replace('a:7401', address).split(' ');
}
