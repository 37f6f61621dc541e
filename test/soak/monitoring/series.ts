/**
 * Records what real members print at `/metrics`, and lets promtool evaluate the alerts as if that
 * had lasted: gauges keep their values, counters their rates, and timestamps their ages.
 */
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { ROOT } from '../../mutants/root.ts';
import type { Served } from './served-cluster.ts';

export const RULES = path.join(ROOT, 'deploy/prometheus-rules.yaml');
const STEP_SECONDS = 15;
const HEALTHY_STEPS = 20;
/** 20 minutes, which is more than any alert waits. */
const LATER_STEPS = 80;

/** The value of each series, whose name includes its labels and the member's instance. */
export interface Scrape {
  readonly seconds: number;
  readonly values: ReadonlyMap<string, number>;
}

export type Recording = readonly [first: Scrape, last: Scrape];

/** A member that does not answer has no series. Instances are named as the pods of a StatefulSet. */
export async function scrape(members: readonly Served[]): Promise<Scrape> {
  const values = new Map<string, number>();
  for (const [at, { http }] of members.entries()) {
    const page = await fetch(`http://${http}/metrics`).then(
      (one) => one.text(),
      () => '',
    );
    for (const [, name, labels, value] of page.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm))
      values.set(`${name}{instance="pod-${at}"${labels ? `,${labels}` : ''}}`, Number(value));
  }
  return { seconds: Date.now() / 1000, values };
}

/** The values of a series in promtool's notation, for so many steps from the step `from`. */
function valuesOf(name: string, [first, last]: Recording, from: number, steps: number): string {
  const value = last.values.get(name);
  if (value === undefined) return `stale _x${steps - 1}`;
  const line = (start: number, step: number): string =>
    `${start.toFixed(6)}+${step.toFixed(6)}x${steps - 1}`;
  if (name.includes('_timestamp_seconds{') && value > 0)
    return line(from * STEP_SECONDS - (last.seconds - value), STEP_SECONDS);
  if (!/_(total|bucket|count|sum)\{/.test(name)) return line(value, 0);
  const rate = (value - (first.values.get(name) ?? 0)) / (last.seconds - first.seconds);
  return line(value, rate * STEP_SECONDS);
}

/** The series of a cluster that is healthy for five minutes, and then as in `later`. */
export function seriesOf(namespace: string, healthy: Recording, later: Recording): object[] {
  const names = new Set([...healthy[1].values.keys(), ...later[1].values.keys()]);
  return [...names].map((name) => ({
    series: name.replace('{', `{job="pods",namespace="${namespace}",`),
    values:
      later === healthy
        ? valuesOf(name, healthy, 0, HEALTHY_STEPS + LATER_STEPS)
        : `${valuesOf(name, healthy, 0, HEALTHY_STEPS)} ${valuesOf(name, later, HEALTHY_STEPS, LATER_STEPS)}`,
  }));
}

/**
 * Checks that these alerts fire at the end, and that none is ever pending in the namespace `calm`.
 * Returns promtool's complaint, or null.
 */
export function judge(
  series: readonly object[],
  alerts: readonly string[],
  calm: string,
  folder: string,
): string | null {
  const end = `${(HEALTHY_STEPS + LATER_STEPS - 1) * STEP_SECONDS}s`;
  const tests = [
    { expr: `last_over_time(ALERTS{namespace="${calm}"}[1h])`, eval_time: end, exp_samples: [] },
    ...alerts.map((alert) => ({
      expr: `group by (alertname) (ALERTS{alertname="${alert}",alertstate="firing"})`,
      eval_time: end,
      exp_samples: [{ labels: `{alertname="${alert}"}`, value: 1 }],
    })),
  ];
  const interval = `${STEP_SECONDS}s`;
  const file = path.join(folder, 'alerts.yaml');
  const group = { interval, input_series: series, promql_expr_test: tests };
  writeFileSync(
    file,
    JSON.stringify({ rule_files: [RULES], evaluation_interval: interval, tests: [group] }),
  );
  const { status, stdout, stderr, error } = spawnSync('promtool', ['test', 'rules', file]);
  if (error !== undefined) throw error;
  return status === 0 ? null : `${stdout}${stderr}`;
}
