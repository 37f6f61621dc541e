/** What is printed about the search without a cluster: its depth, and the test of a finding. */
import path from 'node:path';
import type { Diagnosis, HandlerCount } from '../../../../sim/src/index.ts';
import { sanitizeLine, yellow } from '../../../support/src/index.ts';
import type { Exercised } from '../campaign/untested.ts';
import { quoted } from '../machine/findings/source.ts';
import { number, plural } from './layout.ts';
import { frameworkOfProject } from './test-framework.ts';

/** Fewer successes of a command leave most of its cases untried. */
const FEW_SUCCESSES = 20;

/** In a short search all counts are small, so a count must also be a small share. */
export const hardlyRan = ({ accepted, rejected }: HandlerCount, operations: number): boolean =>
  accepted < FEW_SUCCESSES && (rejected >= 20 * accepted || operations >= 2000 * accepted);

const warningLine = ({ name, accepted, rejected }: HandlerCount): string =>
  yellow(
    `warning: the command ${sanitizeLine(name)} succeeded in only ${accepted} of ${plural(accepted + rejected, 'call')}, so it was hardly tested. Run more seeds, or give it inputs that it accepts: examples: [...]`,
  );

export function depthLines({ search, handlers = [] }: Exercised): string[] {
  if (search === undefined) return [];
  const { operations, outcomes, steps, rows } = search;
  const commands = handlers.filter(({ kind }) => kind === 'command');
  const accepted = commands
    .filter((one) => one.accepted > 0)
    .sort((one, other) => one.accepted - other.accepted);
  const [rarest] = accepted.length > 1 ? accepted : [];
  const least = rarest
    ? `, least often ${sanitizeLine(rarest.name)} (${plural(rarest.accepted, 'time')})`
    : '';
  return [
    `searched ${plural(operations, 'operation')} without a cluster: ${plural(outcomes, 'distinct outcome')}, sequences of up to ${plural(steps, 'change')}, tables of up to ${plural(rows, 'row')}`,
    `${number(accepted.length)} of ${plural(commands.length, 'command')} succeeded${least}`,
    ...accepted.filter((one) => hardlyRan(one, operations)).map(warningLine),
  ];
}

/** Returns the specifier with which a module in `folder` imports `file`. */
export function importPath(folder: string, file: string): string {
  const relative = path.relative(folder, file).replaceAll(path.sep, '/');
  return /^\.\.?\//.test(relative) ? relative : `./${relative}`;
}

type Test = NonNullable<Diagnosis['test']>;

export const testLines = ({ name, body }: Test): string[] => [
  `test(${quoted(name)}, () => {`,
  ...body.map((line) => `  ${line}`),
  '});',
];

/** A whole test file. `config` is the specifier of the config or the definition. */
export function testFile(
  test: Test,
  config: string,
  framework = frameworkOfProject(),
  imports: readonly string[] = [],
): string {
  return [
    `import { test } from '${framework}';`,
    `import { ${[...imports, 'testMachine'].join(', ')} } from 'seedraft';`,
    `import config from ${quoted(config)};`,
    '',
    ...testLines(test),
    '',
  ].join('\n');
}

/** The test file for the working directory, if the failure has one. */
export const testToKeep = (
  diagnosis: Pick<Diagnosis, 'test'> | undefined,
  config: string,
): string | null => (diagnosis?.test ? testFile(diagnosis.test, importPath('.', config)) : null);
