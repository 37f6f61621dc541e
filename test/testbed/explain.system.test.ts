/**
 * Proves for `seedraft explain`: each planted bug, played by a schedule that finds it, is explained
 * by the events that cause it; one explanation matches a golden text; logs have the vector clocks
 * that ShiViz needs; and refusals name a remedy.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { afterAll, describe, expect, test } from 'vitest';
import {
  explain,
  explanationNdjson,
  explanationText,
} from '../../packages/testbed/src/reporters/explanation.ts';
import { SHIVIZ_LINE, shivizLog } from '../../packages/testbed/src/reporters/shiviz.ts';
import { type Recording, readScenario, record, scenarioToPlan } from '../../sim/src/index.ts';
import { runInProcess } from '../tools/in-process.ts';
import { importWithBug } from '../tools/planted.ts';

const place = mkdtempSync(path.join(tmpdir(), 'seedraft-explain-'));
afterAll(() => rmSync(place, { recursive: true }));

interface Setting {
  readonly bytes?: boolean;
  /** The seed decides which bit is corrupted. */
  readonly seed?: string;
}

function planOf(schedule: string, voters: number, { bytes = false, seed = '1' }: Setting) {
  const cluster = { voters, raft: { preVote: false, checkQuorum: false } };
  const steps = schedule.trim().split(/\s*\n\s*/);
  const read = readScenario({ name: 'planted', cluster, schedule: steps, liveness: false, bytes });
  if (!read.ok) throw new Error(read.problems[0]?.message);
  return scenarioToPlan(read.scenario, seed);
}

/** The simulator with one bug in it, built once. */
const builds = new Map<string, Promise<{ record: typeof record }>>();

async function planted(
  id: string,
  schedule: string,
  voters: number,
  setting: Setting = {},
): Promise<Recording> {
  const pending = builds.get(id) ?? importWithBug(id);
  builds.set(id, pending);
  return (await pending).record(planOf(schedule, voters, setting)).recording;
}

const UNSYNCED = `
  tick n2
  persisted n2
  deliver n2->n3 RequestVote#0
  persisted n3
  deliver n2->n1 RequestVote#0
  persisted n1
  deliver n3->n2 RequestVoteReply#0
  deliver n2->n1 AppendEntries#0`;

const TWO_VOTES = `
  tick n2
  tick n1
  persisted n2
  deliver n2->n1 RequestVote#0`;

const ROTTEN = `
  tick n3
  persisted n3
  deliver n3->n1 RequestVote#0
  persisted n1
  deliver n1->n3 RequestVoteReply#0
  persisted n3
  bit-rot n3
  crash n3 kept 1
  restart n3`;

const FIGURE_8 = `
  tick n1
  persisted n1
  deliver n1->n2 RequestVote#0
  persisted n2
  deliver n2->n1 RequestVoteReply#0
  persisted n1
  deliver n1->n2 AppendEntries#0
  persisted n2
  tick n2
  persisted n2
  deliver n2->n1 RequestVote#0
  persisted n1
  deliver n1->n2 RequestVoteReply#0
  deliver n2->n1 AppendEntries#0
  persisted n1
  deliver n1->n2 AppendEntriesReply#0`;

const whysOf = (recording: Recording): readonly string[] => [
  ...explain(recording, false).whys.values(),
];

describe('a planted bug', () => {
  test('an acknowledgement before durability has exactly the expected explanation', async () => {
    const recording = await planted('M8', UNSYNCED, 3);
    expect(recording.header).toMatchObject({ rule: 'S11', isJudgedAtEnd: false });
    // Where colours are forced on (CI), they are not part of the words.
    const text = stripVTControlCharacters(explanationText(explain(recording, false)));
    expect(text).toMatchInlineSnapshot(`
      "FAIL n1 acknowledges index 1 to n2, but its durable log ends at 0@0

      Events that led to it:
      event  t (s)  what happened
      #3     0.001  n2 campaigns in term 1 (the election timeout elapsed)
      #4     0.002  what n2 wrote is durable
      #5     0.003  n2->n3 RequestVote#0 term=1 last=0@0
      #6     0.004  what n3 wrote is durable
      #7     0.005  n1 votes for n2 in term 1
      #8     0.006  what n1 wrote is durable
      #9     0.007  the vote of n3 reaches n2: 2 votes in term 1, its own included; n2 becomes leader of
                    term 1; n2 begins to write 1@1, not durable yet when the rule is broken
      #10    0.008  here the rule is broken: n2 sends 1@1 to n1; n1 begins to write 1@1, not durable yet
                    when the rule is broken

      S11 Acknowledged appends are durable:
      A follower that acknowledges entries up to an index has the leader's entries up to that index on its
      disk, and keeps them while that leader's term lasts.

      7@3 means entry 7 of the log, of term 3."
    `);
  });

  test('a double vote is explained by both votes, with the second one marked', async () => {
    const recording = await planted('M3', TWO_VOTES, 3);
    expect(recording.header).toMatchObject({ rule: 'S10', about: { terms: [1] } });
    const whys = whysOf(recording);
    expect(whys[0]).toMatch(/^n2 campaigns in term 1/);
    expect(whys.join('\n')).toMatch(/^n1 campaigns in term 1/m);
    expect(whys.at(-1)).toMatch(
      /^here the rule is broken: n1 votes for n2 in term 1, although it has already voted for itself/,
    );
    expect(whys).toHaveLength(4);
  });

  test('disk damage is explained in a step that no member observed', async () => {
    const recording = await planted('M30', ROTTEN, 3, { bytes: true, seed: '5' });
    expect(recording.header).toMatchObject({ rule: 'S11' });
    expect(whysOf(recording).slice(-3)).toEqual([
      'bit-rot: a bit flips on the disk of n3',
      'n3 goes down and loses its memory',
      'here the rule is broken',
    ]);
    const text = stripVTControlCharacters(explanationText(explain(recording, false)));
    expect(text.split('\n').slice(0, 4).join(' ')).toContain(
      'a bit flips on the disk of n3 (event #9)',
    );
  });

  test('a commit from an old term is explained by both elections and the path of the entry', async () => {
    const recording = await planted('M5', FIGURE_8, 2);
    expect(recording.header).toMatchObject({ rule: 'S7' });
    const whys = whysOf(recording).join('\n');
    expect(whys).toMatch(/n1 becomes leader of term 1/);
    expect(whys).toMatch(/n1 sends 1@1 to n2; n2 begins to write 1@1/);
    expect(whys).toMatch(/n2 becomes leader of term 2/);
    expect(whys).toMatch(/here the rule is broken: .*n2 is the first to commit 1@1/);
  });
});

