/** Describes the findings of a search for races, and what it has tried. */

import type {
  RaceFinding,
  RaceKind,
  RaceReport,
  RaceStatement,
} from '../../../../sim/src/index.ts';
import { bold, dim, red, sanitizeLine } from '../../../support/src/index.ts';
import { plural, terminalWidth, widthOf, wrap } from './layout.ts';

/** Files and pipes get this width. */
const WIDTH = 120;
/** In a narrower terminal, the requests are shown below each other. */
const MIN_WIDTH = 70;

const KINDS: Readonly<Record<RaceKind, string>> = {
  twice: 'sent twice',
  pair: 'with another step',
  users: 'by two users',
  last: 'for the last item',
  retry: 'retried',
  job: 'during a job',
};

const MAX_MASKED = 12;

const quoted = (text: string): string =>
  `'${JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'")}'`;
const optionLine = (key: string, entries: readonly string[]): string =>
  `races: { ${key}: [${entries.map(quoted).join(', ')}] }`;

/** Returns the narrowest line of the config that allows a finding. */
export function allowingLine({ name, allowEntries, race }: RaceFinding): string {
  if (race.kind === 'retry') return `remove ${quoted(name)} from races.retry`;
  return optionLine('allow', allowEntries);
}

export const alsoInLines = ({ alsoIn }: RaceFinding): string[] =>
  alsoIn.length === 0 ? [] : [`The same happens in ${alsoIn.map((one) => `"${one}"`).join(', ')}.`];

export function raceText(finding: RaceFinding): string {
  const { headline, differences, ignoreEntries } = finding;
  const details = [...differences, ...alsoInLines(finding)];
  const lines = [
    `${red(bold('FAIL'))} ${sanitizeLine(headline)}`,
    ...details.map((line) => `  ${sanitizeLine(line)}`),
  ];
  const allowing = `${bold('Intended?')}   ${sanitizeLine(allowingLine(finding))}`;
  const ignoring = `${bold('Irrelevant?')} ${sanitizeLine(optionLine('ignore', ignoreEntries))}`;
  const advice = ignoreEntries.length === 0 ? [allowing] : [allowing, ignoring];
  return [wrap(lines.join('\n')), '', sideBySide(finding), '', ...advice].join('\n');
}

function cellOf(
  { text, result, line, hasWaited, leftOut }: RaceStatement,
  width: number,
): string[] {
  const outcome = `${hasWaited ? ' waits for the other' : ''}${result && ` → ${result}`}`;
  const whole = sanitizeLine(`${line === null ? '' : `${line}: `}${text}${outcome}`);
  const gap = leftOut === 0 ? [] : [dim(`(${plural(leftOut, 'other statement')})`)];
  return [...gap, ...wrap(whole, width).split('\n')];
}

function sideBySide({ requests, statements }: RaceFinding): string {
  const width = terminalWidth(process.stdout, WIDTH);
  const titles = requests.map(sanitizeLine);
  if (width < MIN_WIDTH) {
    const lines = statements.flatMap((one, at) => [
      ...(statements[at - 1]?.request === one.request ? [] : [`  ${bold(titles[one.request]!)}`]),
      ...cellOf(one, width - 4).map((line) => `    ${line}`),
    ]);
    return lines.join('\n');
  }

  const half = Math.floor((width - 5) / 2);
  const rows = statements.flatMap((one) =>
    cellOf(one, half).map((line) => (one.request === 0 ? [line, ''] : ['', line])),
  );
  const all = [titles.map((title) => bold(title)), ...rows];
  const left = Math.max(...all.map(([line]) => widthOf(line!)));
  return all
    .map(([one, other]) => `  ${one}${' '.repeat(left - widthOf(one!))} | ${other}`.trimEnd())
    .join('\n');
}

function coverageLine({
  name,
  kinds,
  orders,
  rounds,
  refusal,
}: RaceReport['coverage'][number]): string {
  const calls = rounds.length > 1 ? ` (calls ${rounds.join(', ')})` : '';
  const refused =
    refusal === null ? '' : `. In the flow of your client, this step is always refused: ${refusal}`;
  const how = kinds.map((kind) => KINDS[kind]).join(', ');
  return `  "${name}"${calls}: ${how}; ${plural(orders, 'order')}${refused}`;
}

/** Says what was tried, what was not, and what was masked. */
export function searchLines({
  coverage,
  orders,
  ordersLeftOut,
  notTried,
  masked,
  notes,
}: RaceReport): string[] {
  const lines = [
    ...(orders === 0 ? [] : [`Tried ${plural(orders, 'order')} of statements:`]),
    ...coverage.filter((step) => step.orders > 0).map(coverageLine),
  ];
  if (ordersLeftOut > 0)
    lines.push(
      `${plural(ordersLeftOut, 'less promising order')} left out; races: { orders: 100 } tries more.`,
    );

  const byReason = new Map<string, string[]>();
  for (const { kind, name, reason, round } of notTried) {
    // The verdict has a line of its own for an untested step.
    if (coverage.some((step) => step.name === name && step.untested === reason)) continue;
    const key = `${kind === 'twice' || kind === 'pair' ? '' : `${KINDS[kind]} `}(${reason})`;
    const call = round === undefined ? '' : ` (call ${round})`;
    byReason.set(key, [...new Set([...(byReason.get(key) ?? []), `"${name}"${call}`])]);
  }
  const more = masked.length > MAX_MASKED ? ` and ${masked.length - MAX_MASKED} more (--json)` : '';
  const paths = `${masked.slice(0, MAX_MASKED).join(', ')}${more}`;
  return [
    ...lines,
    ...[...byReason].map(([reason, names]) => `Not tried ${reason}: ${names.join(', ')}`),
    ...(paths === ''
      ? []
      : [
          `Masked (not compared in full), since these values vary even without concurrency: ${paths}`,
        ]),
    ...notes.map((note) => `Note: ${note}`),
  ].map(sanitizeLine);
}
