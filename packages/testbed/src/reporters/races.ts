/** Describes the findings of a search for races, and what it has tried. */
import pc from 'picocolors';
import type { RaceFinding, RaceKind, RaceReport, RaceStatement } from 'seedraft/sim';
import { sanitizeLine } from '#support/escape';
import { plural, terminalWidth, widthOf, wrap } from './layout.ts';

/** The width in files and pipes. */
const WIDTH = 120;
/** In less, the requests are shown below each other. */
const MIN_WIDTH = 70;

const KINDS: Readonly<Record<RaceKind, string>> = {
  twice: 'sent twice',
  pair: 'with the next step',
  users: 'by two users',
  last: 'for the last item',
  retry: 'retried',
};

/** The line for the config that allows a finding. A retry is tried only on request. */
export function allowingLine({ name, alsoIn, race }: RaceFinding): string {
  const quoted = (text: string): string =>
    `'${JSON.stringify(text).slice(1, -1).replaceAll('\\"', '"').replaceAll("'", "\\'")}'`;
  const names = [name, ...alsoIn].map(quoted).join(', ');
  return race.kind === 'retry'
    ? `remove ${names} from races.retry`
    : `races: { allow: [${names}] }`;
}

export function raceText(finding: RaceFinding): string {
  const { headline, differences, alsoIn } = finding;
  const others = alsoIn.map((name) => `"${name}"`).join(', ');
  const details = [...differences, ...(others === '' ? [] : [`The same happens in ${others}.`])];
  const lines = [
    `${pc.red(pc.bold('FAIL'))} ${sanitizeLine(headline)}`,
    ...details.map((line) => `  ${sanitizeLine(line)}`),
  ];
  const allowing = `${pc.bold('Intended?')}   ${sanitizeLine(allowingLine(finding))}`;
  return [wrap(lines.join('\n')), '', sideBySide(finding), '', allowing].join('\n');
}

function cellOf(
  { text, result, line, hasWaited, leftOut }: RaceStatement,
  width: number,
): string[] {
  const outcome = `${hasWaited ? ' waits for the other' : ''}${result && ` → ${result}`}`;
  const whole = sanitizeLine(`${line === null ? '' : `${line}: `}${text}${outcome}`);
  const gap = leftOut === 0 ? [] : [pc.dim(`(${plural(leftOut, 'other statement')})`)];
  return [...gap, ...wrap(whole, width).split('\n')];
}

function sideBySide({ requests, statements }: RaceFinding): string {
  const width = terminalWidth(process.stdout, WIDTH);
  const titles = requests.map(sanitizeLine);
  if (width < MIN_WIDTH) {
    const lines = statements.flatMap((one, at) => [
      ...(statements[at - 1]?.request === one.request ? [] : [`  ${pc.bold(titles[one.request])}`]),
      ...cellOf(one, width - 4).map((line) => `    ${line}`),
    ]);
    return lines.join('\n');
  }

  const half = Math.floor((width - 5) / 2);
  const rows = statements.flatMap((one) =>
    cellOf(one, half).map((line) => (one.request === 0 ? [line, ''] : ['', line])),
  );
  const all = [titles.map((title) => pc.bold(title)), ...rows];
  const left = Math.max(...all.map(([line]) => widthOf(line!)));
  return all
    .map(([one, other]) => `  ${one}${' '.repeat(left - widthOf(one!))} | ${other}`.trimEnd())
    .join('\n');
}

/** What was tried, and what was not. */
export function searchLines({
  steps,
  tried,
  orders,
  ordersLeftOut,
  notTried,
  notes,
}: RaceReport): string[] {
  const counts = Object.entries(KINDS).flatMap(([kind, text]) =>
    tried[kind as RaceKind] === 0 ? [] : `${tried[kind as RaceKind]} ${text}`,
  );
  const lines = [
    `Tried ${plural(orders, 'order')} of statements. Of ${plural(steps.length, 'step')}: ${counts.join(', ') || 'none'}.`,
  ];
  if (ordersLeftOut > 0)
    lines.push(
      `${plural(ordersLeftOut, 'less promising order')} left out; races: { orders: 100 } tries more.`,
    );

  const byReason = new Map<string, string[]>();
  for (const { kind, name, reason } of notTried) {
    const key = `${kind === 'twice' || kind === 'pair' ? '' : `${KINDS[kind]}: `}${reason}`;
    byReason.set(key, [...new Set([...(byReason.get(key) ?? []), `"${name}"`])]);
  }
  return [
    ...lines,
    ...[...byReason].map(([reason, names]) => `Not tried (${reason}): ${names.join(', ')}`),
    ...notes.map((note) => `Note: ${note}`),
  ].map(sanitizeLine);
}
