/**
 * Proves that docs/fuzzing/faults-and-rules.md matches the definitions of all rules and fault
 * parameters. WRITE_README=1 rewrites its table of rules.
 */
import fs from 'node:fs';
import { fileURLToPath } from 'node:url';
import { CHECKS, LINEARIZABILITY, LIVENESS_RULES, RULES } from 'seedraft/sim';
import { expect, it } from 'vitest';
import { DRAWN_FAULTS, TABLE_RULES } from '#simulator';
import { keysOf } from '../../../sim/src/scenario/schema-walk.ts';

const file = fileURLToPath(new URL('../../../docs/fuzzing/faults-and-rules.md', import.meta.url));
const text = fs.readFileSync(file, 'utf8');
/** Formatters align tables; only the words count. */
const words = (text: string): string => text.replace(/\s+/g, ' ').replace(/-{3,}/g, '---');

const MARKED = /(?<=<!-- rules:.*-->\n)[\s\S]*(?=<!-- \/rules -->)/;

it('the documentation lists every rule and every sub-id with its definition', () => {
  const definitions = [
    ...RULES.map((rule) => rule.definition),
    ...TABLE_RULES,
    LINEARIZABILITY,
    ...LIVENESS_RULES,
  ];
  const table = [
    '| id | name | definition |',
    '| --- | --- | --- |',
    ...definitions.map(({ id, name, definition }) => `| ${id} | ${name} | ${definition} |`),
    ...['safety', 'efficiency'].flatMap((wanted) => [
      '',
      `| sub-id | check of ${wanted} |`,
      '| --- | --- |',
      ...CHECKS.filter(({ kind }) => kind === wanted).map(
        ({ id, definition }) => `| ${id} | ${definition} |`,
      ),
    ]),
  ].join('\n');
  if (process.env.WRITE_README === '1') fs.writeFileSync(file, text.replace(MARKED, `${table}\n`));
  else expect(words(MARKED.exec(text)![0])).toBe(words(`${table}\n`));
});

it.each(DRAWN_FAULTS.map((fault) => [fault.name, fault] as const))(
  'the documentation has a row with every parameter of %s',
  (name, { schema, subject }) => {
    const row = text
      .match(/^\| `.*$/gm)!
      .find((line) => line.split(' | ')[0]!.includes(`\`${name}\``));
    expect(row, name).toBeDefined();
    expect(keysOf(schema).filter((key) => !row!.includes(`\`${key}`))).toEqual([]);
    if (subject !== undefined) expect(row).toContain(`**\`${subject}\`**`);
  },
);
