/**
 * Says what `seedraft races` must find in each service of `races/reports`, and runs one of them.
 */
import type { RaceFinding } from '../../sim/src/index.ts';
import { TempProject } from '../tools/temp-project.ts';

interface Case {
  readonly name: string;
  readonly isFixed?: boolean;
  /** Matches the text of the findings. A case without a pattern must pass. */
  readonly finding?: RegExp;
}

const BUGS: Readonly<Record<string, RegExp>> = {
  addresses: /"add address" succeeds twice/,
  calendar: /"list events" causes a server error/,
  checkout: /"complete" and "payment captured" cause a server error.*deadlock/,
  inbox: /"deliver post" and "deliver deletion".*posts: 1 new row/,
  'issue-numbers': /"open issue" causes a server error/,
  logout: /"view profile" and "log out".*no removed row instead of 1 removed row/,
  notifications: /"comment" .*notifications: 1 new row instead of 2/,
  receipts: /"pay" .*receipts: 2 calls instead of 1/,
  scheduler: /"rename" .*tasks\.title/,
  statistics: /"add note".*the next answer\.notes: 0 instead of 1/,
  stock: /"check out" succeeds twice/,
  workflow: /"start export".*workflows\.done/,
};
const CORRECT = ['audit-log', 'job-queue', 'outbox', 'rate-limiter', 'serializable', 'sessions'];

export const CASES: readonly Case[] = [
  ...Object.entries(BUGS).flatMap(([name, finding]) => [
    { name: `bugs/${name}`, finding },
    { name: `bugs/${name}`, isFixed: true },
  ]),
  ...CORRECT.map((name) => ({ name: `correct/${name}` })),
];

/** Returns null if the search gives the expected result. */
export async function problemIn({ name, isFixed, finding }: Case): Promise<string | null> {
  const project = new TempProject('test/soak/races/reports');
  const env = { CASE: name, FIXED: isFixed ? '1' : '' };
  const { code, text } = await project.seedraft(['races', '--json'], env);
  project.remove();
  if (code === 0) return finding === undefined ? null : 'the race was not found';
  if (code !== 10) return text;
  const { findings } = JSON.parse(text) as { findings: RaceFinding[] };
  const found = findings.map((one) => [one.headline, ...one.differences].join(' ')).join('\n');
  return finding?.test(found) ? null : `unexpected: ${found}`;
}