/**
 * Validates a log as ShiViz does: the first line is the pattern for the others, each host's clock
 * counts up by one, and every event that a clock refers to comes earlier.
 */
function problemsOf(log: string): readonly string[] {
  const [expression = '', separator, ...lines] = log.split('\n');
  const reading = new RegExp(`^${expression}$`);
  const seen = new Map<string, Record<string, number>[]>();
  const events = lines.map((line) => {
    const { host = '', clock = '{}' } = reading.exec(line)?.groups ?? {};
    const parsed = JSON.parse(clock) as Record<string, number>;
    seen.set(host, [...(seen.get(host) ?? []), parsed]);
    return { host, clock: parsed, count: seen.get(host)?.length };
  });
  const problems = separator === '' ? [] : ['the second line must separate nothing'];
  for (const { host, clock, count } of events) {
    if (clock[host] !== count) problems.push(`${host} counts ${clock[host]} at its line ${count}`);
    for (const [other, known] of Object.entries(clock)) {
      const cause = seen.get(other)?.[known - 1];
      const isBefore = Object.entries(cause ?? { '?': 1 }).every(
        ([one, ticks]) => (clock[one] ?? 0) >= ticks,
      );
      if (!isBefore) problems.push(`${host} ${count} knows ${other} ${known}, but not its past`);
    }
  }
  return problems;
}

describe('for other tools', () => {
  const read = readScenario({
    name: 'storm',
    cluster: { voters: 3 },
    workload: { for: '1s', clients: 2, rate: 40 },
    faults: [{ at: '600ms', crash: 'leader', restart: '100ms' }],
    liveness: false,
  });
  if (!read.ok) throw new Error(read.problems[0]?.message);
  const { recording } = record(scenarioToPlan(read.scenario, '1'));

  test('a ShiViz log has consistent vector clocks', () => {
    const log = shivizLog(recording.events, ({ what }) => `${what} {"x": 1}\n more`);
    expect(log.split('\n')).toHaveLength(recording.events.length + 2);
    expect(log.split('\n')[0]).toBe(SHIVIZ_LINE);
    expect(problemsOf(log)).toEqual([]);
    expect(problemsOf(log.replace('"n1":3', '"n1":4'))).not.toEqual([]);
  });

  test('a log has one event per line, with its causes', async () => {
    const explained = explain(await planted('M8', UNSYNCED, 3), true);
    const lines = explanationNdjson(explained)
      .split('\n')
      .map((line) => JSON.parse(line) as { event: number; causes: number[]; why: string | null });
    const numbers = new Set(lines.map(({ event }) => event));
    for (const { causes } of lines) for (const cause of causes) expect(numbers).toContain(cause);
    expect(lines.some(({ why }) => why === null)).toBe(true);
  });
});

describe('the command', () => {
  const seedraft = (...args: string[]) => runInProcess({ cwd: place }, ...args);
  writeFileSync(
    path.join(place, 'short.yaml'),
    'name: short\nworkload: { for: 300ms }\nliveness: false\n',
  );

  test('a schedule needs no seed, and takes the one that shrink has noted', async () => {
    const text = '# Fails under --seed 3~1\r\n\r\nname: few\r\nschedule: [tick n1]\r\n';
    writeFileSync(path.join(place, 'few.yaml'), text);
    const [ran, explained] = await Promise.all([
      seedraft('run', 'few.yaml'),
      seedraft('explain', 'few.yaml'),
    ]);
    expect(ran.stdout).toContain('PASS few, seed 3~1');
    expect(explained.stderr).toContain('Only a run that breaks a rule can be explained.');
  });

  test('reports missing arguments', async () => {
    const [unknown, seedless, dull] = await Promise.all([
      seedraft('explain', 'short.yaml', '--seed', '1', '--format', 'html'),
      seedraft('explain', 'short.yaml'),
      seedraft('explain', 'short.yaml', '--seed', '1'),
    ]);
    expect(unknown).toMatchObject({ code: 64, stdout: '' });
    expect(unknown.stderr).toContain('--format html: give one of text, ndjson, shiviz, edn.');
    expect(seedless.stderr).toContain(
      'To explain a run of a scenario, add its seed, such as --seed 17.',
    );
    expect(dull).toMatchObject({ code: 64, stdout: '' });
    expect(dull.stderr).toContain(
      'short.yaml: pass. Only a run that breaks a rule can be explained.',
    );
  });

  test('writes logs of any run', async () => {
    const log = (format: string) =>
      seedraft('explain', 'short.yaml', '--seed', '1', '--format', format);
    const [shiviz, edn] = await Promise.all([log('shiviz'), log('edn')]);
    expect(shiviz.code).toBe(0);
    expect(problemsOf(shiviz.stdout.trimEnd())).toEqual([]);
    expect(edn.stdout).toMatch(/^\[?\{:process 0|:invoke/);
  });
});
