/**
 * Checks the alerts with Prometheus' promtool: the file is valid, and each alert fires when it
 * should. One Prometheus scrapes two clusters, with a job as in Kubernetes. `green` is always
 * healthy, and must not mask any alert of `blue`.
 */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { PROBLEMS } from '../../packages/node/src/index.ts';
import { hasProgram } from './required.ts';

const RULES = fileURLToPath(new URL('../../deploy/prometheus-rules.yaml', import.meta.url));
const folder = mkdtempSync(path.join(tmpdir(), 'seedraft-rules-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

interface Rule {
  readonly alert: string;
  readonly expr: string;
  readonly labels: { readonly severity: string };
  readonly annotations: Readonly<Record<string, string>>;
}
// YAML 1.1, as Prometheus reads it.
const text = readFileSync(RULES, 'utf8');
const rules = (parse(text, { version: '1.1' }) as { groups: { rules: Rule[] }[] }).groups.flatMap(
  (group) => group.rules,
);

function promtool(...words: readonly string[]): string {
  const { stdout, stderr, status } = spawnSync('promtool', words, { encoding: 'utf8' });
  return status === 0 ? 'right' : stdout + stderr;
}

/** A name with labels, and its values every 15 s in promtool's notation. */
type Series = readonly [name: string, values: string];

const ALWAYS = (value: number): string => `${value}x400`;
const FIVE_MINUTES = (value: number): string => `${value}x20 stale`;

function metric(name: string, instance: string, values: string, labels = ''): Series {
  return [`seedraft_${name}{job="kubernetes-pods", instance="${instance}"${labels}}`, values];
}

function member(
  name: string,
  lives: (value: number) => string,
  { leads = false, voters = 3, vote = 'voter' } = {},
): readonly Series[] {
  const cluster = `, raft_cluster="${name.replace(/\d/, '')}"`;
  return [
    metric('is_started', name, lives(1)),
    metric('member_info', name, lives(1), `${cluster}, name="${name}", vote="${vote}"`),
    metric('cluster_voters', name, lives(voters), cluster),
    metric('raft_is_leader', name, lives(Number(leads))),
  ];
}

/**
 * The alert expected at a time: for `blue` with this summary, or none if there is no summary.
 * `labels` are added to the cluster's.
 */
type Expected = readonly [
  alert: string,
  at: string,
  summary?: string,
  labels?: Readonly<Record<string, string>>,
];

function runPromtool(series: readonly Series[], expected: readonly Expected[]): string {
  const tests = {
    rule_files: [RULES],
    evaluation_interval: '15s',
    tests: [
      {
        interval: '15s',
        input_series: [...member('green1', ALWAYS, { leads: true, voters: 1 }), ...series].map(
          ([name, values]) => ({ series: name, values }),
        ),
        alert_rule_test: expected.map(([alertname, eval_time, summary, labels]) => ({
          alertname,
          eval_time,
          exp_alerts: summary === undefined ? [] : [firing(alertname, summary, labels)],
        })),
      },
    ],
  };
  const file = path.join(folder, 'tests.yaml');
  writeFileSync(file, JSON.stringify(tests));
  return promtool('test', 'rules', file);
}

function firing(alert: string, summary: string, more: Expected[3]) {
  const { labels, annotations } = rules.find((rule) => rule.alert === alert)!;
  return {
    exp_labels: { ...labels, raft_cluster: 'blue', ...more },
    exp_annotations: { ...annotations, summary },
  };
}

const NO_MAJORITY = 'blue: no majority of the voters answers';

describe.skipIf(!hasProgram('promtool', 'prometheus'))('promtool', () => {
  test('reads the rules', () => {
    expect(promtool('check', 'rules', RULES)).toBe('right');
  });

  test('an alert fires and stays when all members are down or their /metrics answer 500', () => {
    const series = [1, 2, 3].flatMap((n) => member(`blue${n}`, FIVE_MINUTES, { leads: n === 1 }));
    expect(
      runPromtool(series, [
        ['SeedraftNoMajority', '4m'],
        ['SeedraftNoMajority', '8m', NO_MAJORITY],
        ['SeedraftNoMajority', '90m', NO_MAJORITY],
      ]),
    ).toBe('right');
  });

  test('fewer than a majority answer: one voter, or a learner alone', () => {
    const others = [
      ...member('blue2', FIVE_MINUTES, { leads: true }),
      ...member('blue3', FIVE_MINUTES),
    ];
    for (const vote of ['voter', 'learner']) {
      const series = [...member('blue1', ALWAYS, { vote }), ...others];
      const missing = vote === 'voter' ? 2 : 3;
      expect(
        runPromtool(series, [
          ['SeedraftNoMajority', '8m', NO_MAJORITY],
          ['SeedraftNoLeader', '8m', 'blue: no leader'],
          ['SeedraftMemberDown', '8m', `blue: ${missing} of its voters cannot be scraped`],
        ]),
      ).toBe('right');
    }
  });

  test('a member that was never scraped is reported while a majority keeps running', () => {
    const series = [...member('blue1', ALWAYS, { leads: true }), ...member('blue2', ALWAYS)];
    expect(
      runPromtool(series, [
        ['SeedraftNoMajority', '8m'],
        ['SeedraftNoLeader', '8m'],
        ['SeedraftMemberDown', '8m', 'blue: 1 of its voters cannot be scraped'],
      ]),
    ).toBe('right');
  });

  test.each([
    ['SeedraftSevereProblem', 'DISK_FULL'],
    ['SeedraftSevereProblem', 'STATE_LIMIT'],
    ['SeedraftSevereProblem', 'TIMER_FAILS'],
    ['SeedraftSevereProblem', 'MIGRATION_FAILS'],
    ['SeedraftProblem', 'MACHINE_OUTDATED'],
    ['SeedraftProblem', 'DISK_LOW'],
    ['SeedraftProblem', 'STATE_NEAR_LIMIT'],
    ['SeedraftProblem', 'CLIENTS_REFUSED'],
  ])('%s fires for %s, and names it with the member', (alert, code) => {
    const problem = metric('problem', 'blue2', ALWAYS(1), `, code="${code}"`);
    const labels = { job: 'kubernetes-pods', instance: 'blue2', name: 'blue2', code };
    const summary = `blue: blue2 reports ${code} `;
    const other = alert === 'SeedraftProblem' ? 'SeedraftSevereProblem' : 'SeedraftProblem';
    expect(
      runPromtool(
        [...member('blue2', ALWAYS, { leads: true, voters: 1 }), problem],
        [
          [alert, '8m', summary, labels],
          [other, '8m'],
        ],
      ),
    ).toBe('right');
  });

  test('SeedraftStateDiverged fires at once, and once for a member that two others report', () => {
    const reports = ['blue1', 'blue2'].flatMap((name) => [
      ...member(name, ALWAYS, { leads: name === 'blue1' }),
      metric('problem', name, `_x4 ${ALWAYS(1)}`, ', code="STATE_DIVERGED", subject="3"'),
    ]);
    const summary = "blue: the state of member 3 differs from another member's";
    expect(
      runPromtool(reports, [
        ['SeedraftStateDiverged', '45s'],
        ['SeedraftStateDiverged', '1m', summary, { subject: '3' }],
        ['SeedraftProblem', '8m'],
      ]),
    ).toBe('right');
  });

  test('SeedraftPaused fires once for each switch that is on', () => {
    const reports = ['blue1', 'blue2'].flatMap((name) => [
      ...member(name, ALWAYS, { leads: name === 'blue1' }),
      metric('paused', name, ALWAYS(1), ', switch="timers"'),
      metric('paused', name, ALWAYS(0), ', switch="commands"'),
    ]);
    expect(
      runPromtool(reports, [
        ['SeedraftPaused', '30s'],
        ['SeedraftPaused', '2m', 'blue: timers are paused', { switch: 'timers' }],
      ]),
    ).toBe('right');
  });

  test('SeedraftArchiveLags fires for a growing lag, and not for that of a follower', () => {
    const reports = [
      ...member('blue1', ALWAYS, { leads: true }),
      metric('archive_lag_seconds', 'blue1', '12x20 27+15x100'),
    ];
    expect(
      runPromtool(reports, [
        ['SeedraftArchiveLags', '6m'],
        ['SeedraftArchiveLags', '10m', 'blue: the archive of the log lags by more than a minute'],
      ]),
    ).toBe('right');
  });

  test('SeedraftNotRestorable fires for a lasting problem, but not during a first backup', () => {
    const reports = [
      ...member('blue1', ALWAYS, { leads: true }),
      metric('restorable', 'blue1', '0x40 1x40 0x200'),
    ];
    const summary = 'blue: the present state cannot be restored from the object store';
    expect(
      runPromtool(reports, [
        ['SeedraftNotRestorable', '9m'],
        ['SeedraftNotRestorable', '30m'],
        ['SeedraftNotRestorable', '40m', summary],
      ]),
    ).toBe('right');
  });

  test('SeedraftHandlerFails fires for a failure, and not for rejections', () => {
    const calls = (handler: string, outcome: string, values: string): Series =>
      metric(
        'handler_calls_total',
        'blue1',
        values,
        `, kind="command", handler="${handler}", outcome="${outcome}"`,
      );
    const series = [
      calls('pay', 'failed', `0x8 ${ALWAYS(1)}`),
      calls('book', 'rejected', '0+5x400'),
    ];
    expect(
      runPromtool(
        [...member('blue1', ALWAYS, { leads: true, voters: 1 }), ...series],
        [
          ['SeedraftHandlerFails', '1m'],
          ['SeedraftHandlerFails', '3m', 'blue: calls of pay fail', { handler: 'pay' }],
          ['SeedraftHandlerFails', '20m'],
        ],
      ),
    ).toBe('right');
  });

  test('all answer and nobody leads: nobody makes backups either', () => {
    const backups = ['blue1', 'blue2', 'green1'].flatMap((name) => [
      metric(
        'backup_last_success_timestamp_seconds',
        name,
        name === 'green1' ? '0+15x400' : ALWAYS(0),
      ),
      metric('backup_interval_seconds', name, ALWAYS(600)),
    ]);
    const series = [1, 2, 3].flatMap((n) => member(`blue${n}`, ALWAYS));
    expect(
      runPromtool(
        [...series, ...backups],
        [
          ['SeedraftNoMajority', '1h'],
          ['SeedraftNoLeader', '8m', 'blue: no leader'],
          ['SeedraftNoBackup', '30m'],
          ['SeedraftNoBackup', '40m', 'blue: there has been no backup for two intervals'],
        ],
      ),
    ).toBe('right');
  });
});

test('annotations are a summary and a description, and every problem has one alert', () => {
  for (const { alert, annotations } of rules) {
    expect(Object.keys(annotations).sort(), alert).toEqual(['description', 'summary']);
  }
  const selectors = rules.flatMap(({ expr }) => [
    ...expr.matchAll(/seedraft_problem\{code(=~|!~)"(.*?)"\}/g),
  ]);
  const [severe, other] = ['=~', '!~'].map((operator) =>
    selectors.filter(([, found]) => found === operator).map(([, , codes]) => codes!),
  );
  expect(severe).toHaveLength(1);
  // The last three have alerts of their own.
  expect(other).toEqual([`${severe![0]}|STATE_DIVERGED|COMMANDS_PAUSED|TIMERS_PAUSED`]);
  const unknown = severe![0]!.split('|').filter((code) => !(code in PROBLEMS));
  expect(unknown).toEqual([]);
});
