/**
 * In docs/fuzzing/faults.md, the table of subjects is generated from the faults' needs, and the
 * column of parameters from their schemas. A new fault needs a row that says what it does, with an
 * empty last cell. Then run this file with `-u`.
 */

import { expect, test } from 'vitest';
import { FAULTS } from '../../sim/src/faults/index.ts';
import { fieldOf, keysOf, metaOf } from '../../sim/src/scenario/schema-walk.ts';
import { formatRatio } from '../../sim/src/time/units.ts';
import { subjectRows } from './fault-table.ts';
import { read } from './manual.ts';

const PAGE = 'docs/fuzzing/faults.md';
const page = read(PAGE);

const SUBJECT_ROWS = /(?<=^\| fault \| other words \|.*\n.*\n)(?:\|.*\n)*/m;

/** Matches a fault's row of three cells, and captures the effect. */
const rowOf = (name) => new RegExp(`^\\| \`${name}\` \\| ([^|\n]+) \\|[^|\n]*\\|$`, 'm');

/** Returns the text from a heading to the next one. */
const sectionOf = (text, heading) =>
  new RegExp(`^${heading}\n(?:(?!#).*\n)*`, 'm').exec(text)?.[0] ?? '';

/** Returns the anchor of the section that has a fault's row. */
function anchorOf(name) {
  const section = page.split(/^## /m).find((text) => rowOf(name).test(text)) ?? '';
  return section.split('\n')[0].toLowerCase();
}

test('the tables are current', async () => {
  const current = FAULTS.reduce(
    (text, fault) =>
      text.replace(
        rowOf(fault.name),
        (_, effect) => `| \`${fault.name}\` | ${effect} | ${describeParameters(fault)} |`,
      ),
    page.replace(SUBJECT_ROWS, () => subjectRows(anchorOf)),
  );
  await expect(current).toMatchFileSnapshot(`../../${PAGE}`);
});

test('every fault has a row, and every parameter is explained', () => {
  expect(FAULTS.map(({ name }) => name).filter((name) => !rowOf(name).test(page))).toEqual([]);
  const unexplained = FAULTS.flatMap(({ name, schema }) => {
    const explanations = [
      sectionOf(page, '## Parameters'),
      rowOf(name).exec(page)[1],
      sectionOf(page, `### \`${name}\``),
      name === 'network' ? sectionOf(read('docs/fuzzing/scenarios.md'), '## Network and disk') : '',
    ].join('\n');
    return keysOf(schema)
      .filter((key) => !new RegExp(`\`${key}[\`:]`).test(explanations))
      .map((key) => `${name}: ${key}`);
  });
  expect(unexplained).toEqual([]);
});

function describeParameters({ schema, main }) {
  return keysOf(schema)
    .toSorted((one, other) => Number(other === main) - Number(one === main))
    .map((key) => {
      const field = fieldOf(schema, key);
      const { success, data } = field.safeParse(undefined);
      const hasDefault = data !== undefined && data.length !== 0;
      const code = hasDefault ? `\`${key}: ${formatValue(field, data)}\`` : `\`${key}\``;
      return `${key === main ? `**${code}**` : code}${success ? '' : ' (required)'}`;
    })
    .join(', ');
}

/** Formats a value in the unit in which a scenario writes it. */
function formatValue(field, value) {
  const unit = metaOf(field, 'unit');
  if (unit === 'ratio') return formatRatio(value);
  if (unit !== 'duration') return `${value}`;
  return value % 1e6 === 0 ? `${value / 1e6}s` : `${value / 1e3}ms`;
}
