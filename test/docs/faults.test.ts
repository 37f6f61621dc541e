/**
 * In docs/fuzzing/faults.md, the table of subjects is generated from the faults' needs, and the
 * parameters and defaults from their schemas. A new fault needs a section there, with an empty
 * table. Then run this file with `-u`, and write the meanings into the last column, which is kept.
 */

import { expect, test } from 'vitest';
import { FAULTS } from '../../sim/src/faults/index.ts';
import { fieldOf, keysOf, metaOf } from '../../sim/src/scenario/schema-walk.ts';
import { formatRatio } from '../../sim/src/time/units.ts';
import { subjectRows } from './fault-table.ts';
import { read } from './manual.ts';

const PAGE = 'docs/fuzzing/faults.md';
const page = read(PAGE);

const sectionOf = (name) =>
  new RegExp(`^### \`${name}\`\n(?:(?!#).*\n)*`, 'm').exec(page)?.[0] ?? '';
/** Matches the rows of the first table in a section. */
const ROWS = /(?<=^\| parameter \| default \| meaning \|\n.*\n)(?:\|.*\n)*/m;

const SUBJECT_ROWS = /(?<=^\| fault \| other words \|.*\n.*\n)(?:\|.*\n)*/m;

test('the tables are current', async () => {
  const current = FAULTS.reduce(
    (text, fault) => {
      const section = sectionOf(fault.name);
      return text.replace(section, () => section.replace(ROWS, (rows) => rowsFor(fault, rows)));
    },
    page.replace(SUBJECT_ROWS, subjectRows),
  );
  await expect(current).toMatchFileSnapshot(`../../${PAGE}`);
});

test('every fault has a table, and every parameter a meaning', () => {
  expect(FAULTS.map(({ name }) => name).filter((name) => !ROWS.test(sectionOf(name)))).toEqual([]);
  expect(page.match(/^\|.*\| +\|$/gm)).toBeNull();
});

function rowsFor({ schema, main }, rows) {
  const meanings = new Map(
    [...rows.matchAll(/^\| \**`(\w+)`.* \| (.*) \|$/gm)].map(([, key, meaning]) => [key, meaning]),
  );
  const keys = keysOf(schema).toSorted(
    (one, other) => Number(other === main) - Number(one === main),
  );
  return keys
    .map((key) => {
      const name = key === main ? `**\`${key}\`**` : `\`${key}\``;
      return `| ${name} | ${describeDefault(fieldOf(schema, key))}| ${meanings.get(key) ?? ''} |\n`;
    })
    .join('');
}

/** Returns the cell of a parameter's default, in the unit in which a scenario writes it. */
function describeDefault(field) {
  const { success, data } = field.safeParse(undefined);
  if (!success) return 'required ';
  if (data === undefined || data.length === 0) return '';
  const unit = metaOf(field, 'unit');
  if (unit === 'ratio') return `\`${formatRatio(data)}\` `;
  if (unit !== 'duration') return `\`${data}\` `;
  return data % 1e6 === 0 ? `\`${data / 1e6}s\` ` : `\`${data / 1e3}ms\` `;
}
