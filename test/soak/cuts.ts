/**
 * `node cuts.js [--seconds 30,120] [--within 3] [--only WORDS] [--json]`: runs unmodified members
 * on separate hosts, and partitions their network while a client on a fourth host writes to all of
 * them. Each duration is tried with four cuts: the leader from its peers; the leader receives
 * nothing; nothing from the leader arrives; all from all. It passes if writes resume `--within` the
 * given seconds where a majority remains, all members follow one leader equally soon after the cut
 * ends, and every acknowledged write is there at the end.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { ROOT } from '../mutants/root.ts';
import type { Progress } from './cuts-client.ts';
import { Hosts, whyNoHosts } from './hosts.ts';
import { Report } from './report.ts';

const { values: flags } = parseArgs({
  options: {
    seconds: { type: 'string', default: '30,120' },
    within: { type: 'string', default: '3' },
    /** Runs only the cuts whose names contain these words. */
    only: { type: 'string', default: '' },
    json: { type: 'boolean', default: false },
  },
});
const MEMBERS = [1, 2, 3] as const;
const CLIENT = 4;
const WITHIN_MS = 1000 * Number(flags.within);
const START_MS = 60_000;

type Link = readonly [from: number, to: number];
const others = (leader: number): number[] => MEMBERS.filter((id) => id !== leader);
const all: readonly Link[] = MEMBERS.flatMap((from) => others(from).map((to): Link => [from, to]));

const CUTS: readonly {
  readonly name: string;
  readonly hasMajority: boolean;
  links(leader: number): readonly Link[];
}[] = [
  {
    name: 'the leader is cut from its peers',
    hasMajority: true,
    links: (leader) => all.filter((link) => link.includes(leader)),
  },
  {
    name: 'the leader hears nobody',
    hasMajority: true,
    links: (leader) => all.filter(([, to]) => to === leader),
  },
  {
    name: 'nobody hears the leader',
    hasMajority: true,
    links: (leader) => all.filter(([from]) => from === leader),
  },
  { name: 'nobody hears anybody', hasMajority: false, links: () => all },
];

const missing = whyNoHosts();
if (missing !== null) {
  console.error(`cuts: ${missing}`);
  process.exit(3);
}

const report = new Report('cuts', flags.json);
const wrong: string[] = [];
const hosts = new Hosts(CLIENT);
const root = mkdtempSync(path.join(tmpdir(), 'seedraft-cuts-'));
process.once('exit', () => rmSync(root, { recursive: true, force: true }));

const command = path.join(ROOT, 'packages/seedraft/bin/seedraft.js');
const at = (id: number, port: number): string => `${hosts.address(id)}:${port}`;
const list = MEMBERS.map((id) => `${id}=${at(id, 7400)}/${at(id, 7401)}`).join(',');
for (const id of MEMBERS) {
  const place = ['--data', path.join(root, `n${id}`), '--id', `${id}`, '--members', list];
  const ports = ['--peer-listen', at(id, 7400), '--client-listen', at(id, 7401)];
  const serve = ['serve', '--bootstrap', '--cluster', 'cuts', '--log-level', 'error'];
  hosts.spawn(id, [command, ...serve, '--insecure', ...place, ...ports]).stdout?.resume();
}

/** The client on its own host, and the lines that it prints. */
class Client {
  readonly #waiting = new Set<() => void>();
  last: Progress = { leader: 0, followers: 0, acknowledged: 0, newest: 0, lost: 0, isOver: false };
  readonly #child = hosts.spawn(CLIENT, [
    path.join(ROOT, 'test/dist/soak/cuts-client.js'),
    ...MEMBERS.map((id) => at(id, 7401)),
  ]);

  constructor() {
    createInterface({ input: this.#child.stdout! }).on('line', (line) => {
      this.last = JSON.parse(line) as Progress;
      for (const check of this.#waiting) check();
    });
  }

  /** Returns the ms until the condition holds, or null if it does not within `timeout`. */
  until(holds: (progress: Progress) => boolean, timeout: number): Promise<number | null> {
    const began = performance.now();
    return new Promise((resolve) => {
      const end = (result: number | null): void => {
        clearTimeout(timer);
        this.#waiting.delete(check);
        resolve(result);
      };
      const check = (): void => {
        if (holds(this.last)) end(Math.round(performance.now() - began));
      };
      const timer = setTimeout(() => end(null), timeout);
      this.#waiting.add(check);
    });
  }

  /** Waits until a write that begins after this call is acknowledged. */
  writes(timeout: number): Promise<number | null> {
    const now = Date.now();
    return this.until(({ newest }) => newest > now, timeout);
  }

  follows(timeout: number): Promise<number | null> {
    return this.until(({ leader, followers }) => leader > 0 && followers === 3, timeout);
  }

  finish(): void {
    this.#child.kill('SIGTERM');
  }
}

const client = new Client();
if ((await client.follows(START_MS)) === null) {
  process.exit(report.end('no cluster came to be', {}, ['the members never followed a leader']));
}

interface Result {
  readonly cut: string;
  readonly seconds: number;
  /** The ms until a write was acknowledged during the cut, or null if none was. */
  readonly writes: number | null;
  /**
   * ms from the end of the cut until a write was acknowledged, and until all members followed one
   * leader.
   */
  readonly writesAgain: number | null;
  readonly followsAgain: number | null;
}
const results: Result[] = [];

for (const seconds of flags.seconds.split(',').map(Number)) {
  for (const { name, hasMajority, links } of CUTS.filter((cut) => cut.name.includes(flags.only))) {
    const end = performance.now() + 1000 * seconds;
    for (const [from, to] of links(client.last.leader)) hosts.cut(from, to);
    const writes = hasMajority ? await client.writes(Math.max(1000 * seconds, WITHIN_MS)) : null;
    await new Promise((resolve) => setTimeout(resolve, end - performance.now()));
    hosts.heal();
    const [writesAgain, followsAgain] = await Promise.all([
      client.writes(START_MS),
      client.follows(START_MS),
    ]);
    const result = { cut: name, seconds, writes, writesAgain, followsAgain };
    results.push(result);
    report.progress(
      `${name} for ${seconds} s: writes after ${writes ?? '-'} ms; then all follow after ${followsAgain} ms, and writes go on after ${writesAgain} ms`,
    );
    const isLate = (ms: number | null): boolean => ms === null || ms > WITHIN_MS;
    if (hasMajority && isLate(writes)) wrong.push(`${name}: no write within ${flags.within} s`);
    if (isLate(writesAgain))
      wrong.push(`${name} for ${seconds} s: no write within ${flags.within} s after it`);
    if (isLate(followsAgain))
      wrong.push(`${name} for ${seconds} s: not all follow ${flags.within} s after it`);
  }
}

client.finish();
if ((await client.until(({ isOver }) => isOver, START_MS)) === null) {
  wrong.push('the writes could not be read back');
}
const { acknowledged, lost } = client.last;
if (lost > 0) wrong.push(`${lost} acknowledged writes are lost`);
const worst = Math.max(
  0,
  ...results.flatMap(({ writes, writesAgain, followsAgain }) => [
    writes ?? 0,
    writesAgain ?? 0,
    followsAgain ?? 0,
  ]),
);
const code = report.end(
  `${results.length} cuts, the longest wait ${worst} ms; ${acknowledged} acknowledged writes, ${lost} lost`,
  { results, acknowledged, lost },
  wrong,
);
hosts.end();
process.exit(code);
