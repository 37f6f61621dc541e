/**
 * Proves that the manual matches the definitions of all rules. WRITE_README=1 rewrites its tables
 * of rules.
 */
import fs from 'node:fs';
import { expect, it } from 'vitest';
import { TEMPORARY_STATES } from '../../../packages/replica/src/index.ts';
import {
  ARCHIVE_RULE,
  CHECKS,
  LINEARIZABILITY,
  LIVENESS_RULES,
  RULES,
  TABLE_RULES,
} from '../../../sim/src/index.ts';

const RULES_PAGE = 'docs/fuzzing/rules.md';
const CHECKS_PAGE = 'sim/CHECKS.md';

const fileOf = (page: string): URL => new URL(`../../../${page}`, import.meta.url);
const read = (page: string): string => fs.readFileSync(fileOf(page), 'utf8');

const SAFETY_RULES = [
  ...RULES.map((rule) => rule.definition),
  ...TABLE_RULES,
  ARCHIVE_RULE,
  LINEARIZABILITY,
];

const tableOfRules = (rules: readonly Record<'id' | 'name' | 'definition', string>[]): string[] => [
  '| id | name | definition |',
  '| --- | --- | --- |',
  ...rules.map(({ id, name, definition }) => `| ${id} | ${name} | ${definition} |`),
];

/** The manual names each rule, and links to the section that defines it. */
const tableOfNames = (
  rules: readonly Record<'id' | 'name', string>[],
  section: string,
): string[] => [
  '| id | name |',
  '| --- | --- |',
  ...rules.map(({ id, name }) => `| [${id}](../../${CHECKS_PAGE}#${section}) | ${name} |`),
];

/** The checks of users' code are listed by their rule, and all others by their kind. */
const tableOfChecks = (group: string): string[] => [
  '| sub-id | check |',
  '| --- | --- |',
  ...CHECKS.filter(({ id, kind }) => (/^(MACHINE|DRIVER)/.exec(id)?.[0] ?? kind) === group).map(
    ({ id, definition }) => `| ${id} | ${definition} |`,
  ),
];

const TABLE_OF_STATES = [
  '| state | ends when | may last |',
  '| --- | --- | --- |',
  ...Object.entries(TEMPORARY_STATES).map(
    ([name, { endsWhen, mayLast }]) => `| ${name} | ${endsWhen} | ${mayLast ?? 'never'} |`,
  ),
];

it.each([
  [RULES_PAGE, 'states', TABLE_OF_STATES],
  [RULES_PAGE, 'machine', tableOfChecks('MACHINE')],
  [RULES_PAGE, 'driver', tableOfChecks('DRIVER')],
  [RULES_PAGE, 'safety', tableOfNames(SAFETY_RULES, 'rules-of-safety')],
  [RULES_PAGE, 'liveness', tableOfNames(LIVENESS_RULES, 'rules-of-liveness')],
  [CHECKS_PAGE, 'safety rules', tableOfRules(SAFETY_RULES)],
  [CHECKS_PAGE, 'liveness rules', tableOfRules(LIVENESS_RULES)],
  [CHECKS_PAGE, 'safety', tableOfChecks('safety')],
  [CHECKS_PAGE, 'efficiency', tableOfChecks('efficiency')],
])('%s has every definition of %s', (page, name, lines) => {
  const marked = new RegExp(`(?<=<!-- ${name}:.*-->\n)[^]*(?=\n<!-- /${name} -->)`);
  const table = lines.join('\n');
  if (process.env.WRITE_README === '1') {
    fs.writeFileSync(fileOf(page), read(page).replace(marked, table));
  }
  expect(marked.exec(read(page))?.[0]).toBe(table);
});
